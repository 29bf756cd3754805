package httpproxy

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/schema"
)

// upload is a produce request of API v3: a sequence of JSON objects, each of which gets a line of the response. The records that have
// arrived together are written together, before more of the request is read.
type upload struct {
	*call
	cluster, topic string
	pending        []v3Record
	pendingBytes   int
	responded      bool // the response has begun, so an error can no longer set its status
	kept           int  // the number of resources that are held until the end
}

// v3Record is a record, or the reason why it is invalid.
type v3Record struct {
	*kgo.Record
	keys, values *encoder // nil if the request has no such part
	err          error
}

const (
	// maxPendingRecords and maxPendingBytes limit the records that are written together.
	maxPendingRecords = 100
	maxPendingBytes   = 4 * freeBytes
)

// produceV3 is POST /v3/clusters/{cluster}/topics/{topic}/records.
func (c *call) produceV3() (any, error) {
	if c.mediaType() != typeJSON {
		return nil, fail(http.StatusUnsupportedMediaType, "Set the Content-Type to %s.", typeJSON)
	}
	if err := c.checkEncoding(); err != nil {
		return nil, err
	}
	info, err := c.cluster()
	if err != nil {
		return nil, err
	}

	up := &upload{call: c, cluster: info.id, topic: c.request.PathValue("topic")}
	// A request that is long or of unknown length can stay open, so it counts as a stream.
	if c.request.ContentLength < 0 || c.request.ContentLength > freeBytes {
		release, err := c.streamSlots.try(c.User, 1)
		if err != nil {
			return nil, err
		}
		c.hold(release)
		c.hold(web.KeepConn(c.request.Context()))
	}
	if _, err := c.session.topicToWrite(up.topic); err != nil {
		return nil, v3Error(err)
	}

	// Without full duplex, an HTTP/1 server discards the rest of the request when the response begins.
	_ = c.control.EnableFullDuplex()
	up.kept = len(c.held)

	err = up.run()
	switch {
	case !errors.Is(err, io.EOF): // a part of the request may be unread
		c.Header().Set("Connection", "close")
	case up.responded:
		return nil, nil
	default:
		err = fail(codeInvalidPayload, `The request is empty. Send {"value": {"type": "JSON", "data": ...}}.`)
	}
	if !up.responded {
		return nil, err
	}

	// The status has been sent, so the error becomes the last line of the response.
	_ = c.send(marshal(v3Error(err)))
	_ = c.control.SetReadDeadline(time.Now()) // the rest of the request is not wanted
	return nil, nil
}

// v3Error converts an error to the codes of API v3.
func v3Error(err error) *apiError {
	e := *explain(err)
	if e.Code == codeTopicNotFound {
		e.Code = codeV3TopicNotFound
	} else if e.status() == http.StatusUnprocessableEntity {
		e.Code = e.status()
	}
	return &e
}

// run returns io.EOF after the last record, or the reason why the rest of the request is not read.
func (u *upload) run() error {
	body := bufio.NewReaderSize(u, freeBytes)
	for {
		text, err := nextObject(body, u.reserveBody)
		if err != nil {
			if flushErr := u.flush(); flushErr != nil {
				return flushErr
			}
			return err
		}

		record := u.parse(text)
		u.pending = append(u.pending, record)
		u.pendingBytes += sizeOf(record.Record)
		if len(text) > freeBytes || len(u.pending) == maxPendingRecords || u.pendingBytes > maxPendingBytes {
			if err := u.flush(); err != nil {
				return err
			}
			u.releaseFrom(u.kept) // the memory that was reserved for a large record
		}
	}
}

// Read reads the request, after it has responded to the records so far, for which the client may be waiting.
func (u *upload) Read(p []byte) (int, error) {
	if err := u.flush(); err != nil {
		return 0, err
	}

	if len(u.held) == u.kept { // the deadline applies to the whole of a large record
		_ = u.control.SetReadDeadline(time.Now().Add(u.timing.idleUpload))
	}
	n, err := u.request.Body.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		return n, fail(http.StatusRequestTimeout, "The stream was idle for too long, or could not be read: %v", err)
	}

	// A request can last indefinitely, so shutting down and revoking the credentials must end it.
	if n > 0 && u.closing.Err() != nil {
		return 0, errClosing
	}
	if denied := u.recheck(u.identity); denied != nil {
		return 0, denied
	}
	return n, err
}

// nextObject returns the text of the next JSON object without validating it, or io.EOF if there is none. It passes reserve the next
// size limit whenever the text reaches one.
func nextObject(in io.ByteReader, reserve func(size int) error) (text []byte, _ error) {
	depth := 0
	inString, escaped := false, false
	for {
		b, err := in.ReadByte()
		switch {
		case errors.Is(err, io.EOF) && depth > 0:
			return nil, fail(http.StatusBadRequest, "The request ends in the middle of a record.")
		case err != nil:
			return nil, err
		case depth == 0 && strings.IndexByte(" \t\r\n"+byteOrderMark, b) >= 0:
			continue
		case depth == 0 && b != '{':
			return nil, fail(http.StatusBadRequest, "Each record must be a JSON object, without commas or brackets around it.")
		case escaped:
			escaped = false
		case inString:
			escaped = b == '\\'
			inString = b != '"'
		case b == '"':
			inString = true
		case b == '{':
			depth++
		case b == '}':
			depth--
		}

		switch len(text) {
		case freeBytes:
			err = reserve(mediumBytes)
		case mediumBytes:
			err = reserve(maxBodyBytes)
		case maxBodyBytes:
			err = tooLarge(maxBodyBytes)
		}
		if err != nil {
			return nil, err
		}

		text = append(text, b)
		if depth == 0 {
			return text, nil
		}
	}
}

// flush writes the pending records and reports their results.
func (u *upload) flush() error {
	if len(u.pending) == 0 {
		return nil
	}

	var records []*kgo.Record
	for _, r := range u.pending {
		if r.err == nil {
			records = append(records, r.Record)
		}
	}
	var failed map[*kgo.Record]*apiError
	var err error
	if len(records) > 0 {
		failed, err = u.produce(u.topic, records)
	}

	var out []byte
	for _, r := range u.pending {
		switch {
		case r.err != nil:
			out = append(out, marshal(v3Error(r.err))...)
		case err != nil:
			out = append(out, marshal(v3Error(err))...)
		case failed[r.Record] != nil:
			out = append(out, marshal(v3Error(failed[r.Record]))...)
		default:
			out = append(out, marshal(u.report(r))...)
		}
	}

	u.pending = nil
	u.pendingBytes = 0
	u.responded = true
	u.Header().Set("Content-Type", typeJSON)
	return u.send(out)
}

type v3Report struct {
	Code      int           `json:"error_code"`
	Cluster   string        `json:"cluster_id"`
	Topic     string        `json:"topic_name"`
	Partition int32         `json:"partition_id"`
	Offset    int64         `json:"offset"`
	Timestamp time.Time     `json:"timestamp"`
	Key       *v3PartReport `json:"key,omitempty"`
	Value     *v3PartReport `json:"value,omitempty"`
}

type v3PartReport struct {
	Type    format `json:"type"`
	Subject string `json:"subject,omitempty"`
	ID      int32  `json:"schema_id,omitempty"`
	Version int    `json:"schema_version,omitempty"`
	Size    int    `json:"size"`
}

func (u *upload) report(r v3Record) v3Report {
	part := func(e *encoder, data []byte) *v3PartReport {
		if e == nil {
			return nil
		}
		return &v3PartReport{Type: e.format, Subject: e.subject, ID: e.id, Version: e.version, Size: len(data)}
	}
	return v3Report{
		Code:      http.StatusOK,
		Cluster:   u.cluster,
		Topic:     u.topic,
		Partition: r.Partition,
		Offset:    r.Offset,
		Timestamp: r.Timestamp.UTC().Truncate(time.Millisecond),
		Key:       part(r.keys, r.Key),
		Value:     part(r.values, r.Value),
	}
}

// parse converts the text of a record, and checks that the partition that it names exists.
func (u *upload) parse(text []byte) v3Record {
	r := parseV3Record(text, u.topic, u.session.schemaEncoder)
	if r.err == nil && r.Partition != anyPartition { // so that a wrong one does not fail the other records
		_, r.err = u.session.topicWith(u.topic, r.Partition)
	}
	if r.err == nil {
		r.err = cmp.Or(u.session.refuseClearText(u.topic, r.keys, r.Key), u.session.refuseClearText(u.topic, r.values, r.Value))
	}
	return r
}

// schemaFinder is session.schemaEncoder.
type schemaFinder = func(ref schemaRef, text string) (*encoder, error)

// v3Part is a key or a value in a request.
type v3Part struct {
	Data     jsonValue `json:"data"`
	Type     string    `json:"type"`
	Subject  string    `json:"subject"`
	Strategy string    `json:"subject_name_strategy"`
	ID       int32     `json:"schema_id"`
	Version  int32     `json:"schema_version"`
	Schema   string    `json:"schema"`
}

type v3Header struct {
	Name  *string   `json:"name"`
	Value jsonValue `json:"value"`
}

// parseV3Record converts the text of a record. The result has a Record even if it has an error.
func parseV3Record(text []byte, topic string, find schemaFinder) (record v3Record) {
	var parsed struct {
		Partition *int32            `json:"partition_id"`
		Headers   objects[v3Header] `json:"headers"`
		Timestamp jsonValue         `json:"timestamp"`
		Key       *v3Part           `json:"key"`
		Value     *v3Part           `json:"value"`
	}

	record.err = unmarshal(text, &parsed)
	record.Record = &kgo.Record{Partition: *cmp.Or(parsed.Partition, new(int32(anyPartition)))}
	if record.err == nil {
		record.Headers, record.err = convertHeaders(parsed.Headers)
	}
	if record.err == nil && parsed.Timestamp != nil {
		record.Timestamp, record.err = parseTime(parsed.Timestamp.unquoted())
	}
	if record.err == nil && parsed.Key != nil {
		record.keys, record.Key, record.err = parsed.Key.encode(schemaRef{topic: topic, key: true}, find)
	}
	if record.err == nil && parsed.Value != nil {
		record.values, record.Value, record.err = parsed.Value.encode(schemaRef{topic: topic}, find)
	}
	return record
}

// parseTime parses a time in the format of RFC 3339, or Unix time in milliseconds.
func parseTime(text string) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, text)
	if ms, notNumber := strconv.ParseInt(text, 10, 64); notNumber == nil {
		at, err = time.UnixMilli(ms), nil
	}
	if err != nil || at.Before(time.Unix(0, 0)) || at.After(time.Unix(0, math.MaxInt64)) { // the client library counts nanoseconds
		return at, fail(http.StatusBadRequest, "Invalid time %.50q: expected one such as 2026-01-31T12:00:00Z, or Unix time in "+
			"milliseconds.", text)
	}
	return at, nil
}

func convertHeaders(list []v3Header) (headers []kgo.RecordHeader, _ error) {
	if len(list) > maxHeaders {
		return nil, fail(http.StatusRequestEntityTooLarge, "The record has more than %d headers.", maxHeaders)
	}
	for _, h := range list {
		if h.Name == nil {
			return nil, invalid("Invalid request: a header needs a name.")
		}
		value, err := (&encoder{format: formatBinary}).encode(h.Value)
		if err != nil {
			return nil, err
		}
		headers = append(headers, kgo.RecordHeader{Key: *h.Name, Value: value})
	}
	return headers, nil
}

// encode converts the data to bytes. ref has the topic and says whether this is the key.
func (p *v3Part) encode(ref schemaRef, find schemaFinder) (*encoder, []byte, error) {
	ref.subject = p.Subject
	ref.id, ref.version = p.ID, p.Version

	e, err := v3Encoder(format(strings.ToUpper(p.Type)), p.Strategy, p.Schema, ref, find)
	if err != nil {
		return nil, nil, err
	}
	encoded, err := e.encode(p.Data)
	return e, encoded, err
}

// v3Encoder validates how a key or a value selects its format and schema, and returns the encoder. embedded is "" if the request gives no
// type. text is the schema in the request, or "".
func v3Encoder(embedded format, strategy, text string, ref schemaRef, find schemaFinder) (*encoder, error) {
	var problem string
	switch strategy {
	case "", "TOPIC_NAME":
	case "RECORD_NAME":
		ref.strategy = schema.RecordName
	case "TOPIC_RECORD_NAME":
		ref.strategy = schema.TopicRecordName
	default:
		problem = "subject_name_strategy must be TOPIC_NAME, RECORD_NAME or TOPIC_RECORD_NAME"
	}

	ref.typ = embedded.schemaType()
	schemaless := embedded != "" && ref.typ == ""
	numbered := ref.id != 0 || ref.version != 0
	switch {
	case embedded != "" && embedded != formatString && !embedded.isV2():
		problem = "type must be BINARY, JSON, STRING, AVRO, PROTOBUF or JSONSCHEMA"
	case schemaless && (numbered || text+strategy+ref.subject != ""):
		problem = "the type " + string(embedded) + " has no schemas or subjects"
	case schemaless:
		return &encoder{format: embedded, key: ref.key}, nil
	case strategy != "" && ref.subject != "":
		problem = "give only one of subject and subject_name_strategy"
	case ref.id != 0 && ref.version != 0, numbered && text != "":
		problem = "give only one of schema_id, schema_version and schema"
	case text != "" && embedded == "":
		problem = "a schema needs a type"
	}

	if problem != "" {
		return nil, fail(http.StatusBadRequest, "Invalid key or value: %s.", problem)
	}
	return find(ref, text)
}
