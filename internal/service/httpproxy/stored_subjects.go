package httpproxy

import (
	"cmp"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry/subjectcheck"
)

// storedSubjectsAge is long because, on Apache Kafka, each lookup reads all of the registry's records.
const storedSubjectsAge = time.Minute

// storedSubjects returns the subjects that the cluster stores for a topic. Only a proxy without a registry reads that registry's records.
func (ss *session) storedSubjects(topic string) (adminapi.TopicSubjects, error) {
	if checkTopicName(topic) != nil {
		return adminapi.TopicSubjects{}, nil // producing reports it
	}

	stored, err := ss.stored.get(topic, storedSubjectsAge, func() (adminapi.TopicSubjects, error) {
		readTime := requestTimeout
		if ss.registry != nil {
			readTime = 0
		}
		ctx, cancel := ss.server.requestContext()
		defer cancel()
		return ss.finder.Find(ctx, ss.client, topic, readTime)
	})
	if err != nil {
		return stored, fail(codeRetriable, "%s", subjectcheck.ErrUnavailable.Message)
	}
	return stored, nil
}

// refuseClearText fails if e has written data as text, or with another schema, where the topic's schema has a rule that may encrypt it.
// Binary data passes, because the caller may have run the rule. e may be nil if data is.
func (ss *session) refuseClearText(topic string, e *encoder, data []byte) error {
	if data == nil || e.format == formatBinary {
		return nil
	}

	stored, err := ss.storedSubjects(topic)
	if refusal := stored.Part(e.key).Refusal; refusal != "" {
		return fail(codeSerialization, "The record cannot be written in clear text: %s.", refusal)
	}
	return err
}

// checkStoredSubject fails if the cluster stores a subject for the keys or the values of a topic, although the proxy has no registry.
func (ss *session) checkStoredSubject(topic, part string) error {
	stored, err := ss.storedSubjects(topic)
	if err != nil || !stored.Part(part == "key").Exists {
		return err
	}

	if refusal := cmp.Or(stored.Key.Refusal, stored.Value.Refusal); refusal != "" { // raw=true would store in clear text what a rule encrypts
		return fail(codeSerialization, "The record cannot be serialized: %s.", refusal)
	}
	return fail(codeSerialization, "The topic has a schema for its %ss. %v To write the record as it is, add raw=true.", part, errNoRegistry)
}
