package store

import (
	"bytes"
	"cmp"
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

// Apply takes the next record. It retains only those whose key has the topic's name, and those with rules or references, which
// checkRules may have to follow.
func (t TopicSubjects) Apply(record *kgo.Record) {
	mayLeadToRule := bytes.Contains(record.Value, []byte(`"ruleSet":{`)) || bytes.Contains(record.Value, []byte(`"references":[{`))
	if mayLeadToRule || bytes.Contains(record.Key, []byte(t.topic+"-")) {
		t.store.Apply([]*kgo.Record{record})
	}
}

// RuleErr returns an error if the latest version of the subject of the keys or the values, or a version that it references, has a rule
// that transforms records.
func (t TopicSubjects) RuleErr(key bool) error {
	for _, v := range slices.Backward(t.store.Versions(schema.TopicSubject(t.topic, key))) {
		if !v.Deleted {
			return t.checkRules(v, map[*Version]bool{})
		}
	}
	return nil
}

// checkRules checks v, which may be nil, and what it references. Stored references can form a cycle, so it skips those that it has seen.
func (t TopicSubjects) checkRules(v *Version, seen map[*Version]bool) error {
	if v == nil || seen[v] {
		return nil
	}

	seen[v] = true
	err := schemaclient.Definition{RuleSet: []byte(v.ruleSet)}.CheckRules()
	for _, reference := range v.References {
		err = cmp.Or(err, t.checkRules(t.store.Version(reference.Subject, reference.Version), seen))
	}
	return err
}

// Has reports whether the subject of the keys or the values is an alias, or has a version that is not deleted.
func (t TopicSubjects) Has(key bool) bool {
	subject := schema.TopicSubject(t.topic, key)
	config, _ := t.store.Config(subject)
	return config.Alias != "" || slices.ContainsFunc(t.store.Versions(subject), func(v *Version) bool { return !v.Deleted })
}
