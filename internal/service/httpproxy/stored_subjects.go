package httpproxy

import (
	"cmp"
	"time"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// storedSubjectsAge is long because each lookup reads all of the registry's records.
const storedSubjectsAge = time.Minute

// checkStoredSubject fails if the cluster stores a subject for the keys or the values of a topic, although the proxy has no registry.
func (ss *session) checkStoredSubject(topic, part string) error {
	stored, _ := ss.stored.get(topic, storedSubjectsAge, func() (storedSubjects, error) { return ss.readSubjects(topic), nil })
	if !stored.has[part] {
		return nil
	}
	if stored.ruleErr != nil { // raw=true would store in clear text what the rule encrypts
		return fail(codeSerialization, "The record cannot be serialized: %v.", stored.ruleErr)
	}
	return fail(codeSerialization, "The topic has a schema for its %ss. %v To write the record as it is, add raw=true.", part, errNoRegistry)
}

// storedSubjects says which subjects a topic has.
type storedSubjects struct {
	has     map[string]bool // by part
	ruleErr error
}

// readSubjects reads the registry's records until their end or an error. A caller who may not read them sees no subjects.
func (ss *session) readSubjects(topic string) storedSubjects {
	meta, err := ss.topic(records.SchemasTopic, metadataAge)
	if err != nil {
		return storedSubjects{}
	}

	ctx, cancel := ss.server.requestContext()
	defer cancel()
	subjects := store.NewTopicSubjects(topic)
	for at := (cursor{epoch: noEpoch}); ctx.Err() == nil; {
		got, err := ss.fetch(ctx, meta, []cursor{at}, false, ss.server.newRoom())
		if err != nil || got[0].next.offset <= at.offset {
			break
		}
		for _, record := range got[0].records {
			subjects.Apply(record)
		}
		at = got[0].next
	}
	return storedSubjects{
		has:     map[string]bool{"key": subjects.Has(true), "value": subjects.Has(false)},
		ruleErr: cmp.Or(subjects.RuleErr(true), subjects.RuleErr(false)),
	}
}
