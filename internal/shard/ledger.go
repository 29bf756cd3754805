package shard

import (
	"cmp"
	"errors"
	"hash/maphash"
	"log/slog"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/fair"
	"github.com/brolga-io/brolga/internal/ratelimit"
	"github.com/brolga-io/brolga/internal/wire"
)

// ErrFull fails a request that would add to a coordinator's state beyond the limit of its Ledger.
var ErrFull = errors.New("the coordinator has no memory left for this user")

// Ledger limits the memory of one coordinator's state on this broker, and divides it among users. Without it, a user could store
// more groups or transactional IDs than the broker can load again. Requests that do not add to the state always succeed, and so
// do loading and timers.
//
// The state is estimated from the live records of the coordinator's compacted topic, whose keys start with a type and the ID of a
// group or transaction. The records do not name a user, so an ID belongs to the first user who uses it after it was loaded.
//
// A Ledger is safe for concurrent use. A nil Ledger has no limit.
type Ledger struct {
	o        LedgerOptions
	seed     maphash.Seed
	warnings *ratelimit.Limiter

	mu       sync.Mutex
	used     int64
	users    map[string]int64
	accounts map[uint64]*account // by the hash of the ID
}

// LedgerOptions configures a Ledger.
type LedgerOptions struct {
	Capacity int64
	// Extra, if set, returns the memory of a record that is not proportional to its length.
	Extra func(Record) int64
	Now   func() time.Time
	Log   *slog.Logger
}

// account is the memory of one ID.
type account struct {
	user     string // "" if it is unknown or anonymous
	bytes    int64
	requests int
}

// NewLedger returns a Ledger, which is nil if the capacity is 0.
func NewLedger(o LedgerOptions) *Ledger {
	if o.Capacity == 0 {
		return nil
	}
	return &Ledger{
		o: o, seed: maphash.MakeSeed(), warnings: ratelimit.New(o.Now, 1/time.Minute.Seconds(), 0),
		users: map[string]int64{}, accounts: map[uint64]*account{},
	}
}

// Use notes that an authorized user is making a request about an ID, until done is called.
func (l *Ledger) Use(id, user string) (done func()) {
	if l == nil || user == "" {
		return func() {}
	}
	hash := maphash.String(l.seed, id)
	l.update(hash, func(a *account) {
		a.user = cmp.Or(a.user, user)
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
		if a := l.accounts[maphash.String(l.seed, id)]; a != nil {
			bytes += a.bytes
		}
	}
	return bytes
}

// Total returns the estimated memory of all IDs, or 0 if the Ledger is nil.
func (l *Ledger) Total() int64 {
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.used
}

// update changes an account, and keeps the sums up to date.
func (l *Ledger) update(id uint64, change func(*account)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.accounts[id]
	if a == nil {
		a = new(account)
		l.accounts[id] = a
	}
	l.used -= a.bytes
	l.users[a.user] -= a.bytes
	change(a)
	l.used += a.bytes
	l.users[a.user] += a.bytes
	if l.users[a.user] == 0 {
		delete(l.users, a.user)
	}
	if a.bytes == 0 && a.requests == 0 {
		delete(l.accounts, id)
	}
}

// admits reports whether an ID may grow by bytes, if its limit is raised by margin.
func (l *Ledger) admits(id uint64, bytes, margin int64) bool {
	if bytes <= 0 {
		return true
	}
	l.mu.Lock()
	room, user := l.o.Capacity-l.used, ""
	if a := l.accounts[id]; a != nil && a.user != "" {
		user = a.user
		room = fair.Room(l.o.Capacity, l.used, l.users[user])
	}
	room += margin
	warn := bytes > room && l.warnings.Allow()
	l.mu.Unlock()
	if warn {
		l.o.Log.Warn("The coordinator has no memory left for a user; requests that add to its state fail with COORDINATOR_NOT_AVAILABLE. "+
			"Delete unused groups, reuse transactional IDs, or raise the memory limit", "user", user, "capacity", l.o.Capacity)
	}
	return bytes <= room
}

// entry is the memory of a record, or of soft state.
type entry struct {
	id    uint64
	bytes int64
}

// entryOf returns the hash of a record's key, and its memory. Sizes are rounded, so that replacing a record rarely counts as growth.
func (l *Ledger) entryOf(r Record) (uint64, entry) {
	const overhead, factor, step = 400, 3, 256
	var key wire.Reader
	key.Reset(r.Key)
	key.Int16()
	length := max(int(key.Int16()), 0)
	id := r.Key[len(r.Key)-key.Remaining():]
	e := entry{id: maphash.Bytes(l.seed, id[:min(length, len(id))])}
	if r.Value != nil {
		e.bytes = overhead + factor*int64((len(r.Key)+len(r.Value))/step*step)
		if l.o.Extra != nil {
			e.bytes += l.o.Extra(r)
		}
	}
	return maphash.Bytes(l.seed, r.Key), e
}

// entries are indexed by the hash of a key.
type entries map[uint64]entry

func (l *Ledger) set(all entries, key uint64, e entry) {
	if growth := e.bytes - all[key].bytes; growth != 0 {
		l.update(e.id, func(a *account) { a.bytes += growth })
	}
	all[key] = e
	if e.bytes == 0 {
		delete(all, key)
	}
}

func (l *Ledger) clear(all entries) {
	for key, e := range all {
		l.set(all, key, entry{id: e.id})
	}
}

// metered is a machine whose state is entered in a Ledger. It belongs to the loop of its shard.
type metered struct {
	Machine
	ledger     *Ledger
	live, soft entries
	pending    map[int64]entries // the records of open transactions, by producer ID
}

func newMetered(m Machine, l *Ledger) *metered {
	return &metered{Machine: m, ledger: l, live: entries{}, soft: entries{}, pending: map[int64]entries{}}
}

// Replay implements Machine.
func (m *metered) Replay(offset int64, r Record) error {
	l, producer := m.ledger, r.Txn.ProducerID
	if r.Txn.Kind == Commits {
		for key, e := range m.pending[producer] {
			l.set(m.live, key, e)
		}
	}
	if r.Txn.Ends() {
		l.clear(m.pending[producer])
		delete(m.pending, producer)
	} else {
		if r.Txn.Kind == InTransaction && m.pending[producer] == nil {
			m.pending[producer] = entries{}
		}
		key, e := l.entryOf(r)
		l.set(m.entriesFor(r), key, e)
	}
	return m.Machine.Replay(offset, r)
}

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
	// Updates get a margin, so that a user at its share can still rebalance its groups and finish its transactions.
	margin := m.ledger.o.Capacity / 16
	var growth entry
	replaced := map[uint64]int64{} // a request can repeat a key
	for _, r := range records {
		if r.Txn.Ends() {
			continue
		}
		key, e := m.ledger.entryOf(r)
		before, repeated := replaced[key]
		if !repeated {
			before = m.entriesFor(r)[key].bytes
		}
		if e.bytes > 0 && m.live[key].bytes == 0 {
			margin = 0
		}
		replaced[key] = e.bytes
		growth = entry{e.id, growth.bytes + e.bytes - before}
	}
	return m.ledger.admits(growth.id, growth.bytes, margin)
}

// HasLedger reports whether a Ledger limits the state.
func (ts *Operations) HasLedger() bool { return ts.metered != nil }

// Fits reports whether there is memory for records of one ID. A timer that can add much state must ask, because only requests
// are rejected.
func (ts *Operations) Fits(records ...Record) bool { return ts.metered.admits(records) }

// Admits reports whether the soft state of an ID may grow by bytes.
func (ts *Operations) Admits(id string, bytes int) bool {
	m := ts.metered
	return m == nil || m.ledger.admits(maphash.String(m.ledger.seed, id), int64(bytes), 0)
}

// SetSoftBytes enters the memory of an ID that is not in any record in the Ledger.
func (ts *Operations) SetSoftBytes(id string, bytes int) {
	if m := ts.metered; m != nil {
		hash := maphash.String(m.ledger.seed, id)
		m.ledger.set(m.soft, hash, entry{hash, int64(bytes)})
	}
}
