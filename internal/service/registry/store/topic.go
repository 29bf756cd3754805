package store

import (
	"cmp"
	"slices"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// ResolveAlias returns the subject that a subject is an alias for, or the subject itself. Aliases are not transitive.
func (s *Store) ResolveAlias(subject string) string {
	if config, _ := s.Config(subject); subject != "" && config.Alias != "" {
		return Qualify(ContextOf(subject), config.Alias)
	}
	return subject
}

// TopicSubjects describes the subjects for the keys and the values of a topic.
func (s *Store) TopicSubjects(topic string) adminapi.TopicSubjects {
	found := adminapi.TopicSubjects{
		Subjects: adminapi.NoSubjects, Key: s.describe(schema.TopicSubject(topic, true)), Value: s.describe(schema.TopicSubject(topic, false)),
	}
	if found.Exist() {
		found.Subjects = adminapi.SomeSubjects
	}
	return found
}

// describe looks at the latest version that is not deleted. An alias counts as a subject even if its target has no version, because the
// store may have been given only some of the records.
func (s *Store) describe(subject string) adminapi.Subject {
	target := s.ResolveAlias(subject)
	for _, v := range slices.Backward(s.Versions(target)) {
		if v.Deleted {
			continue
		}
		if err := s.checkRules(v, map[*Version]bool{}); err != nil {
			return adminapi.Subject{Exists: true, Refusal: err.Error()}
		}
		return adminapi.Subject{Exists: true}
	}
	return adminapi.Subject{Exists: target != subject}
}

// checkRules checks v, which may be nil, and what it references. Stored references can form a cycle, so it skips those that it has seen.
func (s *Store) checkRules(v *Version, seen map[*Version]bool) error {
	if v == nil || seen[v] {
		return nil
	}

	seen[v] = true
	err := schemaclient.Definition{RuleSet: []byte(v.ruleSet)}.CheckRules()
	for _, reference := range v.References {
		err = cmp.Or(err, s.checkRules(s.Version(Qualify(ContextOf(v.Subject), reference.Subject), reference.Version), seen))
	}
	return err
}
