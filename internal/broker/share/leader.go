package share

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Source is a topic partition that share groups read from. *replica.Partition implements it.
type Source interface {
	Topic() string
	// Gone reports whether the partition has been removed from this broker.
	Gone() bool
	// Readable returns the leader epoch and the offsets [start, end) that clients may read. It returns an error if this
	// broker is not the leader. An error together with a valid epoch means that the leadership is uncertain.
	Readable(committedOnly bool) (epoch int32, start, end int64, err error)
	// OffsetAt returns the first offset at or after timestamp, which may be one of the special ListOffsets values.
	OffsetAt(timestamp int64, committedOnly bool) (int64, error)
	Log() *commitlog.Log
	// DeletedTo returns the offset below which records are known to have been deleted on request, and not by retention.
	DeletedTo() int64
	// Remote describes the records in remote storage. ok is false if the partition has never had any.
	Remote() (log metadata.RemoteLog, ok bool)
	// IsCopy reports whether a mirror copies the partition from another cluster.
	IsCopy() bool
	// Read returns whole batches from offset up to the exclusive offset end: at least one, and otherwise
	// at most maxBytes. With committedOnly it also returns their aborted transactions. For records in remote storage,
	// it may return errDownloading or errRemoteStorage. A batch that is known to be corrupt yields wire.CorruptMessage.
	Read(offset int64, maxBytes int, end int64, committedOnly bool) (Records, []commitlog.AbortedTxn, error)
	// Sent records the number of bytes sent to a member.
	Sent(bytes int)
	// CheckFailedRead handles records whose file could not be read.
	CheckFailedRead(*Records)
	// Watch calls moved whenever new records may be readable or the leader epoch changes.
	Watch(moved func()) (stop func())
}

// Errors of Source.Read after which the read is repeated.
const (
	errDownloading   = wire.OffsetNotAvailable // the source's watchers are notified when the download ends
	errRemoteStorage = wire.KafkaStorageError
)

// StateStore is the client for the share coordinators. *Persister implements it. Its methods block for at most a few
// seconds and return a row for each requested partition. COORDINATOR_NOT_AVAILABLE means that the outcome is unknown.
type StateStore interface {
	Read(*wire.ReadShareGroupStateRequest) *wire.ReadShareGroupStateResponse
	Write(*wire.WriteShareGroupStateRequest) *wire.WriteShareGroupStateResponse
	ReadSummary(*wire.ReadShareGroupStateSummaryRequest) *wire.ReadShareGroupStateSummaryResponse
}

// GroupConfig holds the dynamic settings of one share group.
type GroupConfig struct {
	// LockMs is the acquisition lock duration (share.record.lock.duration.ms).
	LockMs int64
	// Deliveries is the maximum number of deliveries per record (share.delivery.count.limit).
	Deliveries int16
	// Locks is how many records of a partition may be in flight (share.partition.max.record.locks).
	Locks int64
	// Renew allows members to renew acquisition locks (share.renew.acknowledge.enable).
	Renew bool
	// CommittedOnly excludes records of open and aborted transactions (share.isolation.level).
	CommittedOnly bool
	// Begin returns the ListOffsets timestamp at which a new group starts (share.auto.offset.reset).
	Begin func(nowMs int64) int64
	// DeadLetters is set if failed records go to a dead-letter topic (errors.deadletterqueue.topic.name, share.failed.records).
	DeadLetters bool
	// BackoffMs is the wait after a record's first release, or 0 for none (share.retry.backoff.ms). It doubles with each delivery, up to
	// MaxBackoffMs (share.retry.backoff.max.ms).
	BackoffMs, MaxBackoffMs int64
	// DelayMs is the time after its timestamp before which a record is not delivered (share.delivery.delay.ms).
	DelayMs int64
	// Ordered delivers a record only after the earlier ones with its key are complete (share.delivery.order=key).
	Ordered bool
	// RetryMs is how long, with Ordered, a failing key's records are retried beyond Deliveries (share.retry.duration.ms).
	RetryMs int64

	maxBlocked int // replaces the constant in tests
}

// blockedLimit returns the number of blocked records that a partition passes.
func (c *GroupConfig) blockedLimit() int { return cmp.Or(c.maxBlocked, maxBlocked) }

func (c *GroupConfig) policy() policy {
	return policy{
		deliveries: c.Deliveries, deadLetters: c.DeadLetters, backoffMs: c.BackoffMs, maxBackoffMs: c.MaxBackoffMs, retryMs: c.RetryMs,
	}
}

// LeaderOptions configures a Leader.
type LeaderOptions struct {
	Runtime *shard.Runtime // provides the clock and goroutines
	// Find returns a local partition, or the error to report to the client. Fetch and Acknowledge authorize only the partitions that
	// it finds, so their caller must hide its errors from unauthorized clients.
	Find   func(topic wire.UUID, partition int32) (Source, error)
	States StateStore
	Group  func(id string) GroupConfig
	// MaxSessions limits the sessions (group.share.max.share.sessions).
	MaxSessions int
	// MaxBytes limits the size of the records in one response (fetch.max.bytes).
	MaxBytes int
	// WithDecoder calls work when it is the owner's turn to use a codec. ordinary selects the queue for batches of up to
	// batch.OrdinaryOutput. If WithDecoder is nil, nothing waits.
	WithDecoder func(owner memory.Owner, ordinary bool, work func())
	// DeadLetters writes to dead-letter topics.
	DeadLetters DeadLetterWriter
	Metrics     *metrics.Share // Metrics and Log may be nil
	Log         *slog.Logger
}

// Leader delivers records from the partitions that this broker leads to share group members, and tracks their
// acquisition locks.
type Leader struct {
	opts LeaderOptions
	// running tracks the background goroutines that read and write state.
	running sync.WaitGroup
	// changes numbers the changes of all partitions, so that a fetch can tell which of them came after it.
	changes atomic.Uint64
	// copiedBytes is the size of the copies in all key indexes and record caches, plus what readers have reserved; see maxNodeCopiedBytes.
	copiedBytes atomic.Int64
	// copyMemory limits the bytes of records that are being copied to dead-letter topics. One topic can hold only half of it, so that one
	// that is unavailable does not stop the others.
	copyMemory *fair.Semaphore[string]
	buffers    sync.Pool // of *[]byte; see buffer

	mu         sync.Mutex
	partitions map[partitionKey]*partition
	sessions   map[sessionKey]*session
	byConn     map[Conn][]*session
	failures   map[partitionKey]failures
	closed     bool
	// verification is the timer of verifyAll.
	verification sched.Timer
}

// partitionKey identifies a share partition.
type partitionKey struct {
	group  string
	topic  wire.UUID
	number int32
}

// NewLeader returns a Leader without sessions.
func NewLeader(opts LeaderOptions) *Leader {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Metrics == nil {
		opts.Metrics = new(metrics.Share)
	}
	if opts.WithDecoder == nil {
		opts.WithDecoder = func(_ memory.Owner, _ bool, work func()) { work() }
	}

	l := &Leader{
		opts: opts, partitions: map[partitionKey]*partition{}, sessions: map[sessionKey]*session{}, byConn: map[Conn][]*session{},
		failures: map[partitionKey]failures{}, copyMemory: fair.NewSemaphore[string](4*copyReservation, 2*copyReservation),
	}
	l.scheduleVerification()
	return l
}

// nowMs returns the monotonic time used for lock deadlines.
func (l *Leader) nowMs() int64 { return l.opts.Runtime.MonotonicMs() }

// buffer returns a buffer of n bytes, which the caller puts back into l.buffers. A much larger one is dropped, because users are charged
// only for what they need.
func (l *Leader) buffer(n int) *[]byte {
	b, ok := l.buffers.Get().(*[]byte)
	if !ok || cap(*b) < n || cap(*b) > 2*n {
		return new(make([]byte, n))
	}
	*b = (*b)[:n]
	return b
}

// Close closes all share partitions and waits for background work to stop. Close the StateStore's connections first.
func (l *Leader) Close() {
	l.mu.Lock()
	l.closed = true
	l.verification.Stop()
	all := make([]*partition, 0, len(l.partitions))
	for _, p := range l.partitions {
		all = append(all, p)
	}
	l.mu.Unlock()

	// The partitions are closed without l.mu, which must be acquired after their own mutex.
	for _, p := range all {
		p.close(wire.NotLeaderOrFollower)
	}
	l.running.Wait()
}

// spawn runs f on a new goroutine. It returns false if the Leader is closed.
func (l *Leader) spawn(f func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}

	l.running.Add(1)
	l.opts.Runtime.Go(func() {
		defer l.running.Done()
		f()
	})
	return true
}

// partition returns a share partition and registers one more session with it. If it does not exist yet, it is created
// and starts loading.
func (l *Leader) partition(key partitionKey, source Source) (p *partition, isNew bool, err error) {
	epoch, _, _, err := source.Readable(false)
	if err != nil {
		return nil, false, err
	}

	// The loop repeats if a concurrent call has created the partition first.
	for {
		p := l.existing(key)
		if p != nil && p.addSession(epoch) {
			return p, false, nil
		}
		if p != nil {
			p.close(wire.NotLeaderOrFollower) // it is closed already, or belongs to another leader epoch
		}

		fresh := &partition{leader: l, key: key, source: source, epoch: epoch, sessions: 1, ended: make(chan struct{})}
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

// existing returns the share partition, or nil if it is not open.
func (l *Leader) existing(key partitionKey) *partition {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.partitions[key]
}

func (l *Leader) openPartitions() []*partition {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Values(l.partitions))
}

// forget removes a closed partition, unless another has already replaced it.
func (l *Leader) forget(p *partition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.partitions[p.key] == p {
		delete(l.partitions, p.key)
	}
}
