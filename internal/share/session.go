package share

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/metrics"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// Session epochs with a meaning (KIP-932).
const (
	firstEpoch int32 = 0  // begins a session
	finalEpoch int32 = -1 // ends it
)

// sessionKey names a session: a member has one with each broker.
type sessionKey struct{ group, member string }

// session is what a member has at this broker. It ends with its connection, and then the records that
// the member holds are available again.
type session struct {
	key sessionKey
	m   *member

	// mu is held for a whole request, also while that waits.
	mu    requestLock
	epoch int32
	ended bool
	parts []*part // in the order in which the next fetch reads them
	named map[place]*part

	conn Conn
	// deserted is closed when the connection has ended, or the member begins a new session, so that a fetch
	// waits no longer.
	deserted   chan struct{}
	isDeserted bool // guarded by Leader.mu
}

// requestLock is a mutex that whoever has it may keep for long. Unlike a sync.Mutex it can be waited for
// under a shard.Stepper.
type requestLock struct {
	rt   *shard.Runtime
	free chan struct{} // has a value while nobody has the lock
}

func newRequestLock(rt *shard.Runtime) requestLock {
	l := requestLock{rt, make(chan struct{}, 1)}
	l.Unlock()
	return l
}

func (l requestLock) Lock() {
	shard.Await(l.rt, l.free)
	<-l.free
}

func (l requestLock) Unlock() { l.free <- struct{}{} }

// Conn is the connection of a member; *server.Conn is one. A session ends with it.
type Conn interface {
	// WatchPeer calls gone, on any goroutine, if the other end closes the connection before stop is called.
	WatchPeer(gone func()) (stop func())
	// Stopping is closed when the broker stops.
	Stopping() <-chan struct{}
}

// place names a partition.
type place struct {
	topic  wire.UUID
	number int32
}

// part is a partition of a session.
type part struct {
	place
	// p is nil until the partition was found here.
	p *partition
	// awaited is the partition that wakes the fetch under way.
	awaited *partition
	// got is how many records the member got of it in this request.
	got int64
	// tried is set if this request has begun to load the partition, which it does only once.
	tried bool
	// told is the error that the member has got for the partition. Who asks again is told again after the
	// wait: some clients would ask thousands of times a second.
	told error
	// unwanted partitions are read no more, but the member holds records of them.
	unwanted bool
}

// begin starts a session in the place of an earlier one.
func (l *Leader) begin(conn Conn, key sessionKey) (*session, error) {
	l.mu.Lock()
	old := l.sessions[key]
	l.mu.Unlock()
	if old != nil {
		l.desert(old)
		old.mu.Lock()
		l.end(old)
		old.mu.Unlock()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.closed:
		return nil, wire.NotLeaderOrFollower
	case l.sessions[key] != nil:
		return nil, wire.InvalidShareSessionEpoch // another connection of the same member was faster
	case len(l.sessions) >= l.o.MaxSessions:
		return nil, wire.ShareSessionLimitReached
	}
	s := &session{
		mu: newRequestLock(l.o.Runtime), key: key, m: &member{id: key.member}, conn: conn, epoch: 1, named: map[place]*part{},
		deserted: make(chan struct{}),
	}
	s.mu.Lock()
	l.sessions[key] = s
	l.byConn[conn] = append(l.byConn[conn], s)
	return s, nil
}

// resume returns the session of a member, with mu held, if the epoch is the expected one.
func (l *Leader) resume(key sessionKey, epoch int32) (*session, error) {
	l.mu.Lock()
	s := l.sessions[key]
	l.mu.Unlock()
	if s == nil {
		return nil, wire.ShareSessionNotFound
	}
	s.mu.Lock()
	switch {
	case s.ended:
		s.mu.Unlock()
		return nil, wire.ShareSessionNotFound
	case epoch == finalEpoch:
		return s, nil
	case epoch != s.epoch:
		s.mu.Unlock()
		return nil, wire.InvalidShareSessionEpoch
	}
	if s.epoch++; s.epoch < 0 || s.epoch == math.MaxInt32 {
		s.epoch = 1
	}
	return s, nil
}

// desert ends the wait of a session's fetch, because nobody is there to get the answer.
func (l *Leader) desert(s *session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !s.isDeserted {
		s.isDeserted = true
		close(s.deserted)
	}
}

// end ends a session whose mu is held.
func (l *Leader) end(s *session) {
	if s.ended {
		return
	}
	s.ended = true
	for _, q := range s.parts {
		if q.p != nil {
			q.p.leave(s.m)
		}
	}
	s.parts, s.named = nil, nil
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.sessions, s.key)
	rest := slices.DeleteFunc(l.byConn[s.conn], func(x *session) bool { return x == s })
	if l.byConn[s.conn] = rest; len(rest) == 0 {
		delete(l.byConn, s.conn)
	}
}

// Disconnected ends the sessions of a connection.
func (l *Leader) Disconnected(conn Conn) {
	l.mu.Lock()
	sessions := slices.Clone(l.byConn[conn])
	l.mu.Unlock()
	for _, s := range sessions {
		l.desert(s)
		s.mu.Lock()
		l.end(s)
		s.mu.Unlock()
	}
}

// Counts returns how many sessions and partitions there are.
func (l *Leader) Counts() metrics.ShareCounts {
	l.mu.Lock()
	defer l.mu.Unlock()
	return metrics.ShareCounts{Sessions: len(l.sessions), Partitions: len(l.partitions)}
}

// Acquired returns how many records members hold now, for each partition that a group reads here.
func (l *Leader) Acquired() []metrics.AcquiredRecords {
	l.mu.Lock()
	partitions := slices.Collect(maps.Values(l.partitions))
	l.mu.Unlock()
	all := make([]metrics.AcquiredRecords, 0, len(partitions))
	for _, p := range partitions {
		if n, discarded, ok := p.recordCounts(); ok {
			all = append(all, metrics.AcquiredRecords{
				Group: p.key.group, Topic: p.source.Topic(), Partition: p.key.number, Records: n, Archived: discarded,
			})
		}
	}
	return all
}

// add adds a partition to what the member reads, and reports whether it is new there.
func (s *session) add(topic wire.UUID, number int32) (added bool) {
	at := place{topic, number}
	if q := s.named[at]; q != nil {
		added, q.unwanted = q.unwanted, false
		return added
	}
	q := &part{place: at}
	s.parts, s.named[at] = append(s.parts, q), q
	return true
}

// drop removes a partition. The member may still hold records of it, and say what became of them.
func (s *session) drop(topic wire.UUID, number int32) {
	if q := s.named[place{topic, number}]; q != nil {
		q.unwanted = true
	}
}

// takeTurns puts the partitions in order for the next fetch: those without records for the member first,
// and of the others the one that gave it least.
func (s *session) takeTurns() {
	var served []*part
	rest := s.parts[:0]
	for _, q := range s.parts {
		if q.got == 0 {
			rest = append(rest, q)
		} else {
			served = append(served, q)
		}
	}
	slices.SortStableFunc(served, func(a, b *part) int { return cmp.Compare(a.got, b.got) })
	s.parts = append(rest, served...)
	for _, q := range served {
		q.got = 0
	}
}

// tidy leaves the partitions that the member neither wants nor holds.
func (s *session) tidy() {
	s.parts = slices.DeleteFunc(s.parts, func(q *part) bool {
		q.tried = false
		if !q.unwanted || q.p != nil && q.p.holds(s.m) {
			return false
		}
		if q.p != nil {
			q.p.leave(s.m)
		}
		delete(s.named, q.place)
		return true
	})
}

// holds reports whether the member has records of the partition.
func (p *partition) holds(m *member) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.r != nil && slices.ContainsFunc(p.r.stretches, func(s stretch) bool { return s.state == acquired && s.by == m })
}
