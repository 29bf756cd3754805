package shard

import (
	"errors"
	"hash/maphash"
	"sync"
	"unique"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ErrFull fails a request that would add to a coordinator's state beyond what its Ledger admits.
var ErrFull = errors.New("the coordinator has no memory left for this user")

// Ledger enters the memory of one coordinator's state in the node's budget. Without it, a user could store more groups or
// transactional IDs than the broker can load again. Requests that do not add to the state always succeed, and so do loading and timers.
//
// The state is estimated from the live records of the coordinator's compacted topic, whose keys start with a type and the ID of a
// group or transaction. The records do not name a user, so an ID belongs to the first user who uses it after it was loaded.
//
// A Ledger is safe for concurrent use. A nil Ledger has no limit.
type Ledger struct {
	opts LedgerOptions
	seed maphash.Seed
	idle unique.Handle[fair.StateOwner] // owns the IDs whose user is not known

	mu       sync.Mutex
	accounts map[uint64]account // by the hash of the ID
	used     int64              // the sum of the accounts
	charged  int64              // the sum of their costs
}

// LedgerOptions configures a Ledger.
type LedgerOptions struct {
	Budget *fair.StateBudget
	// IDs says what the IDs are, such as "groups".
	IDs string
	// IDBytes is the memory of an ID besides its records.
	IDBytes int64
	// Extra, if set, returns the memory of a record that is not proportional to its length.
	Extra func(Record) int64
}

// account is the memory of one ID.
type account struct {
	owner    unique.Handle[fair.StateOwner]
	bytes    int64
	requests int32 // calls of Use that are not done
	rejected bool  // growth was rejected since requests was last 0
}

// NewLedger returns a Ledger, which is nil if the budget is.
func NewLedger(o LedgerOptions) *Ledger {
	if o.Budget == nil {
		return nil
	}
	idle := fair.ByKind(o.IDs + " that no client has used since they were loaded")
	return &Ledger{opts: o, seed: maphash.MakeSeed(), idle: unique.Make(idle), accounts: map[uint64]account{}}
}

// Use notes that an authorized user is making a request about an ID, until done is called.
func (l *Ledger) Use(id string, user fair.StateOwner) (done func()) {
	if l == nil {
		return func() {}
	}

	hash := maphash.String(l.seed, id)
	l.update(hash, func(a *account) {
		if a.owner == l.idle {
			// The user takes over what the ID already stores.
			a.owner = unique.Make(user)
			l.opts.Budget.Add(user, l.cost(a.bytes))
			l.opts.Budget.Add(l.idle.Value(), -l.cost(a.bytes))
		}
		a.requests++
	})
	return func() { l.update(hash, func(a *account) { a.requests-- }) }
}

// Bytes returns the estimated memory of the state of some IDs, or 0 if the Ledger is nil.
func (l *Ledger) Bytes(ids ...string) (bytes int64) {
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		bytes += l.accounts[maphash.String(l.seed, id)].bytes
	}
	return bytes
}

// Total returns the sum of Bytes over all IDs, or 0 if the Ledger is nil.
func (l *Ledger) Total() int64 {
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.used
}

// Charged returns the bytes that the Ledger has entered in the budget, or 0 if it is nil. Unlike Total, it includes IDBytes.
func (l *Ledger) Charged() int64 {
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.charged
}

// Explain returns the error message for a request that has failed while it uses an ID, or "" if the Ledger is not the reason.
func (l *Ledger) Explain(id string) string {
	if l == nil {
		return ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.accounts[maphash.String(l.seed, id)].rejected {
		return ""
	}
	return "The coordinator has no memory left for this user (stored.state.max.bytes). Delete unused groups, or raise the limit."
}

// cost returns the memory of an ID whose entries have bytes.
func (l *Ledger) cost(bytes int64) int64 {
	if bytes == 0 {
		return 0
	}
	return l.opts.IDBytes + bytes
}

// update changes an account, which exists only while it has memory or requests. change runs with mu held.
func (l *Ledger) update(id uint64, change func(*account)) {
	l.mu.Lock()
	defer l.mu.Unlock()

	acct, exists := l.accounts[id]
	if !exists {
		acct.owner = l.idle
	}

	before := acct.bytes
	change(&acct)
	l.used += acct.bytes - before
	l.charged += l.cost(acct.bytes) - l.cost(before)

	acct.rejected = acct.rejected && acct.requests > 0
	l.accounts[id] = acct
	if acct.bytes == 0 && acct.requests == 0 {
		delete(l.accounts, id)
	}
}

// admits reports whether an ID may grow by bytes. kind applies if the ID has state already.
func (l *Ledger) admits(id uint64, bytes int64, kind fair.Growth) (admitted bool) {
	if bytes <= 0 {
		return true
	}

	l.update(id, func(a *account) {
		if a.bytes == 0 {
			kind = fair.Create
		}
		admitted = l.opts.Budget.Admit(a.owner.Value(), l.cost(a.bytes+bytes)-l.cost(a.bytes), kind)
		a.rejected = a.rejected || !admitted
	})
	return admitted
}

// entry is the memory of a record, or of soft state.
type entry struct {
	id    uint64 // hash of the ID that is charged
	bytes int64
}

// pendingBytes is the additional memory of a record while its transaction is open.
const pendingBytes = 300

// entryOf returns the hash of a record's key, and its memory. A tombstone has none. Sizes are rounded, so that replacing a record
// rarely counts as growth.
func (l *Ledger) entryOf(record Record) (uint64, entry) {
	const (
		overhead   = 240 // the memory of any record
		shortBytes = 96  // overhead includes the key and value of an ordinary offset
		factor     = 3   // the memory per further byte of the key and value
		step       = 32  // those bytes are rounded down to a multiple of it
	)

	// The ID is the string after the key's type. A malformed key is charged to whatever can be read of it.
	var key wire.Reader
	key.Reset(record.Key)
	key.Int16() // the type
	length := max(int(key.Int16()), 0)
	id := record.Key[len(record.Key)-key.Remaining():]
	e := entry{id: maphash.Bytes(l.seed, id[:min(length, len(id))])}

	if record.Value != nil {
		excess := max(0, len(record.Key)+len(record.Value)-shortBytes)
		e.bytes = overhead + factor*int64(excess/step*step)
		if record.Txn.Kind == InTransaction {
			e.bytes += pendingBytes
		}
		if l.opts.Extra != nil {
			e.bytes += l.opts.Extra(record)
		}
	}
	return maphash.Bytes(l.seed, record.Key), e
}

// entries are indexed by the hash of a key.
type entries map[uint64]entry

// set replaces the entry for a key and charges the difference to its ID, without a limit. An entry of 0 bytes removes the key.
func (l *Ledger) set(all entries, key uint64, e entry) {
	if growth := e.bytes - all[key].bytes; growth != 0 {
		l.update(e.id, func(a *account) {
			l.opts.Budget.Add(a.owner.Value(), l.cost(a.bytes+growth)-l.cost(a.bytes))
			a.bytes += growth
		})
	}

	all[key] = e
	if e.bytes == 0 {
		delete(all, key)
	}
}

// clear removes all entries and releases their memory.
func (l *Ledger) clear(all entries) {
	for key, e := range all {
		l.set(all, key, entry{id: e.id})
	}
}

// metered is a machine whose state is entered in a Ledger. It belongs to the loop of its shard.
type metered struct {
	Machine
	ledger     *Ledger
	live, soft entries           // records outside open transactions, and what SetSoftBytes has entered
	pending    map[int64]entries // the records of open transactions, by producer ID
}

func newMetered(m Machine, l *Ledger) *metered {
	return &metered{Machine: m, ledger: l, live: entries{}, soft: entries{}, pending: map[int64]entries{}}
}

// Replay implements Machine.
func (m *metered) Replay(offset int64, record Record) error {
	ledger, producer := m.ledger, record.Txn.ProducerID
	// A commit turns the transaction's records into live ones. Their pending entries are released below, as after an abort.
	if record.Txn.Kind == Commits {
		for key, e := range m.pending[producer] {
			ledger.set(m.live, key, entry{id: e.id, bytes: e.bytes - pendingBytes})
		}
	}

	if record.Txn.Ends() {
		ledger.clear(m.pending[producer])
		delete(m.pending, producer)
	} else {
		if record.Txn.Kind == InTransaction && m.pending[producer] == nil {
			m.pending[producer] = entries{}
		}
		key, e := ledger.entryOf(record)
		ledger.set(m.entriesFor(record), key, e)
	}

	return m.Machine.Replay(offset, record)
}

// entriesFor returns the entries that a record belongs to. They are nil for a transaction that has no records yet.
func (m *metered) entriesFor(r Record) entries {
	if r.Txn.Kind == InTransaction {
		return m.pending[r.Txn.ProducerID]
	}
	return m.live
}

// Unloaded implements Machine.
func (m *metered) Unloaded(err error) {
	m.Machine.Unloaded(err)
	m.ledger.clear(m.live)
	m.ledger.clear(m.soft)
	for _, open := range m.pending {
		m.ledger.clear(open)
	}
	*m = *newMetered(m.Machine, m.ledger)
}

// admits reports whether the records of a request fit. Requests that add to the state concern one ID. m may be nil.
func (m *metered) admits(records []Record) bool {
	if m == nil {
		return true
	}

	kind := fair.Update
	var growth entry
	replaced := map[uint64]int64{} // a request can repeat a key
	for _, record := range records {
		if record.Txn.Ends() {
			continue
		}
		key, e := m.ledger.entryOf(record)

		before, repeated := replaced[key]
		if !repeated {
			before = m.entriesFor(record)[key].bytes
		}
		// A new key extends the ID's state, which the budget rejects sooner than a larger value for an existing key.
		if e.bytes > 0 && m.live[key].bytes == 0 {
			kind = fair.Extend
		}

		replaced[key] = e.bytes
		growth = entry{id: e.id, bytes: growth.bytes + e.bytes - before}
	}
	return m.ledger.admits(growth.id, growth.bytes, kind)
}

// HasLedger reports whether a Ledger limits the state.
func (ops *Operations) HasLedger() bool { return ops.metered != nil }

// Fits reports whether there is memory for records of one ID. A timer that can add much state must check, because only requests
// are rejected.
func (ops *Operations) Fits(records ...Record) bool { return ops.metered.admits(records) }

// Admits reports whether the soft state of an ID may grow by bytes.
func (ops *Operations) Admits(id string, bytes int) bool {
	m := ops.metered
	return m == nil || m.ledger.admits(maphash.String(m.ledger.seed, id), int64(bytes), fair.Extend)
}

// SetSoftBytes enters the memory of an ID that is not in any record in the Ledger.
func (ops *Operations) SetSoftBytes(id string, bytes int) {
	if m := ops.metered; m != nil {
		hash := maphash.String(m.ledger.seed, id)
		m.ledger.set(m.soft, hash, entry{id: hash, bytes: int64(bytes)})
	}
}
