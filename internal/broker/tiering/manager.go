package tiering

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/gc"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Options configures a Manager. All fields are required except those with a default.
type Options struct {
	BrokerID int32
	// BrokerEpoch returns the epoch of this broker's registration.
	BrokerEpoch func() int64
	// Store is nil without storage.url. The manager then only serves the partitions of a restored cluster.
	Store objstore.Store
	// OpenSource returns the store at metadata.Restore.SourceURL, without performing I/O. ChangeStorage sends a request to the
	// active controller. Both may be nil if nothing is ever restored.
	OpenSource    func(url string) (objstore.Store, error)
	ChangeStorage func(*wire.ChangeStorageRequest) (*wire.DocumentResponse, error)
	// Find is replica.Set.FindByID.
	Find func(image *metadata.Image, topicID wire.UUID, partition int32) (*replica.Partition, error)
	// Space is diskspace.Guard.Space. If it is nil, downloads continue until the disk is full.
	Space func(dirs ...string) (bytes int64, known bool)
	// Settings returns the effective settings of a topic in an image.
	Settings func(image *metadata.Image, topic string) config.TopicSettings
	// Config returns the current broker settings. It is called by New, and by Apply when a broker config has changed.
	Config     func() Config
	Controller Controller
	Metrics    *metrics.Registry
	// Log defaults to discarding.
	Log *slog.Logger

	// The simulator sets the following. By default they use the Go runtime.
	Sched sched.Scheduler
	Rand  io.Reader // must be safe for concurrent use, and must not fail
	// SegmentBytes limits the batches in a remote segment; 0 means remotelog.MaxSegmentBytes.
	SegmentBytes int
}

// Controller sends requests to the active controller and waits for the responses. After an error, the outcome is unknown.
type Controller interface {
	UpdateRemoteLogs(*wire.UpdateRemoteLogsRequest) (*wire.UpdateRemoteLogsResponse, error)
	UpdateStorage(*wire.UpdateStorageRequest) (*wire.UpdateStorageResponse, error)
}

// Manager performs the tiering work for the partitions on one broker.
type Manager struct {
	o                       Options
	ctx                     context.Context // ends when the manager is closed
	cancel                  context.CancelFunc
	running                 sync.WaitGroup
	overlay                 overlay
	identity                identifiedStore
	storage                 *remotelog.Storage
	collector               *gc.Collector
	throttle, fetchThrottle *ratelimit.Limiter

	mu     sync.Mutex
	config Config
	image  *metadata.Image
	topics map[wire.UUID]*topic
	// changed, if not nil, is closed by the next image or the next response from the controller.
	changed chan struct{}

	scanner              scanner
	uploads, expirations taskPool
	throttled            sched.Timer // resumes the uploads; nil unless they are throttled
	updates              []*update   // waiting for the sender
	sending              bool        // the sender is running

	repairing *partition // the partition of the running Repair or CopyReplica
	searches  taskPool
	inventory *remotelog.Inventory // owned by the running search
	// lastInventory is that of the last requested repair, until the next probe of the store.
	lastInventory *remotelog.Inventory

	downloads     taskPool
	reports       []controller.Download // waiting for sendReports
	reporting     bool                  // sendReports is running
	copier        copier
	probesStarted bool

	collecting               bool        // a step of the collector is running or scheduled
	deferCollection          func() bool // may be nil; see DeferCollection
	collectTimer, probeTimer sched.Timer
	pinging                  bool    // see testIfIdle
	storeMismatch            failure // set while the store does not have the cluster's remote logs

	// prepending is the size of the downloaded records that are being written.
	prepending atomic.Int64
}

// topic is a topic that is tiered or being restored, and has at least one such replica on this broker.
type topic struct {
	name       string
	tiered     bool
	counts     *metrics.RemoteTopic
	policy     topicPolicy
	partitions map[int32]*partition
}

// partition is the tiering state of a replica. Except where noted, it is guarded by Manager.mu.
type partition struct {
	key     metadata.PartitionID
	topic   *topic
	removed bool
	queued  bool // waiting for the scanner
	tasks   [taskKinds]taskState
	// events counts the reasons for an inspection so far, and scanned is its value when the last inspection began.
	events, scanned uint64
	suspended       bool // a repair keeps all tasks from starting
	// updating is set while a pointer update is waiting for the controller's response.
	updating bool
	// replaced is the pointer version that the last accepted update replaced, or noVersion. The image is stale for as
	// long as it has that version.
	replaced int64

	manifest manifestSummary // see expiredBefore
	report   inspectionReport
	dueMarks []dueMark // see markDue
	download download

	unsent    *upload      // the last upload, which may not have been committed; owned by the upload task
	searched  atomic.Int64 // one more than the remote end offset at which a search last found nothing
	inspected inspection   // owned by the scanner
}

// noVersion differs from the version of every pointer, and from 0, which stands for no pointer.
const noVersion = -1

// New returns a manager without partitions. It starts nothing before the first call of Apply.
func New(opts Options) *Manager {
	if opts.Rand == nil {
		opts.Rand = rand.Reader
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	opts.SegmentBytes = cmp.Or(opts.SegmentBytes, remotelog.MaxSegmentBytes)

	m := &Manager{o: opts, config: opts.Config(), image: metadata.Empty(), topics: map[wire.UUID]*topic{}}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.throttle = ratelimit.New(opts.Sched.Now, float64(m.config.UploadRate), m.config.UploadWindow)
	m.fetchThrottle = ratelimit.New(opts.Sched.Now, float64(m.config.FetchRate), m.config.FetchWindow)

	m.identity.m = m
	m.overlay.open = opts.OpenSource
	if opts.Store != nil {
		m.overlay.own = &m.identity
	}
	m.overlay.apply(m.image)

	counters := &opts.Metrics.Storage
	if opts.Store == nil {
		counters = new(metrics.Storage) // a broker without a store does not export them
	}

	m.storage = remotelog.New(remotelog.Options{
		Store: &m.overlay, CacheBytes: m.config.CacheBytes, SegmentBytes: opts.SegmentBytes, Throttle: m.fetchThrottle, Metrics: counters,
		Now: m.wallTime, Rand: opts.Rand, Sched: opts.Sched,
	})

	m.collector = m.newCollector()
	counters.Topics.Set(m.topicSizes)
	return m
}

// Connect sets the options that give a replica.Set access to tiered storage.
func (m *Manager) Connect(o *replica.Options) {
	o.Storage, o.AdvanceRemoteStart = m.storage, m.AdvanceStart
	o.BeforeApply, o.Started = m.overlay.apply, m.replicaStarted
}

// Close aborts the calls to the store and waits for all tasks to end. A request to the controller that is in progress must
// be aborted by the caller.
func (m *Manager) Close() {
	m.mu.Lock()
	m.cancel()
	for _, t := range []sched.Timer{m.scanner.timer, m.throttled, m.collectTimer, m.probeTimer, m.copier.timer} {
		if t != nil {
			t.Stop()
		}
	}
	m.mu.Unlock()

	m.storage.Close()
	m.running.Wait()
}

// afterLocked sets a timer that starts fn through Options.Sched, unless the manager is closed.
func (m *Manager) afterLocked(timer *sched.Timer, d time.Duration, fn func()) {
	if m.ctx.Err() == nil {
		*timer = m.o.Sched.AfterFunc(d, func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.startLocked(fn)
		})
	}
}

// random returns a number in [0, 1).
func (m *Manager) random() float64 {
	var b [2]byte
	_, _ = io.ReadFull(m.o.Rand, b[:]) // see Options.Rand
	return float64(binary.BigEndian.Uint16(b[:])) / (1 << 16)
}

// wallTime returns the time of day. If the clock has a separate one, it may jump without moving the timers.
func (m *Manager) wallTime() time.Time {
	if wall, ok := m.o.Sched.Clock.(sched.WallClock); ok {
		return time.UnixMilli(wall.WallMs())
	}
	return m.o.Sched.Now()
}

// startLocked runs fn through Options.Sched, unless the manager is closed.
func (m *Manager) startLocked(fn func()) {
	if m.ctx.Err() != nil {
		return
	}
	m.running.Add(1)
	m.o.Sched.Go(func() {
		defer m.running.Done()
		fn()
	})
}

// Apply must be called with every metadata image, in order, after replica.Set.Apply. It performs no I/O.
func (m *Manager) Apply(image *metadata.Image, delta *metadata.Delta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.image
	m.image = image

	// A broker without a store has nothing to do, unless the cluster was restored or has remote logs.
	restored := !image.Restore().BackupID.IsZero()
	hasRemoteLogs := image.RemoteLogCount() > 0 || len(m.topics) > 0
	if m.o.Store == nil && !restored && !hasRemoteLogs {
		return
	}

	if !m.probesStarted && m.usesStoreLocked() {
		m.probesStarted = true
		m.startLocked(m.probe)
	}
	// A new identity is tested at once. Here and below, a timer that cannot be stopped has already started its function.
	if before.Storage().StoreID != image.Storage().StoreID && m.probeTimer != nil && m.probeTimer.Stop() {
		m.startLocked(m.probe)
	}

	// A broker that restarts may come back with another store, so the storage coordinator renews the identity.
	if m.collecting && slices.ContainsFunc(delta.Brokers, func(id int32) bool { return restarted(before.Broker(id), image.Broker(id)) }) {
		m.identity.requestRenewal()
		if m.collectTimer != nil && m.collectTimer.Stop() {
			m.startLocked(m.collect)
		}
	}

	m.startCollectorLocked()
	m.startCopierLocked()

	for _, t := range delta.DeletedTopics {
		m.dropLocked(t.ID)
	}

	if slices.ContainsFunc(delta.Configs, func(r metadata.Resource) bool { return r.Type == metadata.BrokerResource }) {
		m.reconfigureLocked()
	}
	for _, r := range delta.Configs {
		if t := image.TopicByName(r.Name); r.Type == metadata.TopicResource && t != nil {
			m.trackLocked(t, nil)
		}
	}

	for _, t := range delta.CreatedTopics {
		m.trackLocked(t, nil)
	}
	for _, c := range delta.ChangedTopics {
		m.trackLocked(c.New, c.Partitions)
	}
	for _, id := range slices.Concat(delta.RestoredTopics, delta.MirrorTopics) {
		if t := image.TopicByID(id); t != nil {
			m.trackLocked(t, nil)
		}
	}

	for _, key := range delta.RemoteLogs {
		m.noteRepairLocked(before, key)
		m.exportNewLocked(before, key)
		// A replica of an untiered topic is tracked only while it has a pointer.
		t, tracked := image.TopicByID(key.TopicID), m.topics[key.TopicID]
		if t != nil && (tracked == nil || !tracked.tiered) {
			m.trackLocked(t, []int32{key.Partition})
		}
		if p := m.partitionLocked(key); p != nil {
			p.replaced = m.stillReplacedLocked(p) // the image may now have the accepted update
			m.enqueueLocked(p)
		}
	}

	m.notifyLocked()
	m.scheduleScanLocked()
}

// stillReplacedLocked returns p.replaced if the image still has that version, and otherwise noVersion.
func (m *Manager) stillReplacedLocked(p *partition) int64 {
	if remote, _ := m.image.RemoteLog(p.key.TopicID, p.key.Partition); remote.Version == p.replaced {
		return p.replaced
	}
	return noVersion
}

// reconfigureLocked applies a change of the broker's configs, which are also the defaults of topics.
func (m *Manager) reconfigureLocked() {
	m.config = m.o.Config()
	m.throttle.SetRate(float64(m.config.UploadRate))
	m.fetchThrottle.SetRate(float64(m.config.FetchRate))

	for id, t := range m.topics {
		t.policy = m.policyLocked(id, t)
	}

	if m.throttled != nil {
		m.throttled.Reset(0) // the delay was computed from the old rate
	}
	m.dispatchLocked()
}

// trackLocked updates the state of the given partitions of a topic. If numbers is nil, it updates the topic's settings
// and all its partitions.
func (m *Manager) trackLocked(meta *metadata.Topic, numbers []int32) {
	tracked := m.topics[meta.ID]
	if tracked == nil || numbers == nil {
		isTiered := config.IsTiered(m.image.Config(metadata.TopicResource, meta.Name))
		if (isTiered && !m.usesStoreLocked()) || (!isTiered && m.image.RemoteLogCount() == 0) {
			m.dropLocked(meta.ID)
			return
		}

		if tracked == nil {
			tracked = &topic{name: meta.Name, partitions: map[int32]*partition{}}
		}
		tracked.tiered = isTiered
		// The policy is resolved last, and only if this broker turns out to host a partition.
		defer func() {
			if len(tracked.partitions) > 0 {
				tracked.policy = m.policyLocked(meta.ID, tracked)
			}
		}()
	}

	if numbers == nil {
		for number := range meta.Partitions() {
			numbers = append(numbers, number)
		}
	}

	for _, number := range numbers {
		part := tracked.partitions[number]
		hosted := slices.Contains(meta.Partition(number).Replicas, m.o.BrokerID)
		if hosted && !tracked.tiered { // an untiered partition counts only while it has a remote log to download
			_, hosted = m.image.RemoteLog(meta.ID, number)
		}

		switch {
		case hosted && part == nil:
			part = &partition{key: metadata.PartitionID{TopicID: meta.ID, Partition: number}, topic: tracked, replaced: noVersion}
			tracked.partitions[number] = part
			m.scanner.all = append(m.scanner.all, part)
			m.enqueueLocked(part)
		case hosted:
			m.enqueueLocked(part)
		case part != nil:
			part.removed = true
			delete(tracked.partitions, number)
		}
	}

	if len(tracked.partitions) == 0 {
		delete(m.topics, meta.ID)
		return
	}

	if tracked.counts == nil {
		tracked.counts = m.o.Metrics.Topics.Get(meta.Name).Remote()
	}
	m.topics[meta.ID] = tracked
}

// policyLocked returns the policy of a topic. Only tiered topics upload and evict, and not in a lazily restored cluster.
func (m *Manager) policyLocked(id wire.UUID, t *topic) topicPolicy {
	settings := m.o.Settings(m.image, t.name)
	p := policyOf(&settings)
	if !t.tiered || m.image.Restore().Lazy {
		p.local, p.copyDisabled, p.readOnly = noLimits, true, true
	}

	if m.image.RetentionSuspended(id) || m.image.MirrorSuspendsRetention(id) {
		p.total = noLimits
	}
	return p
}

// usesStoreLocked reports whether this broker has a store of its own or reads from the source of a restore.
func (m *Manager) usesStoreLocked() bool { return m.o.Store != nil || m.image.Restore().NeedsSource() }

// dropLocked forgets a topic. Its tasks end on their own, and the scanner removes its partitions from its list.
func (m *Manager) dropLocked(id wire.UUID) {
	if t := m.topics[id]; t != nil {
		for _, p := range t.partitions {
			p.removed = true
		}
		delete(m.topics, id)
	}
}

func (m *Manager) partitionLocked(key metadata.PartitionID) *partition {
	if t := m.topics[key.TopicID]; t != nil {
		return t.partitions[key.Partition]
	}
	return nil
}

// nextChange returns a channel that is closed by the next image or the next response from the controller.
func (m *Manager) nextChange() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.changed == nil {
		m.changed = make(chan struct{})
	}
	return m.changed
}

func (m *Manager) notifyLocked() {
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

// withTimeout is context.WithTimeout on the manager's clock. The context also ends when the manager is closed.
func (m *Manager) withTimeout(d time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithCancel(m.ctx)
	timer := m.o.Sched.AfterFunc(d, cancel)
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}
