package share

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Special share session epochs (KIP-932).
const (
	firstEpoch int32 = 0  // opens a session
	finalEpoch int32 = -1 // closes a session
)

// sessionKey identifies a share session. A member has one session per broker.
type sessionKey struct{ group, member string }

// session is a member's share session on this broker. It ends when its connection closes, which releases the member's
// acquired records.
type session struct {
	key    sessionKey
	member *member

	// mu is held for the whole duration of a request, including any wait.
	mu    requestLock
	epoch int32
	ended bool
	// closing is set during the session's last request.
	closing     bool
	entries     []*sessionEntry // in the order in which the next fetch reads them
	byPartition map[metadata.PartitionID]*sessionEntry
	// deliveredMs is when the member last received records.
	deliveredMs int64

	conn    Conn
	charged int64 // bytes charged to the connection
	// abandoned is closed when the connection closes or the member opens a new session. It aborts a waiting fetch.
	abandoned   chan struct{}
	isAbandoned bool // guarded by Leader.mu
}

// requestLock is a mutex that may be held for a long time. Unlike sync.Mutex, it can be waited for under a
// sched.Stepper.
type requestLock struct {
	rt   *shard.Runtime
	free chan struct{} // holds a value while unlocked
}

func newRequestLock(rt *shard.Runtime) requestLock {
	l := requestLock{rt, make(chan struct{}, 1)}
	l.Unlock()
	return l
}

func (l requestLock) Lock() {
	sched.Await(l.rt.Scheduler, l.free)
	<-l.free
}

func (l requestLock) Unlock() { l.free <- struct{}{} }

// Conn is a member's connection. *server.Conn implements it.
type Conn interface {
	// WatchPeer calls gone, on any goroutine, if the peer closes the connection before stop is called.
	WatchPeer(gone func()) (stop func())
	// Stopping returns a channel that is closed when the broker shuts down.
	Stopping() <-chan struct{}
	// Memory returns the meter that the connection's sessions are charged to. It may be nil.
	Memory() *memory.Meter
}

// sessionEntry is a session's entry for one partition.
type sessionEntry struct {
	metadata.PartitionID
	// partition is nil until the share partition has been resolved.
	partition *partition
	// awaited is the share partition with which the current fetch is registered.
	awaited *partition
	// acquiredCount is the number of records acquired from the partition in this request.
	acquiredCount int64
	// opened is set if this request has started loading the partition, which it does at most once.
	opened bool
	// lastErr is the last error reported for the partition. A repeated error is only returned after the fetch's wait
	// time, because some clients would otherwise retry thousands of times per second.
	lastErr error
	// keysErr is why the current poll could not read keys. It is reported once the partition has nothing else to deliver.
	keysErr error
	// dropped is set for a partition that was removed from the session while the member still has acquired records.
	dropped bool
}

// openSession opens a session, replacing any earlier session of the member. It returns the session with mu held.
func (l *Leader) openSession(conn Conn, key sessionKey) (*session, error) {
	l.mu.Lock()
	old := l.sessions[key]
	l.mu.Unlock()
	if old != nil {
		l.abandon(old) // otherwise, a waiting fetch would keep old.mu until its MaxWaitMs
		old.mu.Lock()
		l.endSession(old)
		old.mu.Unlock()
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.closed:
		return nil, wire.NotLeaderOrFollower
	case l.sessions[key] != nil:
		return nil, wire.InvalidShareSessionEpoch // a concurrent request from the same member opened a session first
	case len(l.sessions) >= l.opts.MaxSessions:
		return nil, wire.ShareSessionLimitReached
	}

	sess := &session{
		mu: newRequestLock(l.opts.Runtime), key: key, member: &member{id: key.member}, conn: conn, epoch: 1,
		byPartition: map[metadata.PartitionID]*sessionEntry{}, abandoned: make(chan struct{}),
	}
	sess.mu.Lock() // this cannot block, because no one else has the session yet
	l.sessions[key] = sess
	l.byConn[conn] = append(l.byConn[conn], sess)
	return sess, nil
}

// resumeSession returns the session of a member, with mu held, if the epoch is the expected one.
func (l *Leader) resumeSession(key sessionKey, epoch int32) (*session, error) {
	l.mu.Lock()
	sess := l.sessions[key]
	l.mu.Unlock()
	if sess == nil {
		return nil, wire.ShareSessionNotFound
	}

	sess.mu.Lock()
	switch {
	case sess.ended:
		sess.mu.Unlock()
		return nil, wire.ShareSessionNotFound
	case epoch == finalEpoch:
		sess.closing = true
		return sess, nil
	case epoch != sess.epoch:
		sess.mu.Unlock()
		return nil, wire.InvalidShareSessionEpoch
	}

	// The epoch wraps around to 1, because 0 and -1 have special meanings.
	sess.epoch++
	if sess.epoch < 0 || sess.epoch == math.MaxInt32 {
		sess.epoch = 1
	}
	return sess, nil
}

// abandon aborts the session's waiting fetch after its client has disconnected or opened a new session.
func (l *Leader) abandon(s *session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !s.isAbandoned {
		s.isAbandoned = true
		close(s.abandoned)
	}
}

// endSession closes a session. The caller must hold sess.mu.
func (l *Leader) endSession(sess *session) {
	if sess.ended {
		return
	}

	sess.ended = true
	for _, entry := range sess.entries {
		if entry.partition != nil {
			entry.partition.leave(sess.member)
		}
	}
	sess.entries, sess.byPartition = nil, nil
	sess.conn.Memory().ReleaseSession(sess.charged)

	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.sessions, sess.key)
	rest := slices.DeleteFunc(l.byConn[sess.conn], func(x *session) bool { return x == sess })
	l.byConn[sess.conn] = rest
	if len(rest) == 0 {
		delete(l.byConn, sess.conn)
	}
}

// Disconnected ends the sessions of a connection.
func (l *Leader) Disconnected(conn Conn) {
	l.mu.Lock()
	sessions := slices.Clone(l.byConn[conn])
	l.mu.Unlock()
	for _, s := range sessions {
		l.abandon(s)
		s.mu.Lock()
		l.endSession(s)
		s.mu.Unlock()
	}
}

// Counts returns the number of sessions and share partitions.
func (l *Leader) Counts() metrics.ShareCounts {
	l.mu.Lock()
	defer l.mu.Unlock()
	return metrics.ShareCounts{Sessions: len(l.sessions), Partitions: len(l.partitions)}
}

// RecordCounts returns the counts of each share partition that is open on this broker, or has dead-lettered or dropped records here.
func (l *Leader) RecordCounts() []metrics.ShareRecords {
	l.mu.Lock()
	counts := make(map[partitionKey]metrics.ShareRecords, len(l.partitions))
	for key, f := range l.failures {
		counts[key] = metrics.ShareRecords{
			Group: key.group, Topic: f.topic, Partition: key.number, DeadLettered: f.deadLettered, Dropped: f.dropped,
		}
	}
	l.mu.Unlock()

	for _, p := range l.openPartitions() {
		if held, blocked, ok := p.recordCounts(); ok {
			c := counts[p.key]
			c.Group, c.Topic, c.Partition = p.key.group, p.source.Topic(), p.key.number
			c.Acquired, c.Blocked = held, blocked
			counts[p.key] = c
		}
	}
	return slices.Collect(maps.Values(counts))
}

// The memory of a session, and of each partition in it, including the partition's entry in a response.
const (
	sessionBytes     = 1 << 10
	sessionPartBytes = 512
)

// charge charges the session, with the partitions that a request adds, to its user. It returns false if they do not fit.
func (s *session) charge(req *wire.ShareFetchRequest) bool {
	partitions := len(s.entries)
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			if s.byPartition[metadata.PartitionID{TopicID: t.TopicId, Partition: p.PartitionIndex}] == nil {
				partitions++
			}
		}
	}

	// Only the peak counts, because Go maps do not shrink.
	growth := int64(sessionBytes+len(s.key.group)+len(s.key.member)+partitions*sessionPartBytes) - s.charged
	if growth <= 0 {
		return true
	}

	if !s.conn.Memory().RetainSession(growth) {
		s.conn.Memory().Account().CountRejection()
		return false
	}
	s.charged += growth
	return true
}

// add adds a partition to the session and reports whether it is new.
func (s *session) add(topic wire.UUID, number int32) (added bool) {
	key := metadata.PartitionID{TopicID: topic, Partition: number}
	if entry := s.byPartition[key]; entry != nil {
		added = entry.dropped
		entry.dropped = false
		return added
	}

	entry := &sessionEntry{PartitionID: key}
	s.entries = append(s.entries, entry)
	s.byPartition[key] = entry
	return true
}

// drop removes a partition from the session. The member may still acknowledge records that it has acquired from it.
func (s *session) drop(topic wire.UUID, number int32) {
	if entry := s.byPartition[metadata.PartitionID{TopicID: topic, Partition: number}]; entry != nil {
		entry.dropped = true
	}
}

// rotate orders the partitions for the next fetch to ensure fairness: those that returned no records come first,
// followed by the others in order of increasing record count.
func (s *session) rotate() {
	var served []*sessionEntry
	rest := s.entries[:0]
	for _, entry := range s.entries {
		if entry.acquiredCount == 0 {
			rest = append(rest, entry)
		} else {
			served = append(served, entry)
		}
	}

	slices.SortStableFunc(served, func(a, b *sessionEntry) int { return cmp.Compare(a.acquiredCount, b.acquiredCount) })
	s.entries = append(rest, served...)
	for _, entry := range served {
		entry.acquiredCount = 0
	}
}

// pruneDropped removes the dropped partitions from which the member has no acquired records. It is called before each fetch, and also
// lets that fetch load each partition again.
func (s *session) pruneDropped() {
	s.entries = slices.DeleteFunc(s.entries, func(entry *sessionEntry) bool {
		entry.opened = false
		if !entry.dropped || (entry.partition != nil && entry.partition.holds(s.member)) {
			return false
		}
		if entry.partition != nil {
			entry.partition.leave(s.member)
		}
		delete(s.byPartition, entry.PartitionID)
		return true
	})
}

// holds reports whether the member has acquired any records of the partition.
func (p *partition) holds(m *member) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.records != nil && slices.ContainsFunc(p.records.ranges, func(s offsetRange) bool { return s.state == acquired && s.owner == m })
}
