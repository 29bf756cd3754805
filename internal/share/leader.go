package share

import (
	"log/slog"
	"sync"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/metrics"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// Source is a partition whose records groups share; *replica.Partition is one.
type Source interface {
	Topic() string
	// Gone reports whether the partition has left this broker.
	Gone() bool
	// Readable returns the leader epoch and the offsets [start, end) that clients may read. Its error
	// is that of a partition which this broker does not lead. If it has an epoch nevertheless, nobody knows
	// whether the broker still leads.
	Readable(committedOnly bool) (epoch int32, start, end int64, err error)
	// OffsetAt returns the first offset with that timestamp or one of ListOffsets' special ones.
	OffsetAt(timestamp int64, committedOnly bool) (int64, error)
	Log() *commitlog.Log
	// Read returns whole batches from offset up to the exclusive offset end: at least one, and otherwise
	// at most maxBytes. With committedOnly it also returns their aborted transactions.
	Read(offset int64, maxBytes int, end int64, committedOnly bool) (Records, []commitlog.AbortedTxn, error)
	// Sent counts bytes that a member gets.
	Sent(bytes int)
	// Watch calls moved when there may be more to read, or when Readable's epoch changes.
	Watch(moved func()) (stop func())
}

// StateStore are the share coordinators; *Persister is one. Both methods block for a few seconds at
// most. The answer has a row for each partition that was asked; COORDINATOR_NOT_AVAILABLE means that
// the outcome is unknown.
type StateStore interface {
	Read(*wire.ReadShareGroupStateRequest) *wire.ReadShareGroupStateResponse
	Write(*wire.WriteShareGroupStateRequest) *wire.WriteShareGroupStateResponse
}

// GroupConfig are the settings of one share group. They may change at any time.
type GroupConfig struct {
	// LockMs is how long a member may work on a record (share.record.lock.duration.ms).
	LockMs int64
	// Deliveries is how often a record is delivered at most (share.delivery.count.limit).
	Deliveries int16
	// Locks is how many records of a partition may be in flight (share.partition.max.record.locks).
	Locks int64
	// Renew lets members hold records longer (share.renew.acknowledge.enable).
	Renew bool
	// CommittedOnly leaves out what belongs to open and aborted transactions
	// (share.isolation.level).
	CommittedOnly bool
	// Begin is the ListOffsets timestamp at which a new group begins (share.auto.offset.reset).
	Begin func(nowMs int64) int64
	// DeadLetters is the topic for records that were given up, "" for none
	// (errors.deadletterqueue.topic.name). With CopyDeadLetters they get there with key, value and
	// headers (errors.deadletterqueue.copy.record.enable).
	DeadLetters     string
	CopyDeadLetters bool
}

func (c *GroupConfig) policy() policy {
	return policy{deliveries: c.Deliveries, deadLetters: c.DeadLetters != ""}
}

// LeaderOptions configures a Leader.
type LeaderOptions struct {
	Runtime *shard.Runtime // its clock and goroutines
	// Find returns a partition of this broker, or the error for the client.
	Find   func(topic wire.UUID, partition int32) (Source, error)
	States StateStore
	Group  func(id string) GroupConfig
	// MaxSessions limits the sessions (group.share.max.share.sessions).
	MaxSessions int
	// MaxBytes limits the records of one response (fetch.max.bytes).
	MaxBytes int
	// DeadLetters writes to dead-letter topics.
	DeadLetters DeadLetterWriter
	Metrics     *metrics.Share // may be nil, as Log
	Log         *slog.Logger
}

// Leader delivers the records of the partitions that this broker leads to the members of share
// groups, and keeps who has which.
type Leader struct {
	o LeaderOptions
	// running are the goroutines that read and write states.
	running sync.WaitGroup

	mu         sync.Mutex
	partitions map[partitionKey]*partition
	sessions   map[sessionKey]*session
	byConn     map[Conn][]*session
	closed     bool
}

// partitionKey names a partition in a group.
type partitionKey struct {
	group  string
	topic  wire.UUID
	number int32
}

// NewLeader returns a Leader without sessions.
func NewLeader(o LeaderOptions) *Leader {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Metrics == nil {
		o.Metrics = new(metrics.Share)
	}
	return &Leader{o: o, partitions: map[partitionKey]*partition{}, sessions: map[sessionKey]*session{}, byConn: map[Conn][]*session{}}
}

// nowMs is the clock of locks, which no change of the wall clock moves.
func (l *Leader) nowMs() int64 { return l.o.Runtime.MonotonicMs() }

// Close ends all sessions and returns when nothing runs any more. Close the StateStore's connections
// first.
func (l *Leader) Close() {
	l.mu.Lock()
	l.closed = true
	all := make([]*partition, 0, len(l.partitions))
	for _, p := range l.partitions {
		all = append(all, p)
	}
	l.mu.Unlock()
	for _, p := range all {
		p.close(wire.NotLeaderOrFollower)
	}
	l.running.Wait()
}

// start runs f on a goroutine of its own; false after Close.
func (l *Leader) start(f func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	l.running.Add(1)
	l.o.Runtime.Go(func() {
		defer l.running.Done()
		f()
	})
	return true
}

// partition returns a partition of a group for one more session. If nobody has it yet, it is new and
// being loaded.
func (l *Leader) partition(key partitionKey, source Source) (p *partition, isNew bool, err error) {
	epoch, _, _, err := source.Readable(false)
	if err != nil {
		return nil, false, err
	}
	for {
		p := l.existing(key)
		if p != nil && p.enter(epoch) {
			return p, false, nil
		}
		if p != nil {
			p.close(wire.NotLeaderOrFollower)
		}
		fresh := &partition{l: l, key: key, source: source, epoch: epoch, sessions: 1, ended: make(chan struct{})}
		l.mu.Lock()
		closed, first := l.closed, l.partitions[key] == nil
		if first && !closed {
			l.partitions[key] = fresh
		}
		l.mu.Unlock()
		if closed {
			return nil, false, wire.NotLeaderOrFollower
		}
		if first {
			fresh.open()
			return fresh, true, nil
		}
	}
}

// existing returns a partition that has been loaded, nil if it has not.
func (l *Leader) existing(key partitionKey) *partition {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.partitions[key]
}

func (l *Leader) forget(p *partition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.partitions[p.key] == p {
		delete(l.partitions, p.key)
	}
}
