package console

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// storedSubjects says which subjects a topic has in the records of a registry that the console does not know.
type storedSubjects struct {
	query            storedSubjectsQuery
	hasKey, hasValue bool
	ruleErr          error
}

// storedSubjectsQuery determines a storedSubjects.
type storedSubjectsQuery struct {
	topic     string
	schemasID [16]byte // of the registry's topic
	end       int64    // its end offset
}

// findStoredSubjects reads the registry's records if the cluster has no registry. A user who cannot read them sees no subjects.
func (k *cluster) findStoredSubjects(ctx context.Context, topic string) storedSubjects {
	meta, err := k.Metadata(ctx)
	if err != nil || k.Records.Registry != nil || meta.Topics[records.SchemasTopic] == nil {
		return storedSubjects{}
	}

	// Most topics have no schema, and must not wait long for a registry's topic that is offline.
	listCtx, cancel := context.WithTimeout(ctx, codec.PageWait)
	defer cancel()
	schemas, partition := meta.Topics[records.SchemasTopic], clusterinfo.TopicPartition{Topic: records.SchemasTopic}
	end := k.ListOffsets(listCtx, 0, map[clusterinfo.TopicPartition]int64{partition: clusterinfo.AtEnd})[partition]

	// The form sends dry runs as the user types.
	found := storedSubjects{query: storedSubjectsQuery{topic, schemas.ID, end.Offset}}
	if last := k.lastStoredSubjects.Load(); last != nil && last.query == found.query {
		return *last
	}

	subjects, reader := store.NewTopicSubjects(topic), k.Reader(schemas, 1<<20)
	for at := (rangeread.Position{End: end.Offset}); at.Offset < at.End; {
		got := reader.Read(ctx, []rangeread.Position{at})[0]
		if got.Next <= at.Offset {
			return storedSubjects{}
		}
		for _, record := range got.Records {
			subjects.Apply(record)
		}
		at.Offset = got.Next
	}

	found.hasKey, found.hasValue = subjects.Has(true), subjects.Has(false)
	found.ruleErr = cmp.Or(subjects.RuleErr(true), subjects.RuleErr(false))
	k.lastStoredSubjects.Store(&found)
	return found
}

// check refuses text for a part that has a subject, because the console cannot serialize it. Bytes and copied parts are accepted.
func (s storedSubjects) check(message view.NewMessage, record *kgo.Record) error {
	var part codec.PayloadPart
	switch {
	case message.Encoding == records.EncodingBase64:
		return nil
	case s.hasKey && record.Key != nil && !keeps(message, codec.PartKey):
		part = codec.PartKey
	case s.hasValue && record.Value != nil && !keeps(message, codec.PartValue):
		part = codec.PartValue
	default:
		return nil
	}

	if s.ruleErr != nil { // --raw would store in clear text what the rule encrypts
		return failure.Invalid(string(part), fmt.Sprintf("The %s cannot be serialized. %s", part, codec.Sentence(s.ruleErr.Error())))
	}
	return failure.Invalid(string(part), fmt.Sprintf("The topic has a schema in the subject %s, but the console has no schema registry "+
		"for this cluster. Add the registry to the cluster's settings, or write the text as it is with brolga produce --raw.",
		schema.TopicSubject(record.Topic, part == codec.PartKey)))
}
