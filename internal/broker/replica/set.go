package replica

import (
	"context"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Logs is the log directory layer of this broker; *logdir.Dirs implements it. The calls of Create and DeleteAll are made under
// Set.applyMu, and so one at a time.
type Logs interface {
	// Create returns the log of a replica, creating it if necessary. home is the replica's directory assignment in the
	// metadata.
	Create(tp commitlog.TopicPartition, topicID [16]byte, home logdir.DirAssignment, cfg *commitlog.Config) (*commitlog.Log, error)
	// DeleteAll removes replicas that the committed metadata no longer assigns to this broker. Their files are deleted
	// asynchronously.
	DeleteAll(deletions []logdir.Deletion) error
	// HighWatermark returns the high watermark that was checkpointed before the broker started.
	HighWatermark(tp commitlog.TopicPartition) (int64, bool)
	// Salvage opens the intact prefix of a log that Create reported as corrupt.
	Salvage(tp commitlog.TopicPartition) (*commitlog.Log, commitlog.Recovery, error)
	// Report handles an error returned by a log. The caller may hold Set.applyMu.
	Report(l *commitlog.Log, err error)
	// SaveStartOffsets persists the start offsets of the logs. It returns ErrStorage on failure.
	SaveStartOffsets(logs []*commitlog.Log) error
}

// Options configures a Set. All fields are required except those with a default.
type Options struct {
	BrokerID int32
	Logs     Logs
	// Settings returns the effective settings of a topic in an image.
	Settings func(img *metadata.Image, topic string) config.TopicSettings
	// RandomInt32 generates fetch session IDs.
	RandomInt32 func() int32
	// MaxSessions is max.incremental.fetch.session.cache.slots.
	MaxSessions int
	FetchLimits FetchLimits
	// Connect returns a connection to a leader broker, which is dialed on first use. It may be nil if the broker never
	// follows.
	Connect func(brokerID int32) Leader
	// Rebuilder is required with Connect.
	Rebuilder Rebuilder
	// AlterPartition sends a request to the active controller and waits for the response. After an error, the outcome
	// is unknown. It may be nil if the broker never changes an ISR.
	AlterPartition func(*wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error)
	// BrokerEpoch returns the epoch of this broker's registration. If it is nil, the epoch is -1.
	BrokerEpoch func() int64
	// Alive returns false if this broker is fenced, or has had no contact with the controller for a session timeout and
	// may therefore have been fenced. If Alive is nil, the broker is always alive.
	Alive func() bool
	// Fenced reports whether a broker that is not alive knows that it is fenced, and so serves no clients. It may be nil.
	Fenced      func() bool
	Replication ReplicationConfig
	// Syncer is set for log.durability=fsync and nil for log.durability=os. See SetSyncer.
	Syncer Syncer
	// Stepper, if not nil, replaces the goroutines of a Set, for simulations.
	Stepper Stepper
	// ThrottledRates returns leader.replication.throttled.rate and follower.replication.throttled.rate, in bytes per
	// second. If it is nil, there is no limit.
	ThrottledRates func() (leader, follower int64)
	// Admit reports whether the disk that holds a log directory has space for bytes of client data. If it is nil, all
	// writes are admitted.
	Admit func(dir string, bytes int) bool
	// FreeBytes returns how many bytes of client data the disk that holds a log directory has space for. If it is nil, rebuilds
	// assume that there is enough.
	FreeBytes func(dir string) int64
	// Storage holds the remote logs. If it is nil, reads of remote records fail with ErrRemoteStorage.
	Storage *remotelog.Storage
	// AdvanceRemoteStart commits a new log start offset to the manifest pointer of a partition that this broker leads. It
	// blocks, and is called without locks held. It may be nil if Storage is.
	AdvanceRemoteStart func(p *Partition, offset int64) error
	// BeforeApply, if set, receives each image before any replica does, so that Storage can locate the objects. It must not block.
	BeforeApply func(*metadata.Image)
	// Started, if set, is called without locks held when a restored replica has started its log at the remote end.
	Started func(*Partition)
	// RemoteConfig returns the current settings for tiered partitions. If it is nil, fetches do not extend their wait.
	RemoteConfig func() RemoteConfig
	// Sched starts work that blocks on the store.
	Sched sched.Scheduler
	// ReplicaMetrics may be nil.
	ReplicaMetrics *metrics.Replica
	// Metrics receives per-topic traffic metrics. It may be nil.
	Metrics *metrics.Topics
	Log     *slog.Logger
}

// Default values for FetchLimits.
const (
	DefaultFetchMaxBytes = 55 << 20
	DefaultFetchMaxWait  = 5 * time.Minute
)

// Set holds all partitions on this broker.
type Set struct {
	opts     Options
	log      *slog.Logger
	sessions *Sessions
	// waitingFetches counts consumer fetches that wait for data.
	waitingFetches atomic.Int64
	fetches        sync.Pool // pool of *Fetch

	began             time.Time // origin of monotonicMs
	stop              chan struct{}
	ctx               context.Context // for calls to the store; cancelled by Close
	cancel            context.CancelFunc
	remoteLogDueMs    atomic.Int64 // see remoteFailure
	stateDownloads    jobQueue
	truncations       jobQueue // separate, so that they never wait for the object store
	running           sync.WaitGroup
	isr               *isrManager
	image             atomic.Pointer[metadata.Image] // the latest image passed to Apply
	shortWaitsUntilMs atomic.Int64                   // end of the current shortWaitPeriod

	leaderThrottle, followerThrottle throttle
	followers                        followerHistory

	durable     atomic.Pointer[Syncer] // nil for log.durability=os
	handingOver atomic.Bool            // see BeginHandover

	stops    mirrorStops
	rebuilds rebuildSlots

	pauseMu sync.Mutex // held by Checkpoint.Pause

	// applyMu guards the fields of this group and serializes all role changes, including those that complete a rebuild or a
	// recovery. It is held across disk I/O, so produce and fetch requests never acquire it.
	applyMu    sync.Mutex
	configs    configCache
	fetchers   fetchers
	closed     bool
	firstImage bool // the first image is being applied
	// recovering holds the partitions whose recovery starts when applyMu is released.
	recovering []*Partition
	// deletions holds the removed replicas whose logs deleteLogs has yet to delete. It is guarded by applyMu.
	deletions []logdir.Deletion

	// mu guards the two maps. It is separate from applyMu, so that lookups continue while Apply opens logs.
	mu     sync.RWMutex
	byName map[string]*Topic
	byID   map[wire.UUID]*Topic
}

// NewSet returns a set without partitions.
func NewSet(opts Options) *Set {
	orDefault(&opts.FetchLimits.MaxBytes, DefaultFetchMaxBytes)
	orDefault(&opts.FetchLimits.MaxWait, DefaultFetchMaxWait)
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Metrics == nil {
		opts.Metrics = new(metrics.Topics)
	}
	if opts.ReplicaMetrics == nil {
		opts.ReplicaMetrics = new(metrics.Replica)
	}
	if opts.BrokerEpoch == nil {
		opts.BrokerEpoch = func() int64 { return unknownBrokerEpoch }
	}
	opts.Replication = opts.Replication.withDefaults()

	s := &Set{
		opts:     opts,
		log:      opts.Log,
		sessions: newSessions(opts.MaxSessions, opts.RandomInt32),
		began:    time.Now(),
		stop:     make(chan struct{}),
		byName:   make(map[string]*Topic),
		byID:     make(map[wire.UUID]*Topic),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())

	leaderRate, followerRate := unlimited, unlimited
	if rates := opts.ThrottledRates; rates != nil {
		leaderRate = func() int64 { leader, _ := rates(); return leader }
		followerRate = func() int64 { _, follower := rates(); return follower }
	}
	s.leaderThrottle = newThrottle(leaderRate, opts.Replication.ThrottleWindow)
	s.followerThrottle = newThrottle(followerRate, opts.Replication.ThrottleWindow)

	s.SetSyncer(opts.Syncer)
	s.isr = &isrManager{set: s, wake: make(chan struct{}, 1)}
	s.fetchers = fetchers{set: s, byKey: make(map[fetcherKey]*fetcher), byPartition: make(map[*Partition]*fetcher)}
	return s
}

// Close stops the fetchers and the ISR manager and waits for them to exit. Clients are still served, but metadata
// updates are ignored.
func (s *Set) Close() {
	s.applyMu.Lock()
	if !s.closed {
		s.closed = true
		close(s.stop)
		s.cancel()
		s.fetchers.closeAll()
	}
	s.applyMu.Unlock()
	// A fetcher may be waiting for applyMu in finishRebuild, so the lock is released first.
	s.running.Wait()
}

func unlimited() int64 { return math.MaxInt64 }

// monotonicMs returns the milliseconds since the set was created, on a monotonic clock.
func (s *Set) monotonicMs() int64 { return time.Since(s.began).Milliseconds() }

// sessionMs returns broker.session.timeout.ms.
func (s *Set) sessionMs() int64 { return s.opts.Replication.SessionTimeout.Milliseconds() }

// lagMs returns replica.lag.time.max.ms.
func (s *Set) lagMs() int64 { return s.opts.Replication.LagTimeMax.Milliseconds() }

// firstFetchTimeoutMs is how long a leader waits for an ISR member that has not fetched from it yet. That member may be the
// previous leader, which is unaware of the election and serves clients until its session expires. Until then, the high
// watermark must not advance beyond that member's log (KIP-207).
func (s *Set) firstFetchTimeoutMs() int64 {
	return max(s.lagMs(), s.sessionMs())
}

// brokerEpochOf returns the epoch of a broker's latest registration, or -1 if it is unknown.
func (s *Set) brokerEpochOf(id int32) int64 {
	if img := s.image.Load(); img != nil {
		if b := img.Broker(id); b != nil {
			return b.Epoch
		}
	}
	return unknownBrokerEpoch
}

// Sessions returns the cache of fetch sessions.
func (s *Set) Sessions() *Sessions { return s.sessions }

// HighWatermarkOf returns the high watermark of a replica for the checkpoint, or false if it
// is unknown. It does not load logs.
func (s *Set) HighWatermarkOf(tp commitlog.TopicPartition) (int64, bool) {
	p := s.partitionOf(tp)
	if p == nil {
		return 0, false
	}
	hw := p.watermark.Load()
	return hw, hw != unknownOffset
}

// All calls fn for every partition on this broker, in any order.
func (s *Set) All(fn func(*Partition)) {
	s.mu.RLock()
	topics := make([]*Topic, 0, len(s.byID))
	for _, t := range s.byID {
		topics = append(topics, t)
	}
	s.mu.RUnlock()

	// fn runs without mu, because it may look up topics or wait for a disk.
	for _, t := range topics {
		for _, p := range *t.parts.Load() {
			if p != nil {
				fn(p)
			}
		}
	}
}
