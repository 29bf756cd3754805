package mirror

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Config holds the broker's mirror.* settings.
type Config struct {
	// MemoryBytes limits the fetch responses in memory.
	MemoryBytes int64
	// ResponseBytes is the limit of an allowance. It is 1 GiB if 0.
	ResponseBytes int64
	// DiscoveryInterval and OffsetsInterval are the times between two discoveries of topics, and between two snapshots. Quiet is how
	// long the source must be unchanged before a promotion.
	DiscoveryInterval, OffsetsInterval, Quiet time.Duration
}

// ConfigOf returns the settings in a broker's configuration.
func ConfigOf(c *config.Static) Config {
	settings := Config{
		MemoryBytes:       c.Long("mirror.fetch.memory.bytes"),
		DiscoveryInterval: millis(c.Long("mirror.discovery.interval.ms")),
		OffsetsInterval:   millis(c.Long("mirror.offsets.interval.ms")),
		Quiet:             millis(c.Long("mirror.promote.quiet.ms")),
	}

	// A negative argument only reads the process's memory limit, which is MaxInt64 if there is none.
	if target := debug.SetMemoryLimit(-1); target != math.MaxInt64 {
		settings.MemoryBytes = min(settings.MemoryBytes, target/4)
		settings.ResponseBytes = target / 8
	}
	return settings
}

func millis(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// Groups is the local group coordinator. *group.Coordinator implements it.
type Groups interface {
	PartitionFor(groupID string) int32
	StoreMirrored(group.MirroredOffsets) (skipped string, err error)
	MirroredGroups(mirror string) (group.OffsetCounts, error)
}

// Options configures a Manager. Metrics and Log may be nil.
type Options struct {
	BrokerID  int32
	ClusterID string
	Config    Config
	// Source reads the connection file of a mirror. See Files.
	Source     func(mirror string) (*Source, error)
	Controller controller.MirrorClient
	Replicas   *replica.Set
	Groups     Groups
	// TopicDefaults returns this broker's config.MirroredDefaults.
	TopicDefaults func(*metadata.Image) map[string]string
	// CreateCoordinatorTopic creates __consumer_offsets or __share_group_state.
	CreateCoordinatorTopic func(name string) error
	// CreateDeadLetterTopic creates a topic with the configs that the broker gives to automatic dead-letter topics.
	CreateDeadLetterTopic func(name string) error
	// StoreCompleted is share.Persister.StoreCompleted.
	StoreCompleted func(share.Progress) error
	// Send calls Serve on another broker of this cluster.
	Send    func(broker int32, q PeerRequest) (PeerResponse, error)
	Sched   sched.Scheduler
	Metrics *metrics.Mirror
	Log     *slog.Logger
}

// Manager runs one broker's part of all mirrors. It is safe for concurrent use.
type Manager struct {
	o      Options
	ctx    context.Context
	cancel context.CancelFunc
	image  atomic.Pointer[metadata.Image]
	memory *memory
	// operations has a slot for each running operation that uses the source.
	operations chan struct{}
	lastStatus atomic.Pointer[adminapi.MirrorStatus]
	idle       chan struct{} // closed when the last goroutine has ended

	// mu also guards the shared fields of copiers, fetchers and coordinators. It is never held while blocking.
	mu           sync.Mutex
	changed      chan struct{} // closed by the next image, or by Stop
	running      int           // the goroutines of spawn
	links        []*link       // the open ones, for Stop
	copiers      map[string]*copier
	coordinators map[string]*coordinator
}

const (
	maxOperations = 16
	// pollInterval is the delay between two checks of a condition in another process.
	pollInterval = 100 * time.Millisecond
	// stopPoll is the delay between checks whether the markers of a stop are committed.
	stopPoll = 10 * time.Millisecond
	// metadataWait limits the wait for a committed change to reach this broker.
	metadataWait = 10 * time.Second
)

var errClosed = wire.Errorf(wire.NotCoordinator, "The broker is shutting down. Run the command again.")

// New returns a Manager that is idle until an image has a mirror.
func New(opts Options) *Manager {
	opts.Log = cmp.Or(opts.Log, slog.New(slog.DiscardHandler))
	opts.Metrics = cmp.Or(opts.Metrics, new(metrics.Mirror))
	opts.Config.ResponseBytes = cmp.Or(opts.Config.ResponseBytes, defaultResponseBytes)

	m := &Manager{
		o: opts, memory: newMemory(opts.Config.MemoryBytes), operations: make(chan struct{}, maxOperations), idle: make(chan struct{}),
		changed: make(chan struct{}), copiers: map[string]*copier{}, coordinators: map[string]*coordinator{},
	}

	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.image.Store(metadata.Empty())
	m.lastStatus.Store(new(adminapi.MirrorStatus))
	opts.Metrics.State.Set(m.gauges)

	m.repeat(m.ctx, m.supervise)
	m.repeat(m.ctx, m.reportStops)
	m.repeat(m.ctx, m.followStarts)
	m.repeat(m.ctx, (&monitor{m: m}).step)
	return m
}

// Apply publishes an image that the replicas have applied. It does not block.
func (m *Manager) Apply(image *metadata.Image, _ *metadata.Delta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() == nil { // otherwise, Stop has closed the channel for good
		m.image.Store(image)
		close(m.changed)
		m.changed = make(chan struct{})
	}
}

// Stop interrupts all work, including operations, without waiting for it to end.
func (m *Manager) Stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() != nil {
		return
	}
	m.cancel()
	close(m.changed)
	for _, l := range m.links {
		l.conn.Close()
	}
}

// Close calls Stop and waits for the background work to end.
func (m *Manager) Close() {
	m.Stop()
	m.o.Sched.Wait(context.Background(), m.idle)
}

// spawn runs f in the background. Only New and background work may call it, so that running reaches 0 only once.
func (m *Manager) spawn(f func()) {
	m.locked(func() { m.running++ })
	m.o.Sched.Go(func() {
		f()
		m.locked(func() {
			m.running--
			if m.running == 0 {
				close(m.idle)
			}
		})
	})
}

func (m *Manager) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

// watch returns the current image, and a channel that is closed when it is replaced.
func (m *Manager) watch() (*metadata.Image, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.image.Load(), m.changed
}

// untilChanged is the delay of a step that has nothing to do before the next image.
const untilChanged time.Duration = -1

// loop calls step until ctx ends: for new images, and after the delay that it returns.
func (m *Manager) loop(ctx context.Context, step func(*metadata.Image) time.Duration) {
	for ctx.Err() == nil {
		image, changed := m.watch()
		if delay := step(image); delay == untilChanged {
			m.o.Sched.Wait(ctx, changed)
		} else {
			m.o.Sched.SleepUnless(changed, delay)
		}
	}
}

// repeat runs loop in the background.
func (m *Manager) repeat(ctx context.Context, step func(*metadata.Image) time.Duration) {
	m.spawn(func() { m.loop(ctx, step) })
}

// await reports whether an image satisfies ready within the timeout.
func (m *Manager) await(timeout time.Duration, ready func(*metadata.Image) bool) bool {
	for began := m.o.Sched.Now(); ; {
		image, changed := m.watch()
		if ready(image) {
			return true
		}

		left := timeout - m.o.Sched.Since(began)
		if left <= 0 || m.ctx.Err() != nil {
			return false
		}
		m.o.Sched.SleepUnless(changed, left)
	}
}

// awaitApplied takes the results of a call to the controller, and waits until this broker has the change. An offset of 0 needs no wait.
func (m *Manager) awaitApplied(offset int64, err error) error {
	switch {
	case err == nil && m.await(metadataWait, func(image *metadata.Image) bool { return image.EndOffset() >= offset }):
		return nil
	case m.ctx.Err() != nil:
		return errClosed
	case err != nil:
		return err
	}
	return wire.Errorf(wire.RequestTimedOut, "Broker %d has not received the latest metadata. Run the command again.", m.o.BrokerID)
}

// identity tells a mirror from a later one with the same name.
type identity struct {
	name, clusterID string
	createdMs       int64
}

func identityOf(def *metadata.Mirror) identity {
	return identity{name: def.Name, clusterID: def.SourceClusterID, createdMs: def.CreatedMs}
}

// definitionIn returns the mirror's definition in an image, or nil.
func (id identity) definitionIn(image *metadata.Image) *metadata.Mirror {
	if def := image.Mirror(id.name); def != nil && identityOf(def) == id {
		return def
	}
	return nil
}

func (m *Manager) coordinates(image *metadata.Image) bool {
	id, ok := image.MirrorCoordinator()
	return ok && id == m.o.BrokerID
}

// supervise starts and stops the copiers and coordinators.
func (m *Manager) supervise(image *metadata.Image) time.Duration {
	var start []func()
	m.mu.Lock()
	for name, c := range m.copiers {
		if c.definitionIn(image) == nil {
			c.cancel()
			delete(m.copiers, name)
		}
	}

	for name, c := range m.coordinators {
		if c.definitionIn(image) == nil || !m.coordinates(image) {
			c.cancel()
			delete(m.coordinators, name)
		}
	}

	for def := range image.Mirrors() {
		if m.copiers[def.Name] == nil {
			m.copiers[def.Name] = newCopier(m, identityOf(def))
			start = append(start, m.copiers[def.Name].run)
		}
		if m.coordinators[def.Name] == nil && m.coordinates(image) {
			m.coordinators[def.Name] = newCoordinator(m, identityOf(def))
			start = append(start, m.coordinators[def.Name].run)
		}
	}
	m.mu.Unlock()

	// spawn takes mu.
	for _, run := range start {
		m.spawn(run)
	}
	return untilChanged
}

// reportStops reports to the controller where the stopping partitions that this broker leads have ended. It runs even without
// mirrors, because a restore or an unclean election can repeat a stop.
func (m *Manager) reportStops(*metadata.Image) time.Duration {
	ready, pending := m.o.Replicas.MirrorStops()
	if len(ready) > 0 {
		if err := m.awaitApplied(m.o.Controller.ReportStops(ready)); err != nil {
			m.warn("Failed to report the stop offsets of mirror partitions; retrying", "err", err)
			return pollInterval
		}
	}

	if pending || len(ready) > 0 {
		return stopPoll
	}
	return untilChanged
}

// followStarts raises the log start offsets of the copies to those that the coordinator has recorded.
func (m *Manager) followStarts(image *metadata.Image) time.Duration {
	if image.MirrorCount() == 0 {
		return untilChanged
	}

	if err := m.o.Replicas.FollowMirrorStarts(); err != nil {
		m.warn("Failed to follow the source's log start offset; retrying", "err", err)
	}

	m.o.Sched.Sleep(m.ctx, pollInterval) // a burst of images needs only one pass
	return time.Second
}

// warn logs a problem, unless the shutdown may have caused it.
func (m *Manager) warn(message string, args ...any) {
	if m.ctx.Err() == nil {
		m.o.Log.Warn(message, args...)
	}
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// textOf returns the text of an error, which may be nil or quote the source at any length.
func textOf(err error) string {
	if err == nil {
		return ""
	}
	return fmt.Sprintf("%.1000s", err)
}
