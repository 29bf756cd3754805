package harness

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
)

// Record is a Kafka record as used by the tests. A nil key, value or header value is null, which is distinct from
// empty.
type Record struct {
	Topic     string
	Partition int32 // -1 lets the client choose when sending
	Offset    int64
	Timestamp int64 // in milliseconds; -1 means now when sending
	Key       []byte
	Value     []byte
	Headers   []Header
}

// Header is a record's header.
type Header struct {
	Key   string
	Value []byte
}

// Text returns a record with this key and value, whose partition the client may choose.
func Text(key, value string) Record {
	return Record{Partition: -1, Timestamp: -1, Key: []byte(key), Value: []byte(value)}
}

// Lines returns a record without a key for each value.
func Lines(values ...string) []Record {
	records := make([]Record, len(values))
	for i, v := range values {
		records[i] = Record{Partition: -1, Timestamp: -1, Value: []byte(v)}
	}
	return records
}

// String formats the fields that a consumer can compare, omitting the topic and offset.
func (r Record) String() string {
	return fmt.Sprintf("%d@%d %s=%s %s", r.Partition, r.Timestamp, encode(r.Key), encode(r.Value), headerText(r.Headers))
}

// input formats the record for drivers: partition, timestamp, key, value, headers.
func (r Record) input() string {
	return strings.Join([]string{
		strconv.Itoa(int(r.Partition)), strconv.FormatInt(r.Timestamp, 10),
		encode(r.Key), encode(r.Value), headerText(r.Headers),
	}, "\t")
}

// parseRecord parses the output of drivers: topic, partition, offset, timestamp, key, value,
// headers.
func parseRecord(line string) (Record, error) {
	f := strings.Split(line, "\t")
	if len(f) != 7 {
		return Record{}, fmt.Errorf("invalid record line: %q", line)
	}
	partition, err1 := strconv.ParseInt(f[1], 10, 32)
	offset, err2 := strconv.ParseInt(f[2], 10, 64)
	timestamp, err3 := strconv.ParseInt(f[3], 10, 64)
	key, err4 := decode(f[4])
	value, err5 := decode(f[5])
	headers, err6 := parseHeaders(f[6])
	for _, err := range []error{err1, err2, err3, err4, err5, err6} {
		if err != nil {
			return Record{}, fmt.Errorf("invalid record line %q: %w", line, err)
		}
	}
	return Record{f[0], int32(partition), offset, timestamp, key, value, headers}, nil
}

// headerText formats headers as key=value;key=value, with values in base64.
func headerText(headers []Header) string {
	parts := make([]string, len(headers))
	for i, h := range headers {
		parts[i] = h.Key + "=" + encode(h.Value)
	}
	return strings.Join(parts, ";")
}

func parseHeaders(text string) ([]Header, error) {
	if text == "" {
		return nil, nil
	}
	var headers []Header
	for part := range strings.SplitSeq(text, ";") {
		key, value, _ := strings.Cut(part, "=")
		b, err := decode(value)
		if err != nil {
			return nil, err
		}
		headers = append(headers, Header{key, b})
	}
	return headers, nil
}

// encode returns a value in base64, or a dash for null.
func encode(b []byte) string {
	if b == nil {
		return "-"
	}
	return base64.StdEncoding.EncodeToString(b)
}

func decode(s string) ([]byte, error) {
	if s == "-" {
		return nil, nil
	}
	b, err := base64.StdEncoding.DecodeString(s)
	if b == nil {
		b = []byte{}
	}
	return b, err
}
