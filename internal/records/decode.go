package records

import (
	"cmp"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/records/filter"
	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/records/serde"
)

// Decoder applies the deserializers of a request to records. It is not safe for concurrent use.
type Decoder struct {
	key, value partDecoder
	Schemas    *schemas.Decoder
	raw        bool // decode leaves records as they are
}

// partDecoder is the deserializer for a key, a value or a header. The zero value detects the format.
type partDecoder struct{ name string }

func NewDecoder(k *Cluster, topic string, in Deserializers) (d Decoder, err error) {
	d.Schemas = schemas.NewDecoder(k.Registry, topic)
	if d.key, err = newPartDecoder("keyDeserializer", cmp.Or(in.KeyDeserializer, k.Deserializers.KeyDeserializer)); err != nil {
		return d, err
	}
	d.value, err = newPartDecoder("valueDeserializer", cmp.Or(in.ValueDeserializer, k.Deserializers.ValueDeserializer))
	return d, err
}

func newPartDecoder(field string, name Deserializer) (partDecoder, error) {
	if _, ok := serde.Lookup(string(name)); !ok && name != serde.Schema {
		return partDecoder{}, failure.Invalid(field, "Unknown deserializer. Use one of "+strings.Join(name.Values(), ", ")+".")
	}
	return partDecoder{string(name)}, nil
}

func (d partDecoder) detects() bool { return d.name == "" || d.name == serde.Auto }

// Part decodes the key or the value of a record.
func (d Decoder) Part(r *kgo.Record, key bool) schemas.Part {
	if key {
		return d.Schemas.Part(r, true, d.key.name)
	}
	return d.Schemas.Part(r, false, d.value.name)
}

// DecodedRecord is a record with its decoded parts.
type DecodedRecord struct {
	Record     *kgo.Record
	Key, Value schemas.Part
	Headers    []schemas.Part // parallel to record.Headers
}

// maxDecodedHeaderBytes is how many bytes of a record's header values are decoded. The remaining
// headers are left as they are.
const maxDecodedHeaderBytes = 64 << 10

func (d Decoder) Decode(r *kgo.Record) DecodedRecord {
	if d.raw || r.Attrs.IsControl() {
		return RawRecord(r)
	}
	return DecodedRecord{Record: r, Key: d.Part(r, true), Value: d.Part(r, false), Headers: DecodeHeaders(r)}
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

// RawRecord returns a record without applying any deserializer.
func RawRecord(r *kgo.Record) DecodedRecord {
	raw := DecodedRecord{Record: r, Key: schemas.Undecoded(r.Key), Value: schemas.Undecoded(r.Value), Headers: make([]schemas.Part, len(r.Headers))}
	for i, h := range r.Headers {
		raw.Headers[i] = schemas.Undecoded(h.Value)
	}
	return raw
}

// ForFilter returns the decoded record as input for a filter.
func (d DecodedRecord) ForFilter() *filter.Record {
	r := d.Record
	f := &filter.Record{
		Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(), Key: d.Key.Text, Value: d.Value.Text,
		Headers: make([]filter.Header, len(r.Headers)),
	}
	for i, h := range r.Headers {
		f.Headers[i] = filter.Header{Name: h.Key, Value: d.Headers[i].Text}
	}
	return f
}

// schemaProblem returns why a key or value with a schema ID was not decoded, or "".
func (d DecodedRecord) schemaProblem() string {
	for _, p := range []*schemas.Part{&d.Value, &d.Key} {
		if p.Problem != "" && p.Schema() != nil {
			return p.Problem
		}
	}
	return ""
}

// Size returns the size of the record in bytes, including the decoded text.
func (d DecodedRecord) Size() int {
	n := RecordBytes(d.Record)
	for _, p := range append([]schemas.Part{d.Key, d.Value}, d.Headers...) {
		if p.Converted() {
			n += len(p.Text)
		}
	}
	return n
}
