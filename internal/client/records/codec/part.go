package codec

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/records/serde"
)

// Part is a key, a value or a header value after deserialization.
type Part struct {
	Raw []byte // the stored bytes
	// Value has no Format, and the stored bytes as its Text, if the part is null, empty or could not be decoded.
	serde.Value
	Problem string   // set if a selected deserializer failed, or a schema could not be applied
	Framed  *Decoded // nil unless the part is in Confluent's wire format or has a named type
}

// Undecoded returns the Part of bytes to which no deserializer is applied.
func Undecoded(raw []byte) Part { return Part{Raw: raw, Value: serde.Value{Text: raw}} }

// Converted reports whether Text differs from the raw bytes.
func (p Part) Converted() bool { return p.Format != "" && p.Format != serde.String }

// Schema returns the schema that the part was written with, or nil.
func (p Part) Schema() *RecordSchema {
	if p.Framed == nil {
		return nil
	}
	return p.Framed.Schema
}

// Untagged returns Text without the names of the branches of Avro unions, or nil if it has none.
func (p Part) Untagged() []byte {
	if p.Framed == nil {
		return nil
	}
	return p.Framed.untagged
}

func detects(deserializer string) bool { return deserializer == "" || deserializer == serde.Auto }

// Deserialize applies a deserializer that needs no schema. An unknown one detects the format.
func Deserialize(raw []byte, deserializer string) Part {
	p := Undecoded(raw)
	if len(raw) == 0 {
		return p
	}

	d, ok := serde.Lookup(deserializer)
	if !ok {
		d = serde.Detector{}
	}

	// A failure is not reported if the caller has asked for detection, because the data may be in no known format.
	switch v, err := d.Deserialize(raw); {
	case err == nil:
		p.Value = v
	case !detects(deserializer):
		p.Problem = fmt.Sprintf("Failed to decode as %s: %s", deserializer, wording.Clip(err.Error(), 200))
	}
	return p
}

// Part decodes the key or the value of a record with any deserializer, including serde.Schema.
func (d *Decoder) Part(r *kgo.Record, key bool, deserializer string) Part {
	raw := r.Value
	if key {
		raw = r.Key
	}
	if raw == nil || (!detects(deserializer) && deserializer != serde.Schema) {
		return Deserialize(raw, deserializer)
	}

	framed, ok := d.Decode(r, key, detects(deserializer))
	if !ok && !key && d.ValueType != nil {
		framed = d.ValueType.Decode(raw)
	} else if !ok {
		return Deserialize(raw, deserializer)
	}

	p := Part{Raw: raw, Value: serde.Value{Text: raw}, Problem: framed.Problem, Framed: new(framed)} // &framed would allocate on every call
	if framed.Problem == "" {
		p.Value = serde.Value{Format: serde.Schema, Text: framed.Text}
	}
	return p
}
