package store

import (
	"encoding/json"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/registry/topiclog"
)

// Records is a change to the state.
type Records = []topiclog.Record

// maxRepairs limits the tombstones of Repairs, so that they fit in one batch.
const maxRepairs = 10_000

// write returns the record that sets a key, under the bytes that the key is already stored with. The caller holds the lock.
func (s *Store) write(k key, value any) Records {
	if live := s.spellings[k]; len(live) > 0 {
		return Records{{Key: []byte(live[len(live)-1]), Value: Marshal(value)}}
	}
	return Records{{Key: k.append(nil), Value: Marshal(value)}}
}

// erase returns the tombstones for a key. The caller holds the lock.
func (s *Store) erase(k key) (records Records) {
	for _, spelling := range s.spellings[k] {
		records = append(records, topiclog.Record{Key: []byte(spelling)})
	}
	if records == nil && s.has(k) {
		return Records{{Key: k.append(nil)}}
	}
	return records
}

// retire returns the record that keeps an ID from being reused after compaction has removed its versions.
func (s *Store) retire(contextName string, id int32, guid GUID) Records {
	return s.write(key{noopRecord, contextName, id}, map[string]string{"guid": guid.String()})
}

// Register returns the records that add a version, and its context if that is new.
func (s *Store) Register(subject string, number, id int32, content Content) (records Records) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	if k := (key{kind: contextRecord, subject: ContextOf(subject)}); k.subject != DefaultContext && !s.has(k) {
		records = s.write(k, map[string]string{"tenant": "default", "context": k.subject})
	}

	if content.Type == schema.Avro {
		content.Type = "" // Avro is the default, and is left out
	}
	return append(records, s.write(key{schemaRecord, subject, number}, struct {
		Subject string `json:"subject"`
		Version int32  `json:"version"`
		ID      int32  `json:"id"`
		Content
		Deleted bool `json:"deleted"`
	}{Subject: subject, Version: number, ID: id, Content: content})...)
}

// SoftDelete returns the record that marks a version as deleted.
func (s *Store) SoftDelete(v *Version) Records {
	s.mu.RLock()
	defer s.mu.RUnlock()
	fields := fieldsOf(v.raw)
	fields["deleted"] = json.RawMessage("true")
	return s.write(v.key(), fields)
}

// SoftDeleteSubject returns the record that marks the versions up to last as deleted. last must be the subject's highest
// version, even if that is already deleted, because compaction keeps only one such record per subject.
func (s *Store) SoftDeleteSubject(last *Version) Records {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.write(key{kind: deleteSubjectRecord, subject: last.Subject}, map[string]any{"subject": last.Subject, "version": last.Number})
}

// Remove returns the tombstones for versions whose ID stays in use.
func (s *Store) Remove(versions ...*Version) (records Records) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, v := range versions {
		records = append(records, s.erase(v.key())...)
	}
	return records
}

// Purge returns the records that permanently delete versions, and retire the IDs that no other version has.
func (s *Store) Purge(versions ...*Version) Records {
	records := s.Remove(versions...)
	s.mu.RLock()
	defer s.mu.RUnlock()

	type contextID struct {
		context string
		id      int32
	}
	removed := map[contextID]int{}
	for _, v := range versions {
		at := contextID{ContextOf(v.Subject), v.ID}
		if removed[at]++; removed[at] == len(s.contexts[at.context].byID[v.ID]) {
			records = append(records, OwnedBy(v.charge.owner, s.retire(at.context, v.ID, v.GUID))...)
		}
	}
	return records
}

// UpdateConfig returns the record that sets fields of a scope's configuration, and the resulting configuration. A null
// or empty value removes a field. The fields must be valid for Config.
func (s *Store) UpdateConfig(scope string, changes Fields) (Records, Config) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	fields := fieldsOf(s.configs[scope].raw)
	for name, value := range changes {
		fields[name] = value
		if string(value) == "null" || string(value) == `""` {
			delete(fields, name)
		}
	}
	if scope != "" {
		fields["subject"] = Marshal(scope)
	}

	records := s.write(key{kind: configRecord, subject: scope}, fields)
	var result Config
	_ = json.Unmarshal(records[0].Value, &result) // both the stored and the new fields have been validated
	return records, result
}

// DeleteConfig returns the tombstones for a scope's configuration, if it has one.
func (s *Store) DeleteConfig(scope string) Records {
	return s.delete(key{kind: configRecord, subject: scope})
}

// SetMode returns the record that sets the mode of a scope.
func (s *Store) SetMode(scope, mode string) Records {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.write(key{kind: modeRecord, subject: scope}, struct {
		Subject string `json:"subject,omitempty"`
		Mode    string `json:"mode"`
	}{scope, mode})
}

// DeleteMode returns the tombstones for a scope's mode, if it has one.
func (s *Store) DeleteMode(scope string) Records {
	return s.delete(key{kind: modeRecord, subject: scope})
}

// DeleteContext returns the tombstones for a context, if it exists. Its IDs stay retired.
func (s *Store) DeleteContext(name string) Records {
	return s.delete(key{kind: contextRecord, subject: name})
}

func (s *Store) delete(k key) Records {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.erase(k)
}

// Repairs returns the records that make another registry's deletions survive compaction: the highest ID of each context
// is retired if it is not in use, and records whose tombstone had different key bytes get a matching one.
func (s *Store) Repairs() (records Records) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	for k := range s.halfDeleted {
		if len(records) < maxRepairs {
			records = append(records, s.erase(k)...)
		}
	}

	for name, c := range s.contexts {
		if c.maxID > 0 && len(c.byID[c.maxID]) == 0 {
			records = append(records, s.retire(name, c.maxID, c.retired[c.maxID])...)
		}
	}
	return records
}
