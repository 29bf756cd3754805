package sampler

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records/budget"
)

// Sampler holds the latest responses of a cluster's brokers, which it polls through the connections of a Pool.
type Sampler struct {
	Options
	*connpool.Pool
	ID  string
	Log *slog.Logger
	Now func() time.Time

	Meta             *Poller[clusterinfo.Metadata]
	Ends             *Poller[Ends]
	Groups           *Poller[Groups]
	LogDirs          *Poller[LogDirs]
	BrokerMetrics    *Poller[BrokerMetrics]
	Transactions     *Poller[Transactions]
	TransactionalIDs *Poller[TransactionalIDs]
	Published        *Poller[Published]
	TopicConfigs     *TopicConfigs
	Store            *history.Store // shared with the Collector; read it with Viewer
	Denials          failure.Denials
	Changes          atomic.Int64 // incremented on every update

	healthPollers

	NoDeletion        atomic.Bool  // delete.topic.enable is false
	ListsTransactions atomic.Bool  // the brokers support ListTransactions
	MaxTransactionMs  atomic.Int64 // transaction.max.timeout.ms

	version             atomic.Pointer[string] // inferred from ApiVersions
	metrics             *metricsSource
	timestampCache      timestampCache
	firstRecords        firstRecords
	isBrolga            atomic.Bool  // the brokers have the Admin API
	watchedUntil        atomic.Int64 // Unix time in nanoseconds
	startOffsetsChanged atomic.Bool

	grants             *Poller[grants]
	chartsWatchedUntil atomic.Int64    // Unix time in nanoseconds
	controller         controllerWatch // used only by the Meta poller
	completeGroups     *Groups         // latest complete list; used only by the Groups poller
	viewedGroups       viewedGroups
	sampleNow          chan struct{}

	ctx     context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
}

// watchTime is how long a cluster is polled at the fast rate after Touch.
const watchTime = 15 * time.Second

// Open creates a sampler and its clients. It sends no requests before Start.
func Open(ctx context.Context, id string, opts Options, log *slog.Logger, now func() time.Time) (*Sampler, error) {
	if opts.Reads == nil {
		opts.Reads = budget.NewReads(budget.DefaultReadMemory)
	}
	pool, err := connpool.Open(opts.Connection(), now)
	if err != nil {
		return nil, err
	}

	s := &Sampler{Options: opts, Pool: pool, ID: id, Log: log.With("cluster", wording.Clip(opts.Name, 100)), Now: now,
		Store: history.New(), TopicConfigs: newTopicConfigs(), sampleNow: make(chan struct{}, 1)}
	s.Store = s.Collecting().Store // the new store, unless there is a Collector

	s.Meta = newPoller(time.Second, unwatchedInterval, s.FetchMetadata)
	s.Ends = newPoller(time.Second, unwatchedInterval, s.fetchEnds)
	s.Groups = newPoller(time.Second, unwatchedInterval, s.fetchGroups)
	s.LogDirs = newPoller(5*time.Second, time.Minute, s.fetchLogDirs)
	s.metrics = newMetricsSource(pool.DialTLS)
	s.BrokerMetrics = newPoller(watchedSampleInterval, unwatchedInterval, s.fetchBrokerMetrics)
	s.Transactions = newPoller(time.Second, 0, s.fetchTransactions)
	s.TransactionalIDs = newPoller(2*time.Second, 0, s.fetchTransactionalIDs)
	s.Published = newPoller(10*time.Second, unwatchedInterval, s.fetchPublished)
	s.grants = newPoller(time.Second, 0, s.fetchGrants)

	if opts.Collector == nil {
		s.Meta.slow = idleMetadataInterval
	}
	s.Meta.minInterval = s.scaledInterval(800*time.Microsecond, 8*time.Second)
	s.Ends.minInterval = s.scaledInterval(time.Millisecond, 10*time.Second)
	s.LogDirs.minInterval = s.scaledInterval(5*time.Millisecond, time.Minute)

	s.MaxTransactionMs.Store(defaultMaxTxnMs)

	s.Meta.onUpdate = s.onMetadata
	s.Groups.onUpdate = s.onGroups
	countUpdates(s, s.Ends)
	countUpdates(s, s.LogDirs)
	countUpdates(s, s.BrokerMetrics)
	countUpdates(s, s.Transactions)
	countUpdates(s, s.TransactionalIDs)

	s.openHealth()
	s.ctx, s.stop = context.WithCancel(ctx)
	return s, nil
}

// countUpdates makes each result of a poller increment s.Changes.
func countUpdates[T any](s *Sampler, p *Poller[T]) {
	p.onUpdate = func(_, _ *T) { s.Changes.Add(1) }
}

// scaledInterval returns a function that computes a polling interval proportional to the number of partitions, up to
// limit.
func (s *Sampler) scaledInterval(perPartition, limit time.Duration) func() time.Duration {
	return func() time.Duration { return min(time.Duration(s.partitionCount())*perPartition, limit) }
}

// MinInterval returns the shortest interval at which work for all partitions should be repeated. It is negligible for
// small clusters.
func (s *Sampler) MinInterval() time.Duration { return s.Meta.floor() }

// ClusterID returns the Kafka cluster ID, or "" if the cluster has never responded.
func (s *Sampler) ClusterID() string {
	if m := s.Meta.Newest.Load(); m != nil {
		return m.ClusterID
	}
	return ""
}

func (s *Sampler) partitionCount() int {
	if m := s.Meta.Newest.Load(); m != nil {
		return m.Partitions
	}
	return 0
}

// unwatchedInterval is the polling interval while no page is open. The collector refreshes its pollers more often.
const unwatchedInterval = time.Minute

// Start starts the pollers and, unless the sampler has a Collector, history collection.
func (s *Sampler) Start() {
	if s.Collector == nil {
		s.startCollector()
	}

	s.running.Go(func() { s.awaitVersion(s.ctx) })
	s.startPollers(s.LogDirs.run, s.BrokerMetrics.run, s.TransactionalIDs.run, s.grants.run, s.Published.run)
	s.running.Go(func() { s.Producers.Run(s.ctx) })
	s.startHealth()
}

// startPollers runs each loop in a goroutine of its own.
func (s *Sampler) startPollers(loops ...func(context.Context, func() time.Time, func() bool)) {
	for _, run := range loops {
		s.running.Go(func() { run(s.ctx, s.Now, s.watched) })
	}
}

// Close stops polling and closes the connections.
func (s *Sampler) Close() {
	s.stop()
	s.Pool.Close() // interrupts requests to unresponsive brokers
	s.running.Wait()
	s.metrics.http.CloseIdleConnections()
}

// Touch switches the pollers to the fast rate for watchTime. Every request for the cluster calls it.
func (s *Sampler) Touch() {
	s.Collecting().touchCharts()
	was := s.watchedUntil.Swap(s.Now().Add(watchTime).UnixNano())
	if was < s.Now().UnixNano() { // nobody was watching, so the next polls may be far off
		s.Meta.PollNow()
		s.Ends.PollNow()
		s.Groups.PollNow()
		s.LogDirs.PollNow()
		s.BrokerMetrics.PollNow()
		s.Probes.PollNow()
		s.Blocked.PollNow()
		s.connectors.PollNow()
	}
}

func (s *Sampler) watched() bool { return s.watchedUntil.Load() > s.Now().UnixNano() }

// AwaitRefresh makes the given pollers send a new request, and waits up to three seconds for the responses.
func (s *Sampler) AwaitRefresh(ctx context.Context, parts ...refresher) {
	awaitRefresh(ctx, 3*time.Second, parts...)
}

func awaitRefresh(ctx context.Context, timeout time.Duration, parts ...refresher) {
	waitCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var all sync.WaitGroup
	for _, p := range parts {
		all.Go(func() { p.refresh(waitCtx) })
	}
	all.Wait()
}

type refresher interface{ refresh(context.Context) }

// Status returns the connection status of the cluster and, if it is offline, the reason.
func (s *Sampler) Status() (ClusterStatus, string) {
	err := s.Meta.Problem()
	switch {
	case err != nil:
		f, _ := failure.Explain(err)
		return StatusOffline, f.Message
	case s.Meta.Newest.Load() == nil:
		return StatusConnecting, ""
	}
	return StatusOnline, ""
}

// Metadata returns the cluster's metadata. It is at most a second old, unless the cluster is large or slow to respond.
func (s *Sampler) Metadata(ctx context.Context) (*clusterinfo.Metadata, error) {
	if m := s.Meta.Fresh(ctx, s.Now, time.Second); m != nil {
		return m, nil
	}
	if err := s.Meta.Problem(); err != nil {
		return nil, err
	}
	return nil, context.DeadlineExceeded
}
