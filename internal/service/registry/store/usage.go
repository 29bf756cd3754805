package store

import (
	"strings"

	"github.com/tidwall/gjson"
)

// ownerField is the member of a record's value that names the principal whom it is charged to. Other registries, and earlier
// releases, ignore it.
const ownerField = "brolgaOwner"

// The memory of a record besides its text. TestSizeCoversTheHeap checks these estimates.
const (
	recordBytes    = 700 // the decoded form and its index entries
	retiredBytes   = 400
	referenceBytes = 700
	jsonValueBytes = 200 // for configurations, which are kept decoded
)

// Usage is what the records of one owner occupy.
type Usage struct {
	Bytes    int64
	Contexts int
}

// charge is the Usage of one record.
type charge struct {
	Usage
	owner string
}

// chargeOf estimates the memory that a record retains.
func chargeOf(k key, value string) charge {
	// The allocator rounds a size up by at most a quarter.
	bytes := recordBytes + 3*len(k.subject) + len(value)*5/4
	var result charge
	gjson.Parse(value).ForEach(func(name, member gjson.Result) bool {
		switch name.Str {
		case ownerField:
			result.owner = strings.Clone(member.Str)
		case "references":
			bytes += 3*len(member.Raw) + int(member.Get("#").Int())*(referenceBytes+len(k.subject))
		}
		return true
	})

	switch k.kind {
	case configRecord:
		bytes += len(value)*5/4 + jsonValueBytes*(strings.Count(value, ",")+2*strings.Count(value, "{"))
	case noopRecord:
		bytes = retiredBytes + 2*len(k.subject)
	case contextRecord:
		result.Contexts = 1
		bytes += recordBytes // its indexes
	}

	result.Bytes = int64(bytes)
	return result
}

// account adds a charge, or removes it if sign is -1. The caller holds the write lock.
func (s *Store) account(c charge, sign int) {
	u := s.usage[c.owner]
	u.Bytes += int64(sign) * c.Bytes
	u.Contexts += sign * c.Contexts
	s.bytes += int64(sign) * c.Bytes
	s.Charged(c.owner, int64(sign)*c.Bytes)

	s.usage[c.owner] = u
	if u.Bytes == 0 {
		delete(s.usage, c.owner)
	}
}

// recharge replaces the charge of a record other than a version. The caller holds the write lock.
func (s *Store) recharge(k key, c charge) {
	s.account(s.charges[k], -1)
	delete(s.charges, k)
	if c.Bytes > 0 {
		s.account(c, 1)
		s.charges[k] = c
	}
}

// UsageOf returns what an owner's records occupy.
func (s *Store) UsageOf(owner string) Usage {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.usage[owner]
}

// Growth returns what records would add to the usage of their owner.
func (s *Store) Growth(records Records) (own Usage) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	for _, r := range records {
		k, _ := decodeKey(string(r.Key)) // this package has encoded it
		c, replaced := chargeOf(k, string(r.Value)), s.charges[k]
		own.Bytes += c.Bytes
		own.Contexts += c.Contexts
		if replaced.owner == c.owner {
			own.Bytes -= replaced.Bytes
		}
	}
	return own
}

// OwnedBy adds an owner, which may be "", to the values of new records, and returns them.
func OwnedBy(owner string, records Records) Records {
	for i, r := range records {
		if owner != "" {
			fields := fieldsOf(string(r.Value))
			fields[ownerField] = Marshal(owner)
			records[i].Value = Marshal(fields)
		}
	}
	return records
}
