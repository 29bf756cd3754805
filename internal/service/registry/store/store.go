// Package store holds the state of the schema registry in memory, and translates it from and to the records of the
// _schemas topic in the format of Confluent's registry. It performs no I/O and does not parse schemas.
//
// # Invariants
//
// State changes only through Apply; the methods that describe a change return records. MaxID is at least every ID
// that has been applied, and the records that permanently delete an ID also retire it, so that this survives compaction.
// A tombstone is written for every byte sequence under which its key has been stored. Fields that are not known here are
// kept when a record is rewritten, and records of unknown types are left alone.
//
// # Concurrency
//
// All methods are safe for concurrent use. Returned slices and versions are snapshots and must not be modified.
package store

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// Store is the state of a schema registry.
type Store struct {
	// Skipped is called for a record that cannot be decoded.
	Skipped func(offset int64, err error)
	// Charged is called, under the lock, when the memory of an owner changes by bytes.
	Charged func(owner string, bytes int64)

	generation atomic.Uint64

	mu        sync.RWMutex
	subjects  map[string][]*Version // in ascending order
	contexts  map[string]*context
	configs   map[string]Config
	modes     map[string]string
	referrers map[key]map[key]bool
	// spellings holds the bytes of a key's live records, unless there is only the form that key.append produces.
	spellings map[key][]string
	// halfDeleted holds the keys whose last record is a tombstone that does not match all of their spellings.
	halfDeleted map[key]bool
	bytes       int64
	usage       map[string]Usage // by owner
	charges     map[key]charge   // of the records other than versions
	scratch     []byte
}

// context is a namespace of schema IDs.
type context struct {
	listed  bool // it has a contextRecord
	byID    map[int32][]*Version
	byGUID  map[GUID][]int32
	retired map[int32]GUID // IDs without versions; the GUID is zero if it is not known
	maxID   int32
	// changedAt is the offset of the last record that has an ID.
	changedAt int64
}

// New returns an empty store.
func New() *Store {
	s := &Store{Skipped: func(int64, error) {}, Charged: func(string, int64) {}}
	s.Reset()
	return s
}

// Reset empties the store, but keeps its IDs retired.
func (s *Store) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()

	before := s.contexts
	s.subjects = map[string][]*Version{}
	s.contexts = map[string]*context{}
	s.configs = map[string]Config{}
	s.modes = map[string]string{}
	s.referrers = map[key]map[key]bool{}
	s.spellings = map[key][]string{}
	s.halfDeleted = map[key]bool{}

	for owner, u := range s.usage {
		s.Charged(owner, -u.Bytes)
	}
	s.bytes = 0
	s.usage = map[string]Usage{}
	s.charges = map[key]charge{}

	// IDs must not be reused, even if the topic no longer has their records.
	for name, old := range before {
		c := s.context(name)
		c.maxID, c.retired = old.maxID, old.retired
		for id, versions := range old.byID {
			c.retired[id] = versions[0].GUID
		}
	}

	s.generation.Add(1)
}

// context returns a context, which it creates if necessary. The caller holds the write lock.
func (s *Store) context(name string) *context {
	c := s.contexts[name]
	if c == nil {
		c = &context{byID: map[int32][]*Version{}, byGUID: map[GUID][]int32{}, retired: map[int32]GUID{}}
		s.contexts[name] = c
	}
	return c
}

// inContext returns what f finds in a context, or the zero value if the context does not exist.
func inContext[T any](s *Store, name string, f func(*context) T) (found T) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if c := s.contexts[name]; c != nil {
		found = f(c)
	}
	return found
}

// Generation changes after a version has been deleted or replaced.
func (s *Store) Generation() uint64 { return s.generation.Load() }

// Size returns the number of subjects, including soft-deleted ones, and an estimate of the memory that the store retains.
func (s *Store) Size() (subjects int, bytes int64) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.subjects), s.bytes
}

// Subjects returns all subjects in order, including soft-deleted ones.
func (s *Store) Subjects() []string {
	s.mu.RLock()
	subjects := slices.Collect(maps.Keys(s.subjects))
	s.mu.RUnlock()
	slices.Sort(subjects)
	return subjects
}

// Versions returns the versions of a subject in ascending order, including soft-deleted ones.
func (s *Store) Versions(subject string) []*Version {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.subjects[subject]
}

// Version returns a version, which may be soft-deleted, or nil.
func (s *Store) Version(subject string, number int32) *Version {
	return versionIn(s.Versions(subject), number)
}

func search(versions []*Version, number int32) (int, bool) {
	return slices.BinarySearchFunc(versions, number, func(v *Version, n int32) int { return cmp.Compare(v.Number, n) })
}

func versionIn(versions []*Version, number int32) *Version {
	if i, ok := search(versions, number); ok {
		return versions[i]
	}
	return nil
}

// ByID returns the versions that have an ID in a context, including soft-deleted ones.
func (s *Store) ByID(contextName string, id int32) []*Version {
	return inContext(s, contextName, func(c *context) []*Version { return c.byID[id] })
}

// IDs returns the IDs that have a GUID in a context.
func (s *Store) IDs(contextName string, guid GUID) []int32 {
	return inContext(s, contextName, func(c *context) []int32 { return c.byGUID[guid] })
}

// MaxID returns the highest ID that a context has ever had, or 0.
func (s *Store) MaxID(contextName string) int32 {
	return inContext(s, contextName, func(c *context) int32 { return c.maxID })
}

// RetiredForOther reports whether an ID belonged to a permanently deleted schema with another GUID.
func (s *Store) RetiredForOther(contextName string, id int32, guid GUID) bool {
	return inContext(s, contextName, func(c *context) bool {
		was, ok := c.retired[id]
		return ok && was != guid
	})
}

// Contexts returns the default context, followed by the others in order.
func (s *Store) Contexts() []string {
	s.mu.RLock()
	defer s.mu.RUnlock()

	names := []string{DefaultContext}
	for name, c := range s.contexts {
		if name != DefaultContext && (c.listed || len(c.byID) > 0) {
			names = append(names, name)
		}
	}
	slices.Sort(names[1:])
	return names
}

// Referrers returns the versions that reference v directly, including soft-deleted ones, in no particular order.
func (s *Store) Referrers(v *Version) (found []*Version) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for k := range s.referrers[v.key()] {
		found = append(found, versionIn(s.subjects[k.subject], k.number))
	}
	return found
}

// Config returns the configuration that is set for a subject or context. The empty scope is the default context.
func (s *Store) Config(scope string) (Config, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	c, ok := s.configs[scope]
	return c, ok
}

// Aliases returns the aliases of each subject that has any, in order.
func (s *Store) Aliases() map[string][]string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	aliases := map[string][]string{}
	for _, subject := range slices.Sorted(maps.Keys(s.configs)) {
		if alias := s.configs[subject].Alias; alias != "" {
			target := Qualify(ContextOf(subject), alias)
			aliases[target] = append(aliases[target], subject)
		}
	}
	return aliases
}

// Mode returns the mode that is set for a subject or context, or "". The empty scope is the default context.
func (s *Store) Mode(scope string) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.modes[scope]
}

// ModeScopes returns the subjects and contexts that have a mode, in order.
func (s *Store) ModeScopes() []string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Sorted(maps.Keys(s.modes))
}
