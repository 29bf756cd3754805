package replica

import (
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/logdir"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/metrics"
	"github.com/brolga-io/brolga/internal/wire"
)

// Logs is the log directory layer of this broker; *logdir.Dirs implements it. Only Apply calls
// Create and Delete, one at a time.
type Logs interface {
	// Create returns the log of a replica and creates it if needed. home says where the metadata
	// places it.
	Create(tp commitlog.TopicPartition, topicID [16]byte, home logdir.Home, cfg *commitlog.Config) (*commitlog.Log, error)
	// Delete removes a replica from this broker, because committed metadata says so. Its files are
	// deleted later.
	Delete(tp commitlog.TopicPartition, topicID [16]byte) error
	// HighWatermark returns the value of the last checkpoint before the start.
	HighWatermark(tp commitlog.TopicPartition) (int64, bool)
	// Salvage opens what is left of a log that Create found damaged.
	Salvage(tp commitlog.TopicPartition) (*commitlog.Log, commitlog.Recovery, error)
	// Report reports an error that a log returned. It is called without a lock.
	Report(l *commitlog.Log, err error)
	// SaveStarts makes the logs' start offsets durable. The error is ErrStorage.
	SaveStarts(logs []*commitlog.Log) error
}

// Options configures a Set. All fields are required except those with a default.
type Options struct {
	BrokerID int32
	Logs     Logs
	// Settings returns the effective settings of a topic in an image.
	Settings func(img *metadata.Image, topic string) config.TopicSettings
	// RandomInt32 generates ids of fetch sessions.
	RandomInt32 func() int32
	// MaxSessions is max.incremental.fetch.session.cache.slots.
	MaxSessions int
	FetchLimits FetchLimits
	// Connect returns a connection to a leader broker, which is dialled on first use. nil for a
	// broker that never follows.
	Connect func(brokerID int32) Leader
	// Rebuilder is required with Connect.
	Rebuilder Rebuilder
	// AlterPartition sends a request to the active controller and blocks; after an error the
	// outcome is unknown. nil for a broker that never changes an ISR.
	AlterPartition func(*wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error)
	// BrokerEpoch returns the epoch of this process's registration; nil for -1.
	BrokerEpoch func() int64
	// Alive returns false if this broker has not heard from the controller for a session: it may
	// have been replaced, and serves no clients. nil for always true.
	Alive       func() bool
	Replication ReplicationConfig
	// Flusher is set for log.durability=fsync, nil for os; see SetFlusher.
	Flusher Flusher
	// Stepper, if not nil, replaces the goroutines of a Set, for simulations.
	Stepper Stepper
	// ThrottledRates returns leader. and follower.replication.throttled.rate, in bytes per second;
	// nil for no limit.
	ThrottledRates func() (leader, follower int64)
	// Admit reports whether the disk of a log's directory has space for bytes of client data; nil for always.
	Admit func(dir string, bytes int) bool
	// ReplicaMetrics may be nil.
	ReplicaMetrics *metrics.Replica
	// Metrics of the topics' traffic; may be nil.
	Metrics *metrics.Topics
	Log     *slog.Logger
}

// Defaults of FetchLimits.
const (
	DefaultFetchMaxBytes = 55 << 20
	DefaultFetchMaxWait  = 5 * time.Minute
)

// Set holds all partitions on this broker.
type Set struct {
	o        Options
	log      *slog.Logger
	sessions *Sessions
	// waitingFetches counts consumer fetches that wait for data.
	waitingFetches atomic.Int64
	fetches        sync.Pool // of *Fetch

	began             time.Time // start of monotonicMs
	stop              chan struct{}
	running           sync.WaitGroup
	isr               *isrManager
	image             atomic.Pointer[metadata.Image] // the last image of Apply
	shortWaitsUntilMs atomic.Int64                   // until when followers' fetches wait less

	leaderThrottle, followerThrottle throttle

	durable atomic.Pointer[Flusher] // nil for log.durability=os

	applyMu  sync.Mutex // held by Apply
	configs  configCache
	fetchers fetchers
	closed   bool
	first    bool // the first image is being applied

	mu     sync.RWMutex
	byName map[string]*Topic
	byID   map[wire.UUID]*Topic
}

// NewSet returns a set without partitions.
func NewSet(o Options) *Set {
	if o.FetchLimits.MaxBytes == 0 {
		o.FetchLimits.MaxBytes = DefaultFetchMaxBytes
	}
	if o.FetchLimits.MaxWait == 0 {
		o.FetchLimits.MaxWait = DefaultFetchMaxWait
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Metrics == nil {
		o.Metrics = new(metrics.Topics)
	}
	if o.ReplicaMetrics == nil {
		o.ReplicaMetrics = new(metrics.Replica)
	}
	if o.BrokerEpoch == nil {
		o.BrokerEpoch = func() int64 { return -1 }
	}
	o.Replication = o.Replication.withDefaults()
	s := &Set{
		o: o, log: o.Log,
		sessions: newSessions(o.MaxSessions, o.RandomInt32),
		began:    time.Now(),
		stop:     make(chan struct{}),
		byName:   make(map[string]*Topic),
		byID:     make(map[wire.UUID]*Topic),
	}
	leaderRate, followerRate := unlimited, unlimited
	if rates := o.ThrottledRates; rates != nil {
		leaderRate = func() int64 { leader, _ := rates(); return leader }
		followerRate = func() int64 { _, follower := rates(); return follower }
	}
	s.leaderThrottle = newThrottle(leaderRate, o.Replication.ThrottleWindow)
	s.followerThrottle = newThrottle(followerRate, o.Replication.ThrottleWindow)
	s.SetFlusher(o.Flusher)
	s.isr = &isrManager{s: s, wake: make(chan struct{}, 1)}
	s.fetchers = fetchers{s: s, byKey: make(map[fetcherKey]*fetcher), of: make(map[*Partition]*fetcher)}
	return s
}

// Close stops replication from and to other brokers and waits for it. Clients are still
// served, but new metadata is ignored.
func (s *Set) Close() {
	s.applyMu.Lock()
	if !s.closed {
		s.closed = true
		close(s.stop)
		s.fetchers.closeAll()
	}
	s.applyMu.Unlock()
	s.running.Wait()
}

func unlimited() int64 { return math.MaxInt64 }

// monotonicMs is a clock for comparing times within this process.
func (s *Set) monotonicMs() int64 { return time.Since(s.began).Milliseconds() }

// alive reports whether this broker may serve clients.
func (s *Set) alive() bool { return s.o.Alive == nil || s.o.Alive() }

// lagMs returns replica.lag.time.max.ms.
func (s *Set) lagMs() int64 { return s.o.Replication.LagTimeMax.Milliseconds() }

// silentMs is how long a leader waits for an ISR member that has not fetched from it yet. It
// may be the previous leader, which does not know about this one and serves clients until its
// session ends. Until then the high watermark must not pass what it knows (KIP-207).
func (s *Set) silentMs() int64 {
	return max(s.lagMs(), s.o.Replication.SessionTimeout.Milliseconds())
}

// brokerEpochOf returns the epoch of a broker's newest process, -1 if unknown.
func (s *Set) brokerEpochOf(id int32) int64 {
	if img := s.image.Load(); img != nil {
		if b := img.Broker(id); b != nil {
			return b.Epoch
		}
	}
	return -1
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
	for _, t := range topics {
		for _, p := range *t.parts.Load() {
			if p != nil {
				fn(p)
			}
		}
	}
}
