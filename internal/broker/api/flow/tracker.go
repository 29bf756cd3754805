package flow

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
	"unique"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// retentionMs is how long a client is listed after its last request. A user who is short of memory gets shortRetentionMs.
	retentionMs      = 5 * 60_000
	shortRetentionMs = slots * slotMs
	// sweepMs is the shortest interval between two searches for expired counters.
	sweepMs = 10_000

	// counterBytes is the memory of a counter with its map entries and its client, excluding the strings.
	counterBytes  = 700
	positionBytes = 24
)

// Kind is the way in which a client uses a topic.
type Kind uint8

// The kinds of traffic.
const (
	Produce Kind = iota
	Fetch
	ShareFetch
)

// Client identifies the connections whose traffic is counted together.
type Client struct {
	Principal                     auth.Principal
	Host                          netip.Addr
	ID                            string
	SoftwareName, SoftwareVersion string
}

// user is the owner of a share of the memory. Anonymous clients are told apart by their host.
type user struct {
	principal auth.Principal
	host      netip.Addr
}

func (c Client) user() user {
	u := user{principal: c.Principal.Identity()}
	if u.principal == auth.Anonymous {
		u.host = c.Host
	}
	return u
}

// detail says how much of the Client a counter distinguishes.
type detail uint8

const (
	perClient detail = iota
	perUser
	perTopic
)

// key identifies a counter.
type key struct {
	client unique.Handle[Client]
	topic  wire.UUID
	kind   Kind
	detail detail
}

// bytes returns the memory that a counter with this key is charged for.
func (k key) bytes() int {
	c := k.client.Value()
	return counterBytes + len(c.Principal.Name) + len(c.ID) + len(c.SoftwareName) + len(c.SoftwareVersion)
}

// budget is memory that is divided among users.
type budget struct {
	capacity, used int
	byUser         map[user]int
}

func newBudget(capacity int) budget { return budget{capacity: capacity, byUser: map[user]int{}} }

func (b *budget) room(u user) int { return fair.Room(b.capacity, b.used, b.byUser[u]) }

// take charges n bytes to a user, and reports false if they exceed the user's room.
func (b *budget) take(u user, n int) bool {
	if n > b.room(u) {
		return false
	}
	b.used += n
	b.byUser[u] += n
	return true
}

func (b *budget) release(u user, n int) {
	b.used -= n
	b.byUser[u] -= n
	if b.byUser[u] == 0 {
		delete(b.byUser, u)
	}
}

// Tracker holds the counters of a broker. It is safe for concurrent use.
type Tracker struct {
	start    time.Time
	counters sync.Map // key to *Counter; changed only under mu

	mu        sync.Mutex
	budgets   [perTopic]budget // by detail; the number of topics bounds the perTopic counters
	positions budget
	full      map[user]bool // users with counters who were denied more memory since the last sweep
	sweptMs   int64

	sessions  atomic.Uint32
	reporting *fair.Semaphore[user] // any user may request reports, so they take turns on one core
}

// DefaultMemory is the memory limit of a broker's tracker.
const DefaultMemory = 32 << 20

// NewTracker returns a tracker that uses at most memory bytes, plus three counters per topic.
func NewTracker(memory int, now time.Time) *Tracker {
	return &Tracker{
		start:     now,
		budgets:   [...]budget{perClient: newBudget(memory / 4 * 3), perUser: newBudget(memory / 8)},
		positions: newBudget(memory / 8),
		full:      map[user]bool{},
		reporting: fair.NewSemaphore[user](1, 1),
	}
}

func (t *Tracker) elapsedMs(now time.Time) int64 { return max(0, now.Sub(t.start).Milliseconds()) }

// find returns the counter for a key and marks it as used, or returns nil.
func (t *Tracker) find(k key, nowMs int64) *Counter {
	if c, ok := t.counters.Load(k); ok && c.(*Counter).touch(nowMs) {
		return c.(*Counter)
	}
	return nil
}

// create is like find, but adds the counter if there is room for it.
func (t *Tracker) create(k key, nowMs int64) *Counter {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sweepLocked(nowMs)
	if c := t.find(k, nowMs); c != nil {
		return c
	}

	owner := k.client.Value().user()
	if k.detail != perTopic && !t.budgets[k.detail].take(owner, k.bytes()) {
		// Being marked as full makes the next sweep remove the user's idle counters early.
		if t.budgets[k.detail].byUser[owner] > 0 {
			t.full[owner] = true
		}
		return nil
	}

	c := &Counter{key: k, firstMs: nowMs}
	c.touch(nowMs)
	t.counters.Store(k, c)
	return c
}

// growPositions makes room for the positions in a topic's partitions. If there is none, it returns nil and the lag is unknown.
func (t *Tracker) growPositions(counter *Counter, partitions int) []position {
	t.mu.Lock()
	defer t.mu.Unlock()
	old := counter.loadPositions()
	owner := counter.key.client.Value().user()
	if len(old) >= partitions {
		return old
	}

	t.dropPositionsLocked(counter)
	if counter.lastMs.Load() == removed || !t.positions.take(owner, partitions*positionBytes) {
		t.full[owner] = true
		return nil
	}

	grown := make([]position, partitions) // the next fetches fill in the other partitions again
	counter.positions.Store(&grown)
	return grown
}

func (t *Tracker) dropPositionsLocked(c *Counter) {
	t.positions.release(c.key.client.Value().user(), len(c.loadPositions())*positionBytes)
	c.positions.Store(nil)
}

// sweepLocked removes the expired counters, unless that was done recently.
func (t *Tracker) sweepLocked(nowMs int64) {
	if nowMs-t.sweptMs < sweepMs {
		return
	}
	t.sweptMs = nowMs

	for _, value := range t.counters.Range {
		counter := value.(*Counter)
		last := counter.lastMs.Load()
		if nowMs-last <= shortRetentionMs {
			continue
		}

		owner := counter.key.client.Value().user()
		expired := nowMs-last > retentionMs || (counter.key.detail == perClient && t.full[owner])
		// The swap fails if a session has touched the counter since it was loaded.
		if !expired || !counter.lastMs.CompareAndSwap(last, removed) {
			continue
		}

		t.counters.Delete(counter.key)
		t.dropPositionsLocked(counter)
		if counter.key.detail != perTopic {
			t.budgets[counter.key.detail].release(owner, counter.key.bytes())
		}
	}
	clear(t.full)
}

// Session is a connection's access to a tracker. It is not safe for concurrent use.
type Session struct {
	tracker *Tracker
	id      uint32
	client  Client
	handles [perTopic + 1]unique.Handle[Client] // by detail
	nowMs   int64
	last    *Counter

	// After being denied memory, a session stays away from the tracker's lock until these times.
	retryMs          [perTopic + 1]int64
	retryPositionsMs int64
}

// Begin sets the client and the time of a request. It must precede the other methods.
func (s *Session) Begin(tracker *Tracker, c *Client, now time.Time) {
	s.nowMs = tracker.elapsedMs(now)
	if s.tracker == tracker && s.client == *c {
		return
	}

	s.tracker, s.client, s.last = tracker, *c, nil
	s.id = tracker.sessions.Add(1)

	owner := c.user()
	// Each level of detail omits more of the client, so that more clients share a counter.
	s.handles[perClient] = unique.Make(Client{
		Principal: owner.principal, Host: c.Host, ID: adminapi.ClipFlowText(c.ID),
		SoftwareName: adminapi.ClipFlowText(c.SoftwareName), SoftwareVersion: adminapi.ClipFlowText(c.SoftwareVersion),
	})
	s.handles[perUser] = unique.Make(Client{Principal: owner.principal, Host: owner.host})
	s.handles[perTopic] = unique.Make(Client{})
}

// Counter lists the client as a user of a topic, and returns the most detailed counter that there is memory for.
func (s *Session) Counter(kind Kind, topic wire.UUID) *Counter {
	// The last counter is reused only if it is the client's own, so that a client does not stay with a shared one once there is memory.
	if last := s.last; last != nil && last.key.detail == perClient {
		if last.key.topic == topic && last.key.kind == kind && last.touch(s.nowMs) {
			return last
		}
	}

	s.last = nil
	for level := perClient; s.last == nil; level++ { // perTopic always succeeds
		k := key{client: s.handles[level], topic: topic, kind: kind, detail: level}
		s.last = s.tracker.find(k, s.nowMs)
		if s.last != nil || s.nowMs < s.retryMs[level] {
			continue
		}
		s.last = s.tracker.create(k, s.nowMs)
		if s.last == nil {
			s.retryMs[level] = s.nowMs + sweepMs
		}
	}
	return s.last
}

// Read describes what a Fetch returned from one partition.
type Read struct {
	Topic     wire.UUID
	Partition int32
	// Partitions is the size to allocate for the topic's positions. It must be greater than Partition.
	Partitions     int
	LeaderEpoch    int32
	Records, Bytes int64
	// NextOffset is where the consumer will continue.
	NextOffset int64
}

// Fetched counts a read, which may be empty, and remembers the consumer's position.
func (s *Session) Fetched(read *Read) {
	counter := s.Counter(Fetch, read.Topic)
	counter.Add(read.Records, read.Bytes)

	positions := counter.loadPositions()
	if int(read.Partition) >= len(positions) {
		if counter.key.detail != perClient || s.nowMs < s.retryPositionsMs {
			return
		}
		positions = s.tracker.growPositions(counter, read.Partitions)
		if positions == nil {
			s.retryPositionsMs = s.nowMs + sweepMs
			return
		}
	}

	pos := &positions[read.Partition]
	updatedMs := pos.expiresMs.Load() - positionAgeMs
	recent := s.nowMs-updatedMs < shortRetentionMs
	if recent && pos.session.Load() != s.id && pos.offset.Load() < read.NextOffset {
		return // of several consumers with one identity, the slowest determines the lag
	}

	pos.session.Store(s.id)
	pos.offset.Store(read.NextOffset)
	pos.leaderEpoch.Store(read.LeaderEpoch)
	pos.expiresMs.Store(s.nowMs + positionAgeMs)
}

// Wrote returns a function that reports whether the current client has written to a topic since a time, on any connection.
// The function is safe for concurrent use, and may outlive the session.
func (s *Session) Wrote(topic wire.UUID) func(since time.Time) bool {
	t := s.tracker
	k := key{client: s.handles[perClient], topic: topic, kind: Produce, detail: perClient}
	return func(since time.Time) bool {
		c, ok := t.counters.Load(k)
		return ok && c.(*Counter).lastMs.Load() >= t.elapsedMs(since)
	}
}
