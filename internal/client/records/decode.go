package records

import (
	"cmp"
	"context"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/client/records/serde"
)

// Decoder applies the deserializers of a request to records. It is not safe for concurrent use.
type Decoder struct {
	key, value Deserializer
	Schemas    *codec.Decoder
	raw        bool // Decode leaves records as they are
}

// NewDecoder returns a decoder for the records of a topic. It fails if a deserializer, a subject or a message is unknown.
func NewDecoder(ctx context.Context, rw *ReadWriter, topic string, deserializers Deserializers) (decoder Decoder, err error) {
	key := cmp.Or(deserializers.KeyDeserializer, rw.Deserializers.KeyDeserializer)
	decoder = Decoder{key: key, value: deserializers.ValueDeserializer, Schemas: codec.NewDecoder(rw.Registry, topic)}
	decoder.Schemas.ValueType = rw.TypeOf(topic)

	if deserializers.ProtoSubject != "" {
		if err = rw.CheckSubject(ctx, deserializers.ProtoSubject); err == nil {
			decoder.Schemas.ValueType, err = rw.Registry.NamedType(ctx, deserializers.ProtoSubject, deserializers.ValueMessage)
		}
	} else if deserializers.ValueMessage != "" {
		err = failure.Invalid("protoSubject", "Name the subject that defines the Protobuf message.")
	}

	// A named type replaces only detection. The default deserializer is not applied then, because it would override the type.
	if decoder.Schemas.ValueType == nil {
		decoder.value = cmp.Or(decoder.value, rw.Deserializers.ValueDeserializer)
	}

	return decoder, cmp.Or(err, decoder.key.check("keyDeserializer"), decoder.value.check("valueDeserializer"))
}

// TypeOf returns the named type that is configured for the values of a topic, or nil.
func (rw *ReadWriter) TypeOf(topic string) *codec.Encoder {
	for _, t := range rw.Types {
		if t.Topics.MatchString(topic) {
			return t.Type
		}
	}
	return nil
}

// check returns an error for a request's field if the deserializer is unknown.
func (d Deserializer) check(field string) error {
	if _, ok := serde.Lookup(string(d)); !ok && d != serde.Schema {
		return failure.Invalid(field, "Unknown deserializer. Use one of "+strings.Join(d.Values(), ", ")+".")
	}
	return nil
}

// detects reports whether the deserializer detects the format of each record.
func (d Deserializer) detects() bool { return d == "" || d == serde.Auto }

// Part decodes the key or the value of a record.
func (d Decoder) Part(r *kgo.Record, key bool) codec.Part {
	if key {
		return d.Schemas.Part(r, true, string(d.key))
	}
	return d.Schemas.Part(r, false, string(d.value))
}

// DecodedRecord is a record with its decoded parts.
type DecodedRecord struct {
	Record     *kgo.Record
	Key, Value codec.Part
	Headers    []codec.Part // parallel to Record.Headers
}

// maxDecodedHeaderBytes is how many bytes of a record's header values are decoded. The remaining
// headers are left as they are.
const maxDecodedHeaderBytes = 64 << 10

// Decode decodes the key, the value and the headers of a record. Control records are left as they are.
func (d Decoder) Decode(r *kgo.Record) DecodedRecord {
	if d.raw || r.Attrs.IsControl() {
		return RawRecord(r)
	}
	return DecodedRecord{Record: r, Key: d.Part(r, true), Value: d.Part(r, false), Headers: DecodeHeaders(r)}
}

// DecodeHeaders detects the format of each header value, up to a total size of 64 KiB.
func DecodeHeaders(r *kgo.Record) []codec.Part {
	headers := make([]codec.Part, len(r.Headers))
	left := maxDecodedHeaderBytes
	for i, h := range r.Headers {
		headers[i] = codec.Undecoded(h.Value)
		if len(h.Value) <= left {
			left -= len(h.Value)
			headers[i] = codec.Deserialize(h.Value, serde.Auto)
		}
	}
	return headers
}

// RawRecord returns a record without applying any deserializer.
func RawRecord(r *kgo.Record) DecodedRecord {
	raw := DecodedRecord{
		Record: r, Key: codec.Undecoded(r.Key), Value: codec.Undecoded(r.Value),
		Headers: make([]codec.Part, len(r.Headers)),
	}
	for i, h := range r.Headers {
		raw.Headers[i] = codec.Undecoded(h.Value)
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
	if key, value := d.Key.Untagged(), d.Value.Untagged(); key != nil || value != nil {
		f.Untagged = map[string][]byte{"key": key, "value": value}
	}
	return f
}

// schemaProblem returns why a key or value with a schema ID or a named type was not decoded, or "".
func (d DecodedRecord) schemaProblem() string {
	for _, p := range []*codec.Part{&d.Value, &d.Key} {
		if p.Problem != "" && p.Schema() != nil {
			return p.Problem
		}
	}
	return ""
}

// Size returns the size of the record in bytes, including the decoded text.
func (d DecodedRecord) Size() int {
	n := RecordBytes(d.Record)
	for _, p := range append([]codec.Part{d.Key, d.Value}, d.Headers...) {
		if p.Converted() {
			n += len(p.Text)
		}
	}
	return n
}
