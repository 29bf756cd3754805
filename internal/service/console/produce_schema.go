package console

import (
	"bytes"
	"cmp"
	"context"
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
	// namedErr is set if the topic's schema has a rule, which may encrypt what named would write in clear text.
	namedErr error
	stored   storedSubjects
}

// newRecordEncoder returns the encoder for a request to a topic. named may be nil.
func (c *call) newRecordEncoder(topic string, named *codec.Encoder) *recordEncoder {
	e := &recordEncoder{c: c, cluster: c.cluster, named: named, stored: c.cluster.findStoredSubjects(c, topic)}
	if named == nil {
		return e
	}

	// A named type takes the place of the values' schema.
	e.stored.hasValue = false
	e.namedErr = cmp.Or(e.stored.valueRuleErr, c.valueRuleErr(topic))
	return e
}

// valueRuleErr returns an error if the registry says that the schema of a topic's values has a rule that transforms records.
func (c *call) valueRuleErr(topic string) error {
	registry := c.cluster.Records.Registry
	if registry == nil {
		return nil
	}

	// Most topics with a named type have no subject, and must work without the registry.
	ctx, cancel := context.WithTimeout(c, codec.PageWait)
	defer cancel()
	subject := registry.SubjectOf(topic, false)
	encoder, err := registry.Encoder(ctx, codec.RecordSchema{Subject: subject}, subject)
	if err == nil && c.cluster.checkSubject(c, subject) == nil {
		return encoder.WriteErr()
	}
	return nil
}

// encode serializes the parts of record that have a schema or a named type. Parts that are kept from another record are not changed.
func (e *recordEncoder) encode(message view.NewMessage, record *kgo.Record) error {
	if err := e.stored.check(message, record); err != nil {
		return err
	}

	for _, part := range []struct {
		name   codec.PayloadPart
		schema *codec.RecordSchema
	}{{codec.PartKey, message.KeySchema}, {codec.PartValue, message.ValueSchema}} {
		if part.schema == nil || keeps(message, part.name) {
			continue
		}
		encoder, err := e.encoder(*part.schema, record.Topic, part.name == codec.PartKey)
		if err != nil {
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
	if e.namedErr != nil && record.Value != nil {
		return codec.RefuseForRule(codec.PartValue, e.namedErr)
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
