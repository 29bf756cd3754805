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
	Denials          Denials
	Changes          atomic.Int64 // incremented on every update

	healthSamplers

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
func Open(ctx context.Context, id string, o Options, log *slog.Logger, now func() time.Time) (*Sampler, error) {
	if o.Reads == nil {
		o.Reads = budget.NewReads(budget.DefaultReadMemory)
	}
	pool, err := connpool.Open(o.Connection(), now)
	if err != nil {
		return nil, err
	}

	k := &Sampler{Options: o, Pool: pool, ID: id, Log: log.With("cluster", wording.Clip(o.Name, 100)), Now: now,
		Store: history.New(), TopicConfigs: newTopicConfigs(), sampleNow: make(chan struct{}, 1)}
	k.Store = k.Collecting().Store // the new store, unless there is a Collector

	k.Meta = newPoller(time.Second, unwatchedInterval, k.FetchMetadata)
	k.Ends = newPoller(time.Second, unwatchedInterval, k.fetchEnds)
	k.Groups = newPoller(time.Second, unwatchedInterval, k.fetchGroups)
	k.LogDirs = newPoller(5*time.Second, time.Minute, k.fetchLogDirs)
	k.metrics = newMetricsSource(pool.DialTLS)
	k.BrokerMetrics = newPoller(watchedSampleInterval, unwatchedInterval, k.fetchBrokerMetrics)
	k.BrokerMetrics.onUpdate = func(_, _ *BrokerMetrics) { k.Changes.Add(1) }
	k.Transactions = newPoller(time.Second, 0, k.fetchTransactions)
	k.TransactionalIDs = newPoller(2*time.Second, 0, k.fetchTransactionalIDs)
	k.Published = newPoller(10*time.Second, unwatchedInterval, k.fetchPublished)
	k.grants = newPoller(time.Second, 0, k.fetchGrants)

	if o.Collector == nil {
		k.Meta.slow = idleMetadataInterval
	}
	k.Meta.minInterval = k.scaledInterval(800*time.Microsecond, 8*time.Second)
	k.Ends.minInterval = k.scaledInterval(time.Millisecond, 10*time.Second)
	k.LogDirs.minInterval = k.scaledInterval(5*time.Millisecond, time.Minute)

	k.MaxTransactionMs.Store(defaultMaxTxnMs)

	k.Meta.onUpdate = k.onMetadata
	k.Ends.onUpdate = func(_, _ *Ends) { k.Changes.Add(1) }
	k.Groups.onUpdate = k.onGroups
	k.LogDirs.onUpdate = func(_, _ *LogDirs) { k.Changes.Add(1) }
	k.Transactions.onUpdate = func(_, _ *Transactions) { k.Changes.Add(1) }
	k.TransactionalIDs.onUpdate = func(_, _ *TransactionalIDs) { k.Changes.Add(1) }

	k.openHealth()
	k.ctx, k.stop = context.WithCancel(ctx)
	return k, nil
}

// scaledInterval returns a function that computes a polling interval proportional to the number of partitions, up to
// limit.
func (k *Sampler) scaledInterval(perPartition, limit time.Duration) func() time.Duration {
	return func() time.Duration { return min(time.Duration(k.partitionCount())*perPartition, limit) }
}

// MinInterval returns the shortest interval at which work for all partitions should be repeated. It is negligible for
// small clusters.
func (k *Sampler) MinInterval() time.Duration { return k.Meta.floor() }

func (k *Sampler) partitionCount() int {
	if m := k.Meta.Newest.Load(); m != nil {
		return m.Partitions
	}
	return 0
}

// unwatchedInterval is the polling interval while no page is open. The collector refreshes its pollers more often.
const unwatchedInterval = time.Minute

// Start starts the pollers and, unless the sampler has a Collector, history collection.
func (k *Sampler) Start() {
	if k.Collector == nil {
		k.startCollector()
	}

	k.running.Go(func() { k.awaitVersion(k.ctx) })
	k.running.Go(func() { k.runTopicConfigs(k.ctx) })
	for _, run := range []func(context.Context, func() time.Time, func() bool){
		k.Meta.run, k.Ends.run, k.Groups.run, k.LogDirs.run, k.BrokerMetrics.run, k.Transactions.run, k.TransactionalIDs.run,
		k.grants.run, k.Published.run,
	} {
		k.running.Go(func() { run(k.ctx, k.Now, k.watched) })
	}
	k.running.Go(func() { k.Producers.Run(k.ctx) })
	k.startHealth()
}

// Close stops polling and closes the connections.
func (k *Sampler) Close() {
	k.stop()
	k.Pool.Close() // interrupts requests to unresponsive brokers
	k.running.Wait()
	k.metrics.http.CloseIdleConnections()
}

// Touch switches the pollers to the fast rate for watchTime. Every request for the cluster calls it.
func (k *Sampler) Touch() {
	k.Collecting().touchCharts()
	was := k.watchedUntil.Swap(k.Now().Add(watchTime).UnixNano())
	if was < k.Now().UnixNano() { // nobody was watching, so the next polls may be far off
		k.Meta.PollNow()
		k.Ends.PollNow()
		k.Groups.PollNow()
		k.LogDirs.PollNow()
		k.BrokerMetrics.PollNow()
		k.wakeHealth()
	}
}

func (k *Sampler) watched() bool { return k.watchedUntil.Load() > k.Now().UnixNano() }

// AwaitRefresh makes the given pollers send a new request, and waits up to three seconds for the responses.
func (k *Sampler) AwaitRefresh(ctx context.Context, parts ...refresher) {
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
func (k *Sampler) Status() (ClusterStatus, string) {
	err := k.Meta.Problem()
	switch {
	case err != nil:
		f, _ := failure.Explain(err)
		return StatusOffline, f.Message
	case k.Meta.Newest.Load() == nil:
		return StatusConnecting, ""
	}
	return StatusOnline, ""
}

// Metadata returns the cluster's metadata. It is at most a second old, unless the cluster is large or slow to respond.
func (k *Sampler) Metadata(ctx context.Context) (*clusterinfo.Metadata, error) {
	if m := k.Meta.Fresh(ctx, k.Now, time.Second); m != nil {
		return m, nil
	}
	if err := k.Meta.Problem(); err != nil {
		return nil, err
	}
	return nil, context.DeadlineExceeded
}
