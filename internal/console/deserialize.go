package console

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/filter"
	"github.com/brolga-io/brolga/internal/console/serde"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// recordDecoder applies the deserializers of a request to records. The zero value detects formats.
type recordDecoder struct{ key, value partDecoder }

// partDecoder is the deserializer for a key, a value or a header. The zero value detects the format.
type partDecoder struct {
	name         string
	deserializer serde.Deserializer
}

func newRecordDecoder(in view.Deserializers) (d recordDecoder, err error) {
	if d.key, err = newPartDecoder("keyDeserializer", string(in.KeyDeserializer)); err != nil {
		return d, err
	}
	d.value, err = newPartDecoder("valueDeserializer", string(in.ValueDeserializer))
	return d, err
}

func newPartDecoder(field, name string) (partDecoder, error) {
	deserializer, ok := serde.Lookup(name)
	if !ok {
		return partDecoder{}, failure.Invalid(field, "Unknown deserializer. Use one of "+strings.Join(serde.Names(), ", ")+".")
	}
	return partDecoder{name, deserializer}, nil
}

// decodedPart is a key, a value or a header value after deserialization.
type decodedPart struct {
	raw []byte
	// Value has no Format, and raw as its Text, if the part is null, empty or could not be decoded.
	serde.Value
	err error // set only if a deserializer other than auto failed
}

func undecoded(raw []byte) decodedPart { return decodedPart{raw: raw, Value: serde.Value{Text: raw}} }

// converted reports whether Text differs from the raw bytes.
func (p decodedPart) converted() bool { return p.Format != "" && p.Format != serde.String }

func (d partDecoder) decode(raw []byte) decodedPart {
	p := undecoded(raw)
	if len(raw) == 0 {
		return p
	}
	if d.deserializer == nil {
		d.deserializer = serde.Detector{}
	}
	switch v, err := d.deserializer.Deserialize(raw); {
	case err == nil:
		p.Value = v
	case cmp.Or(d.name, serde.Auto) != serde.Auto:
		p.err = fmt.Errorf("%s: %s", d.name, wording.Clip(err.Error(), 200))
	}
	return p
}

// decodedRecord is a record with its decoded parts.
type decodedRecord struct {
	record     *kgo.Record
	key, value decodedPart
	headers    []decodedPart // parallel to record.Headers
}

// maxDecodedHeaderBytes is how many bytes of a record's header values are decoded. The remaining
// headers are left as they are.
const maxDecodedHeaderBytes = 64 << 10

func (d recordDecoder) decode(r *kgo.Record) decodedRecord {
	if r.Attrs.IsControl() {
		return rawRecord(r)
	}
	decoded := decodedRecord{record: r, key: d.key.decode(r.Key), value: d.value.decode(r.Value)}
	decoded.headers = make([]decodedPart, len(r.Headers))
	left := maxDecodedHeaderBytes
	for i, h := range r.Headers {
		decoded.headers[i] = undecoded(h.Value)
		if len(h.Value) <= left {
			left -= len(h.Value)
			decoded.headers[i] = partDecoder{}.decode(h.Value)
		}
	}
	return decoded
}

// rawRecord returns a record without applying any deserializer.
func rawRecord(r *kgo.Record) decodedRecord {
	raw := decodedRecord{record: r, key: undecoded(r.Key), value: undecoded(r.Value), headers: make([]decodedPart, len(r.Headers))}
	for i, h := range r.Headers {
		raw.headers[i] = undecoded(h.Value)
	}
	return raw
}

// forFilter returns the decoded record as input for a filter.
func (d decodedRecord) forFilter() *filter.Record {
	r := d.record
	f := &filter.Record{
		Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(), Key: d.key.Text, Value: d.value.Text,
		Headers: make([]filter.Header, len(r.Headers)),
	}
	for i, h := range r.Headers {
		f.Headers[i] = filter.Header{Name: h.Key, Value: d.headers[i].Text}
	}
	return f
}

// size returns the size of the record in bytes, including the decoded text.
func (d decodedRecord) size() int {
	n := recordBytes(d.record)
	for _, p := range append([]decodedPart{d.key, d.value}, d.headers...) {
		if p.converted() {
			n += len(p.Text)
		}
	}
	return n
}
