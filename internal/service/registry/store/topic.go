package store

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// TopicSubjects finds the subjects of one topic in a registry's records, for a producer that cannot ask the registry.
type TopicSubjects struct {
	topic string
	store *Store
}

// NewTopicSubjects returns a TopicSubjects that has seen no records.
func NewTopicSubjects(topic string) TopicSubjects { return TopicSubjects{topic, New()} }

// Apply takes the next record. It retains only those whose key has the topic's name.
func (t TopicSubjects) Apply(record *kgo.Record) {
	if bytes.Contains(record.Key, []byte(t.topic+"-")) {
		t.store.Apply([]*kgo.Record{record})
	}
}

// RuleErr returns an error if the latest version of the subject of the keys or the values has a rule that transforms records.
func (t TopicSubjects) RuleErr(key bool) (err error) {
	for _, v := range t.store.Versions(schema.TopicSubject(t.topic, key)) {
		if !v.Deleted {
			err = schemaclient.Definition{RuleSet: []byte(v.ruleSet)}.CheckRules()
		}
	}
	return err
}

// Has reports whether the subject of the keys or the values is an alias, or has a version that is not deleted.
func (t TopicSubjects) Has(key bool) bool {
	subject := schema.TopicSubject(t.topic, key)
	config, _ := t.store.Config(subject)
	return config.Alias != "" || slices.ContainsFunc(t.store.Versions(subject), func(v *Version) bool { return !v.Deleted })
}
