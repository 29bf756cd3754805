package store

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"iter"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Fingerprint returns a hash of what an ID stands for. Unlike the GUID, it covers the type and the IDs of the references, because
// a subject and a version number can mean another schema after the topic was lost. The cluster metadata stores it, so its
// definition must not change.
func (s *Store) Fingerprint(contextName string, c *Content) wire.UUID {
	return fingerprint(contextName, c, s.Version)
}

// FingerprintsWith returns the fingerprint that a version would have if a missing reference of it were added, and the one
// that it has without the references that were stored after it. complete is false if another reference is missing too.
func (s *Store) FingerprintsWith(referrer, added *Version) (with, original wire.UUID, complete bool) {
	contextName, content := ContextOf(referrer.Subject), referrer.Content()
	complete = true
	with = fingerprint(contextName, content, func(subject string, number int32) *Version {
		if subject == added.Subject && number == added.Number {
			return added
		}
		found := s.Version(subject, number)
		complete = complete && found != nil
		return found
	})

	original = fingerprint(contextName, content, func(subject string, number int32) *Version {
		if found := s.Version(subject, number); found != nil && found.offset < referrer.offset {
			return found
		}
		return nil
	})
	return with, original, complete
}

// fingerprint hashes content. find resolves its references; a missing one counts as the ID 0.
func fingerprint(contextName string, content *Content, find func(subject string, number int32) *Version) wire.UUID {
	b := fmt.Appendf(nil, "%q %d %s", content.Type, len(content.Text), content.Text)
	for _, r := range content.References {
		var id int32
		if v := find(Qualify(contextName, r.Subject), r.Version); v != nil {
			id = v.ID
		}
		b = fmt.Appendf(b, " %d", id)
	}

	// Clients do not preserve the difference between missing and empty annotations.
	annotations := Content{
		References: content.References, Metadata: cmp.Or(content.Metadata, &Metadata{}), RuleSet: cmp.Or(content.RuleSet, &RuleSet{}),
	}
	sum := sha256.Sum256(annotations.appendAnnotations(append(b, ';')))
	return wire.UUID(sum[:16])
}

// HasID implements topiclog.StateMachine.
func (s *Store) HasID(contextName string, id int32) bool {
	return inContext(s, contextName, func(c *context) bool {
		_, retired := c.retired[id]
		return retired || len(c.byID[id]) > 0
	})
}

// IDsSince implements topiclog.StateMachine.
func (s *Store) IDsSince(offset int64) iter.Seq[adminapi.SchemaIDs] {
	return func(yield func(adminapi.SchemaIDs) bool) {
		for name, versions := range s.addedSince(offset) {
			ids := adminapi.SchemaIDs{Context: name, Highest: s.MaxID(name)}
			for _, v := range versions {
				if len(ids.IDs) == adminapi.MaxSchemaIDs {
					if !yield(ids) {
						return
					}
					ids.IDs = nil
				}
				ids.IDs = append(ids.IDs, adminapi.SchemaID{ID: v.ID, Fingerprint: s.Fingerprint(name, v.Content())})
			}
			if !yield(ids) {
				return
			}
		}
	}
}

// addedSince returns the contexts that have changed from an offset on, with one version for each of their new IDs.
func (s *Store) addedSince(offset int64) map[string][]*Version {
	s.mu.RLock()
	defer s.mu.RUnlock()

	added := map[string][]*Version{}
	for name, c := range s.contexts {
		if c.changedAt < offset {
			continue
		}

		var found []*Version
		for _, versions := range c.byID {
			if versions[0].offset >= offset {
				found = append(found, versions[0])
			}
		}
		added[name] = found
	}
	return added
}
