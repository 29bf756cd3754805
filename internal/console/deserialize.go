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

func (d partDecoder) detects() bool { return d.name == "" || d.name == serde.Auto }

// part decodes the key or the value of a record.
func (d recordDecoder) part(r *kgo.Record, key bool) schemas.Part {
	if key {
		return d.schemas.Part(r, true, d.key.name)
	}
	return d.schemas.Part(r, false, d.value.name)
}

// decodedRecord is a record with its decoded parts.
type decodedRecord struct {
	record     *kgo.Record
	key, value schemas.Part
	headers    []schemas.Part // parallel to record.Headers
}

// maxDecodedHeaderBytes is how many bytes of a record's header values are decoded. The remaining
// headers are left as they are.
const maxDecodedHeaderBytes = 64 << 10

func (d recordDecoder) decode(r *kgo.Record) decodedRecord {
	if d.raw || r.Attrs.IsControl() {
		return rawRecord(r)
	}
	return decodedRecord{record: r, key: d.part(r, true), value: d.part(r, false), headers: DecodeHeaders(r)}
}

// DecodeHeaders detects the format of each header value, up to a total size of 64 KiB.
func DecodeHeaders(r *kgo.Record) []schemas.Part {
	headers := make([]schemas.Part, len(r.Headers))
	left := maxDecodedHeaderBytes
	for i, h := range r.Headers {
		headers[i] = schemas.Undecoded(h.Value)
		if len(h.Value) <= left {
			left -= len(h.Value)
			headers[i] = schemas.Deserialize(h.Value, serde.Auto)
		}
	}
	return headers
}

// rawRecord returns a record without applying any deserializer.
func rawRecord(r *kgo.Record) decodedRecord {
	raw := decodedRecord{record: r, key: schemas.Undecoded(r.Key), value: schemas.Undecoded(r.Value), headers: make([]schemas.Part, len(r.Headers))}
	for i, h := range r.Headers {
		raw.headers[i] = schemas.Undecoded(h.Value)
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
	for _, p := range []*schemas.Part{&d.value, &d.key} {
		if p.Problem != "" && p.Schema() != nil {
			return p.Problem
		}
	}
	return ""
}

// size returns the size of the record in bytes, including the decoded text.
func (d decodedRecord) size() int {
	n := recordBytes(d.record)
	for _, p := range append([]schemas.Part{d.key, d.value}, d.headers...) {
		if p.Converted() {
			n += len(p.Text)
		}
	}
	return n
}
