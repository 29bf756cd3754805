package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// storedSubjectsAge is how long a result stands if the registry writes nothing. The read may have been incomplete.
const storedSubjectsAge = time.Minute

// storedSubjects says which subjects a topic has in the records of a registry that the console does not know.
type storedSubjects struct {
	topic string
	end   int64 // of the registry's topic
	at    time.Time

	hasKey, hasValue         bool
	keyRuleErr, valueRuleErr error
}

// findStoredSubjects looks for a topic's subjects in _schemas if the console has no registry for the cluster. It misses those that the
// user may not read, or that it does not reach within codec.PageWait.
func (k *cluster) findStoredSubjects(ctx context.Context, topic string) storedSubjects {
	meta, err := k.Metadata(ctx)
	if err != nil || k.Records.Registry != nil || meta.Topics[records.SchemasTopic] == nil {
		return storedSubjects{}
	}

	// Most topics have no schema, and must not wait long for a registry's topic that is offline or throttled.
	ctx, cancel := context.WithTimeout(ctx, codec.PageWait)
	defer cancel()
	partition := clusterinfo.TopicPartition{Topic: records.SchemasTopic}
	end := k.ListOffsets(ctx, 0, map[clusterinfo.TopicPartition]int64{partition: clusterinfo.AtEnd})[partition]

	// The form sends dry runs as the user types.
	if last := k.lastStoredSubjects.Load(); last != nil && last.topic == topic {
		isCurrent := last.end == end.Offset && k.Now().Sub(last.at) < storedSubjectsAge
		if isCurrent || end.Err != nil {
			return *last
		}
	}
	if end.Err != nil {
		return storedSubjects{}
	}

	subjects, reader := store.NewTopicSubjects(topic), k.Reader(meta.Topics[records.SchemasTopic], 1<<20)
	for at := (rangeread.Position{End: end.Offset}); at.Offset < at.End; {
		got := reader.Read(ctx, []rangeread.Position{at})[0]
		if got.Next <= at.Offset {
			break // what was read before the error still counts
		}
		for _, record := range got.Records {
			subjects.Apply(record)
		}
		at.Offset = got.Next
	}

	found := storedSubjects{
		topic: topic, end: end.Offset, at: k.Now(),
		hasKey: subjects.Has(true), hasValue: subjects.Has(false), keyRuleErr: subjects.RuleErr(true), valueRuleErr: subjects.RuleErr(false),
	}
	// A browser cancels a dry run when the user types on, which must not hide the subjects from the next request.
	if !errors.Is(ctx.Err(), context.Canceled) {
		k.lastStoredSubjects.Store(&found)
	}
	return found
}

// check refuses text for a part that has a subject, because the console cannot serialize it. Bytes and copied parts are accepted.
func (s storedSubjects) check(message view.NewMessage, record *kgo.Record) error {
	isTyped := func(part codec.PayloadPart) bool {
		data := schemaclient.DataWithoutSubject(record, part == codec.PartKey)
		if data.Bytes == nil || keeps(message, part) {
			return false
		}
		// Base64 applies to all parts, so it does not say that this one is serialized.
		return message.Encoding != records.EncodingBase64 || (data.Header == nil && serde.IsText(data.Bytes))
	}

	var part codec.PayloadPart
	switch {
	case s.hasKey && isTyped(codec.PartKey):
		part = codec.PartKey
	case s.hasValue && isTyped(codec.PartValue):
		part = codec.PartValue
	default:
		return nil
	}

	if err := cmp.Or(s.keyRuleErr, s.valueRuleErr); err != nil { // --raw would store in clear text what the rule encrypts
		return codec.RefuseForRule(part, err)
	}
	return failure.Invalid(string(part), fmt.Sprintf("The topic has a schema in the subject %s, but the console has no schema registry "+
		"for this cluster. Add the registry to the cluster's settings, or write the text as it is with brolga produce --raw.",
		schema.TopicSubject(record.Topic, part == codec.PartKey)))
}
