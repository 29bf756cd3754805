package codec

import (
	"context"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema"
)

// Encoder serializes JSON with one registered schema, or as a named type: a Protobuf message that is written without a schema ID.
type Encoder struct {
	schema   *schema.Schema
	id       schema.ID
	message  []int // the index path of the Protobuf message
	inHeader bool
	named    bool // no schema ID is written
}

// Encoder fetches the selected schema. topicSubject selects the context in which an ID is looked up.
func (r *Registry) Encoder(ctx context.Context, selected RecordSchema, topicSubject string) (*Encoder, error) {
	encoder := &Encoder{inHeader: selected.InHeader}
	var err error
	switch {
	case selected.ID < 0 || selected.ID > math.MaxInt32 || selected.Version < 0:
		return nil, failure.Invalid("", "Invalid schema ID or version.")
	case selected.ID != 0 || selected.GUID != "":
		if encoder.id, err = parseID(int32(selected.ID), selected.GUID); err == nil {
			encoder.schema, err = r.Client.Schema(ctx, encoder.id, topicSubject)
		}
	case selected.Subject != "":
		err = r.selectVersion(ctx, encoder, selected)
	default:
		return nil, failure.Invalid("", "A schema must be selected by id, guid or subject.")
	}
	if err != nil {
		return nil, Explain(err)
	}

	if selected.Message != "" {
		messages := encoder.schema.Messages()
		i := slices.IndexFunc(messages, func(m schema.Message) bool { return m.Name == selected.Message })
		if i < 0 {
			return nil, failure.Invalid("message", "The schema has no message "+wording.Clip(selected.Message, 200)+".")
		}
		encoder.message = messages[i].Index
	}
	return encoder, nil
}

// selectVersion sets the ID and the schema of encoder from the subject and version that are selected.
func (r *Registry) selectVersion(ctx context.Context, encoder *Encoder, selected RecordSchema) error {
	definition, err := r.Definition(ctx, selected.Subject, selected.Version)
	if err != nil {
		return err
	}
	if !selected.InHeader { // Confluent's serializers write the ID in a prefix and the GUID in a header
		definition.GUID = ""
	}
	if encoder.id, err = parseID(definition.ID, definition.GUID); err != nil {
		return err
	}
	encoder.schema, err = r.Client.Parse(ctx, definition)
	return err
}

// parseID returns the GUID if it is not empty, and the number otherwise.
func parseID(number int32, guid string) (schema.ID, error) {
	if guid == "" {
		return schema.ID{Number: number}, nil
	}
	b, err := hex.DecodeString(strings.ReplaceAll(guid, "-", ""))
	if err != nil || len(b) != 16 {
		return schema.ID{}, failure.Invalid("", "Invalid schema GUID.")
	}
	return schema.ID{GUID: [16]byte(b)}, nil
}

// Type returns the type of the schema.
func (e *Encoder) Type() schema.Type { return e.schema.Type() }

// ID returns the ID or GUID that is written with each record.
func (e *Encoder) ID() schema.ID { return e.id }

// Message returns the full name of the Protobuf message, or "" for another type of schema.
func (e *Encoder) Message() string {
	if e.Type() != schema.Protobuf {
		return ""
	}
	return e.schema.RecordName(e.message)
}

// Example returns generated JSON that Encode accepts.
func (e *Encoder) Example() []byte { return e.schema.Example(e.message) }

// IsFirstMessage reports whether the encoder uses the first message of a Protobuf schema, or another type of schema.
func (e *Encoder) IsFirstMessage() bool {
	return len(e.message) == 0 || slices.Equal(e.message, []int{0})
}

// WriteErr returns why Encode refuses all data, or nil.
func (e *Encoder) WriteErr() error { return e.schema.WriteErr }

// Encode replaces the JSON in the key or the value of a record with its serialized form. Null stays null. An existing schema
// ID header is removed, because consumers would prefer it to the new ID.
func (e *Encoder) Encode(record *kgo.Record, key bool) error {
	data, field := &record.Value, "value"
	if key {
		data, field = &record.Key, "key"
	}

	record.Headers = slices.DeleteFunc(record.Headers, func(h kgo.RecordHeader) bool { return h.Key == schema.Header(key) })
	if *data == nil {
		return nil
	}

	if err := e.WriteErr(); err != nil {
		return RefuseForRule(PayloadPart(field), err)
	}
	if len(*data) > serde.MaxInputBytes {
		return failure.Invalid(field, fmt.Sprintf("At most %d MiB of JSON can be serialized with a schema.", serde.MaxInputBytes>>20))
	}

	payload, err := serde.Convert(*data, func(text []byte) ([]byte, error) { return e.schema.EncodePlain(text, e.message) })
	if err != nil && e.named {
		return failure.Invalid(field, fmt.Sprintf("The %s must be JSON for the message %s. %s", field, e.Message(), Sentence(err.Error())))
	} else if err != nil {
		return failure.Invalid(field, fmt.Sprintf("The %s does not match the schema. %s", field, Sentence(err.Error())))
	}

	if e.named {
		*data = payload
		return nil
	}

	id := e.schema.Type().AppendID(nil, e.id, e.message)
	if e.inHeader {
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: schema.Header(key), Value: id})
		id = []byte{} // an empty payload must not become null
	}
	*data = append(id, payload...)
	return nil
}
