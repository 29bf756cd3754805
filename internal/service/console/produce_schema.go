package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// maxProduceSchemas is the maximum number of different schemas in one produce request.
const maxProduceSchemas = 20

// recordEncoder serializes the keys and values of one produce request that name a schema.
type recordEncoder struct {
	c        *call
	cluster  *cluster
	registry *registryAccess // nil until it is needed
	encoders map[codec.RecordSchema]*codec.Encoder
	named    *codec.Encoder // the type of the values that name no schema, or nil
	guard    subjectGuard
}

// encode serializes the parts of record that have a schema or a named type. Parts that are kept from another record are not changed.
func (e *recordEncoder) encode(message view.NewMessage, record *kgo.Record) error {
	for _, part := range []struct {
		name   codec.PayloadPart
		schema *codec.RecordSchema
	}{{codec.PartKey, message.KeySchema}, {codec.PartValue, message.ValueSchema}} {
		hasNamedType := e.named != nil && part.name == codec.PartValue
		if keeps(message, part.name) || (part.schema == nil && hasNamedType) {
			continue
		}
		if part.schema == nil {
			// Base64 applies to all parts, so it does not say that this one is serialized.
			if err := e.guard.check(record, part.name, message.Encoding != records.EncodingBase64); err != nil {
				return err
			}
			continue
		}

		encoder, err := e.encoder(*part.schema, record.Topic, part.name == codec.PartKey)
		if err != nil {
			return err
		}
		if err := e.guard.checkSerializable(record, part.name); err != nil {
			return err
		}
		if err := encoder.Encode(record, part.name == codec.PartKey); err != nil {
			return err
		}
	}

	if e.named == nil || message.ValueSchema != nil || keeps(message, codec.PartValue) {
		return nil
	}
	if message.Encoding == records.EncodingBase64 && !json.Valid(record.Value) && e.named.Decode(record.Value).Problem == "" {
		return nil // already serialized; base64 alone does not say so, because it applies to all parts
	}

	if err := e.guard.checkSerializable(record, codec.PartValue); err != nil {
		return err
	}
	return e.named.Encode(record, false)
}

// keeps reports whether a part of m is copied from an existing record.
func keeps(m view.NewMessage, part codec.PayloadPart) bool {
	return m.From != nil && slices.Contains(m.Keep, part)
}

// encoder returns the encoder for a schema, which it loads at most once per request.
func (e *recordEncoder) encoder(in codec.RecordSchema, topic string, key bool) (encoder *codec.Encoder, err error) {
	if encoder = e.encoders[in]; encoder != nil {
		return encoder, nil
	}
	if len(e.encoders) == maxProduceSchemas {
		return nil, failure.Invalid("", fmt.Sprintf("At most %d different schemas can be used per request.", maxProduceSchemas))
	}

	if e.registry == nil {
		if e.registry, err = e.c.registryOf(e.cluster); err != nil {
			return nil, err
		}
		e.encoders = map[codec.RecordSchema]*codec.Encoder{}
	}

	if in.ID == 0 && in.GUID == "" && !e.registry.visible(in.Subject) {
		return nil, errRegistryRestricted()
	}
	if encoder, err = e.registry.Encoder(e.c, in, e.registry.SubjectOf(topic, key)); err == nil {
		e.encoders[in] = encoder
	}
	return encoder, err
}

// command returns a command line that shows the JSON of a single value without a key or headers,
// and "" for any other request.
func (e *recordEncoder) command(topic string, in view.Produce) string {
	m := in.Messages[0]
	isSingle := len(in.Messages) == 1 && in.Copies <= 1
	onlyValue := m.Value != nil && m.Key == nil && len(m.Headers)+len(m.Keep) == 0 && m.Partition == nil && m.Timestamp == nil
	if !isSingle || !onlyValue || m.ValueSchema == nil {
		return ""
	}
	if m.ValueSchema.InHeader || m.Encoding == records.EncodingBase64 || len(e.registry.URLs) == 0 {
		return ""
	}

	encoder := e.encoders[*m.ValueSchema]
	var text bytes.Buffer
	if json.Compact(&text, []byte(*m.Value)) != nil || text.Len() > maxCommandText || encoder.ID().IsGUID() || !encoder.IsFirstMessage() {
		return ""
	}
	return e.cluster.RegistryCommand("produce").On(topic).Add("--value", text.String(), "--value-schema", encoder.ID().String()).String()
}
