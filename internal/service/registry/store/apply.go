package store

import (
	"encoding/json"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// decodeChunk is the number of records that one goroutine decodes.
const decodeChunk = 512

// decoded is the part of a record that can be decoded without the state.
type decoded struct {
	key      key
	spelling string // the key's bytes
	keyErr   error
	// version and versionErr are the result of decodeVersion, for a schemaRecord with a value.
	version    *Version
	versionErr error
}

// decodeAll decodes records concurrently, because that is most of the work of loading a large topic.
func decodeAll(records []*kgo.Record) []decoded {
	all := make([]decoded, len(records))
	var decoders sync.WaitGroup
	for start := 0; start < len(records); start += decodeChunk {
		decoders.Go(func() {
			var scratch []byte
			for i := start; i < min(start+decodeChunk, len(records)); i++ {
				r, d := records[i], &all[i]
				d.spelling = string(r.Key)
				if d.key, d.keyErr = decodeKey(d.spelling); d.key.kind == schemaRecord && r.Value != nil {
					d.version, d.versionErr = decodeVersion(d.key, string(r.Value), &scratch)
				}
			}
		})
	}
	decoders.Wait()
	return all
}

// Apply applies records of the topic. Malformed records are reported to Skipped, and those of unknown types are ignored.
func (s *Store) Apply(records []*kgo.Record) {
	all := decodeAll(records)

	s.mu.Lock()
	defer s.mu.Unlock()
	for i, r := range records {
		if err := s.apply(r, &all[i]); err != nil {
			s.Skipped(r.Offset, err)
		}
	}
}

// apply applies one record. The caller holds the write lock.
func (s *Store) apply(record *kgo.Record, d *decoded) error {
	if d.keyErr != nil {
		return d.keyErr
	}

	k := d.key
	switch k.kind {
	case schemaRecord, configRecord, modeRecord, contextRecord:
		s.trackSpelling(k, d.spelling, record.Value == nil)
	case deleteSubjectRecord, clearSubjectRecord, noopRecord: // this package writes no tombstones for these, so their spellings do not matter
	default:
		return nil
	}

	if record.Value == nil {
		s.applyTombstone(k)
		return nil
	}

	if k.kind == schemaRecord {
		version, err := d.version, d.versionErr
		c := s.context(ContextOf(k.subject))
		c.maxID = max(c.maxID, version.ID) // even if the rest is unreadable
		c.changedAt, version.offset = record.Offset, record.Offset
		if err == nil {
			version.Timestamp = record.Timestamp.UnixMilli()
			s.put(version)
		}
		return err
	}

	raw := string(record.Value)
	value, err := parseObject(raw)
	if err != nil {
		return err
	}

	switch k.kind {
	case configRecord:
		config := Config{raw: raw}
		if err := json.Unmarshal(record.Value, &config); err != nil {
			return err
		}
		s.configs[k.subject] = config
	case modeRecord:
		s.modes[k.subject] = value.Get("mode").Str
	case contextRecord:
		s.context(k.subject).listed = true
	case deleteSubjectRecord:
		s.softDelete(k.subject, toInt32(value.Get("version")))
	case clearSubjectRecord:
		s.clear(k.subject)
	case noopRecord:
		if k.subject != "" && k.number >= 0 {
			c := s.context(k.subject)
			c.retired[k.number], _ = ParseGUID(value.Get("guid").Str)
			c.maxID = max(c.maxID, k.number)
			c.changedAt = record.Offset
		}
	}

	// Versions are charged in s.index instead. A noopRecord with a context is a retired ID, which s.has does not cover.
	if s.has(k) || (k.kind == noopRecord && k.subject != "") {
		s.recharge(k, chargeOf(k, raw))
	}
	return nil
}

func (s *Store) applyTombstone(k key) {
	s.recharge(k, charge{})
	switch k.kind {
	case schemaRecord:
		if v := versionIn(s.subjects[k.subject], k.number); v != nil {
			s.remove(v)
		}
	case configRecord:
		delete(s.configs, k.subject)
	case modeRecord:
		delete(s.modes, k.subject)
	case contextRecord:
		if c := s.contexts[k.subject]; c != nil {
			c.listed = false
		}
	}
}

// has reports whether the state contains what a key stands for.
func (s *Store) has(k key) (ok bool) {
	switch k.kind {
	case schemaRecord:
		_, ok = search(s.subjects[k.subject], k.number)
	case configRecord:
		_, ok = s.configs[k.subject]
	case modeRecord:
		_, ok = s.modes[k.subject]
	case contextRecord:
		ok = s.contexts[k.subject] != nil && s.contexts[k.subject].listed
	}
	return ok
}

// trackSpelling updates spellings before a record is applied. Compaction compares keys as bytes, and registries differ in
// the order of the fields, in white space and in the magic number.
func (s *Store) trackSpelling(k key, spelling string, tombstone bool) {
	s.scratch = k.append(s.scratch[:0])
	live, tracked := s.spellings[k]
	if !tracked {
		if spelling == string(s.scratch) {
			return
		}
		if s.has(k) {
			live = []string{string(s.scratch)}
		}
	}

	live = slices.DeleteFunc(live, func(other string) bool { return other == spelling })
	if !tombstone {
		live = append(live, spelling)
	}
	s.spellings[k] = live
	if len(live) == 0 {
		delete(s.spellings, k)
	}

	delete(s.halfDeleted, k)
	if tombstone && len(live) > 0 {
		s.halfDeleted[k] = true
	}
}

// without returns items without the one at i. Like all changes to the indexes, it leaves snapshots intact.
func without[T any](items []T, i int) []T {
	switch i {
	case 0:
		return items[1:]
	case len(items) - 1:
		return items[:i:i]
	}
	return slices.Concat(items[:i], items[i+1:])
}

// put adds or replaces a version.
func (s *Store) put(version *Version) {
	versions := s.subjects[version.Subject]
	switch i, found := search(versions, version.Number); {
	case found:
		s.unindex(versions[i])
		versions = slices.Clone(versions)
		versions[i] = version
	case i == len(versions):
		versions = append(versions, version)
	default:
		versions = slices.Concat(versions[:i], []*Version{version}, versions[i:])
	}
	s.subjects[version.Subject] = versions
	s.index(version)
}

func (s *Store) remove(v *Version) {
	s.unindex(v)
	i, _ := search(s.subjects[v.Subject], v.Number)
	if s.subjects[v.Subject] = without(s.subjects[v.Subject], i); len(s.subjects[v.Subject]) == 0 {
		delete(s.subjects, v.Subject)
	}
}

// softDelete marks the versions of a subject up to and including last as deleted.
func (s *Store) softDelete(subject string, last int32) {
	versions := slices.Clone(s.subjects[subject])
	for i, v := range versions {
		if v.Number <= last && !v.Deleted {
			// Versions are immutable, because readers hold them without the lock.
			deleted := *v
			deleted.Deleted = true
			versions[i] = &deleted
			s.unindex(v)
			s.index(&deleted)
			s.subjects[subject] = versions
		}
	}
}

// clear removes the soft-deleted versions in a scope.
func (s *Store) clear(scope string) {
	for subject, versions := range s.subjects {
		for _, v := range versions {
			if v.Deleted && InScope(scope, subject) {
				s.remove(v)
			}
		}
	}
}

// referenceKey returns the key of the version that one of v's references names.
func (v *Version) referenceKey(r Reference) key {
	return key{schemaRecord, Qualify(ContextOf(v.Subject), r.Subject), r.Version}
}

// index adds a version to the lookups by ID, by GUID and by reference, and charges its owner.
func (s *Store) index(version *Version) {
	c := s.context(ContextOf(version.Subject))
	others := c.byID[version.ID]
	c.byID[version.ID] = append(others, version)
	if len(others) == 0 {
		delete(c.retired, version.ID)
	}

	if ids := c.byGUID[version.GUID]; !slices.Contains(ids, version.ID) {
		c.byGUID[version.GUID] = append(ids, version.ID)
	}

	for _, r := range version.References {
		target := version.referenceKey(r)
		if s.referrers[target] == nil {
			s.referrers[target] = map[key]bool{}
		}
		s.referrers[target][version.key()] = true
	}

	s.account(version.charge, 1)
}

// unindex reverses index. It retires the version's ID if no other version has it.
func (s *Store) unindex(version *Version) {
	c := s.context(ContextOf(version.Subject))
	others := without(c.byID[version.ID], slices.Index(c.byID[version.ID], version))
	c.byID[version.ID] = others
	if len(others) == 0 {
		delete(c.byID, version.ID)
		c.retired[version.ID] = version.GUID
	}

	if !slices.ContainsFunc(others, func(other *Version) bool { return other.GUID == version.GUID }) {
		ids := c.byGUID[version.GUID]
		c.byGUID[version.GUID] = without(ids, slices.Index(ids, version.ID))
		if len(ids) == 1 {
			delete(c.byGUID, version.GUID)
		}
	}

	for _, r := range version.References {
		target := version.referenceKey(r)
		delete(s.referrers[target], version.key())
		if len(s.referrers[target]) == 0 {
			delete(s.referrers, target)
		}
	}

	s.account(version.charge, -1)
	s.generation.Add(1)
}
