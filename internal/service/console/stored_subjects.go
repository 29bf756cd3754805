package console

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// subjectGuard refuses the keys and values that would bypass the schema of a topic.
type subjectGuard struct {
	ctx      context.Context
	registry *codec.Registry // nil if the console has none
	// subjects looks them up on first use, because a tombstone needs no check.
	subjects func() (adminapi.TopicSubjects, error)
}

func (c *call) newSubjectGuard(topic string) subjectGuard {
	return subjectGuard{
		ctx:      c,
		registry: c.cluster.Records.Registry,
		subjects: sync.OnceValues(func() (adminapi.TopicSubjects, error) { return c.findSubjects(topic) }),
	}
}

// findSubjects asks the brokers and the console's registry, which may store its schemas elsewhere. Most topics have no schema, and must
// not wait longer than codec.PageWait for a registry or its topic.
func (c *call) findSubjects(topic string) (adminapi.TopicSubjects, error) {
	registry := c.cluster.Records.Registry
	if registry == nil {
		return c.cluster.subjects.Find(c, c.cluster.Client, topic, codec.PageWait)
	}

	found, err := c.cluster.subjects.Find(c, c.cluster.Client, topic, 0)
	ctx, cancel := context.WithTimeout(c, codec.PageWait)
	defer cancel()
	for _, part := range []*adminapi.Subject{&found.Key, &found.Value} {
		subject := registry.SubjectOf(topic, part == &found.Key)
		if ruleErr := registry.RuleErr(ctx, subject); ruleErr != nil && c.cluster.checkSubject(c, subject) == nil {
			part.Refusal = ruleErr.Error()
		}
	}
	return found, err
}

// checkSerializable refuses a part that is about to be serialized, unless it is null. The schema that the user has selected takes the
// place of the topic's, unless that encrypts.
func (g subjectGuard) checkSerializable(record *kgo.Record, part codec.PayloadPart) error {
	isKey := part == codec.PartKey
	if schemaclient.DataWithoutSubject(record, isKey).Bytes == nil {
		return nil
	}

	found, err := g.subjects()
	if ruleErr := found.Part(isKey).RuleErr(); ruleErr != nil {
		return codec.RefuseForRule(part, ruleErr)
	}
	return err
}

// check refuses a part that is about to be written as it is, unless it is null or already serialized as the topic requires. isTyped says
// that it is text, whatever it looks like.
func (g subjectGuard) check(record *kgo.Record, part codec.PayloadPart, isTyped bool) error {
	isKey := part == codec.PartKey
	data := schemaclient.DataWithoutSubject(record, isKey)
	if data.Bytes == nil {
		return nil
	}

	found, err := g.subjects()
	if err != nil {
		return err
	}
	if err := found.Part(isKey).RuleErr(); err != nil && (isTyped || g.registry.MayBeClearText(g.ctx, record, isKey)) {
		return codec.RefuseForRule(part, err)
	}

	// With a registry, the user has declined the schema. Binary data may be Protobuf without a schema ID.
	_, _, hasID := schema.Unframe(data.Bytes, data.Header)
	isText := isTyped || (!hasID && serde.IsText(data.Bytes))
	if g.registry != nil || !isText || !found.Part(isKey).Exists {
		return nil
	}
	if err := found.Part(!isKey).RuleErr(); err != nil { // --raw would store in clear text what the rule encrypts
		return codec.RefuseForRule(part, err)
	}
	return failure.Invalid(string(part), fmt.Sprintf("The topic has a schema in the subject %s, but the console has no schema registry "+
		"for this cluster. Add the registry to the cluster's settings, or write the text as it is with brolga produce --raw.",
		schema.TopicSubject(record.Topic, isKey)))
}

// checkCopy checks a record that comes from another topic.
func (g subjectGuard) checkCopy(record *kgo.Record) error {
	return cmp.Or(g.check(record, codec.PartKey, false), g.check(record, codec.PartValue, false))
}
