package console

import (
	"cmp"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/filter"
	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/records/serde"
)

// recordDecoder applies the deserializers of a request to records. It is not safe for concurrent use.
type recordDecoder struct {
	key, value partDecoder
	schemas    *schemas.Decoder
	raw        bool // decode leaves records as they are
}

// partDecoder is the deserializer for a key, a value or a header. The zero value detects the format.
type partDecoder struct{ name string }

func newRecordDecoder(k *source, topic string, in records.Deserializers) (d recordDecoder, err error) {
	d.schemas = schemas.NewDecoder(k.Registry, topic)
	if d.key, err = newPartDecoder("keyDeserializer", cmp.Or(in.KeyDeserializer, k.Deserializers.KeyDeserializer)); err != nil {
		return d, err
	}
	d.value, err = newPartDecoder("valueDeserializer", cmp.Or(in.ValueDeserializer, k.Deserializers.ValueDeserializer))
	return d, err
}

func newPartDecoder(field string, name records.Deserializer) (partDecoder, error) {
	if _, ok := serde.Lookup(string(name)); !ok && name != serde.Schema {
		return partDecoder{}, failure.Invalid(field, "Unknown deserializer. Use one of "+strings.Join(name.Values(), ", ")+".")
	}
	return partDecoder{string(name)}, nil
}

// decodedPart is a key, a value or a header value after deserialization.
type decodedPart struct {
	raw []byte
	// Value has no Format, and raw as its Text, if the part is null, empty or could not be decoded.
	serde.Value
	problem string           // set if a selected deserializer failed, or a schema could not be applied
	framed  *schemas.Decoded // nil unless the part is in Confluent's wire format
}

func undecoded(raw []byte) decodedPart { return decodedPart{raw: raw, Value: serde.Value{Text: raw}} }

// converted reports whether Text differs from the raw bytes.
func (p decodedPart) converted() bool { return p.Format != "" && p.Format != serde.String }

// schema returns the schema that the part was written with, or nil.
func (p decodedPart) schema() *schemas.RecordSchema {
	if p.framed == nil {
		return nil
	}
	return p.framed.Schema
}

func (d partDecoder) detects() bool { return d.name == "" || d.name == serde.Auto }

// decode applies a deserializer that needs no schema.
func (d partDecoder) decode(raw []byte) decodedPart {
	return partOf(raw, schemas.Deserialize(raw, d.name))
}

// part decodes the key or the value of a record.
func (d recordDecoder) part(r *kgo.Record, key bool) decodedPart {
	if key {
		return partOf(r.Key, d.schemas.Part(r, true, d.key.name))
	}
	return partOf(r.Value, d.schemas.Part(r, false, d.value.name))
}

func partOf(raw []byte, p schemas.Part) decodedPart {
	return decodedPart{raw: raw, Value: p.Value, problem: p.Problem, framed: p.Framed}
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
	if d.raw || r.Attrs.IsControl() {
		return rawRecord(r)
	}
	decoded := decodedRecord{record: r, key: d.part(r, true), value: d.part(r, false)}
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

// schemaProblem returns why a key or value with a schema ID was not decoded, or "".
func (d decodedRecord) schemaProblem() string {
	for _, p := range []*decodedPart{&d.value, &d.key} {
		if p.problem != "" && p.schema() != nil {
			return p.problem
		}
	}
	return ""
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
