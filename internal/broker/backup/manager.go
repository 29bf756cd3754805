package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Options configures a Manager. All fields are required except those with a default.
type Options struct {
	BrokerID  int32
	ClusterID string
	Tiering   Tiering
	// Replicas returns the broker's partitions. It is not called before the first Apply.
	Replicas   func() *replica.Set
	Controller controller.StorageClient
	// Send delivers a request to another broker's Serve and waits for the response. It must time out, after no less than twice
	// Timing.Wait, and should reuse its connection, because the pause leaves no time to open one.
	Send func(broker int32, req *wire.BackupRequest) (*wire.DocumentResponse, error)
	// Config returns the current settings. It is called by New, and by Apply when a broker config has changed.
	Config func() Config
	// DiskLow reports whether a data directory is running out of space. By default, none is.
	DiskLow func() bool
	Metrics *metrics.Registry
	// Log defaults to discarding.
	Log *slog.Logger

	// The simulator sets the following. By default they use the Go runtime.
	Sched  sched.Scheduler
	Timing Timing
}

// Tiering is what backups share with tiered storage. *tiering.Manager implements it.
type Tiering interface {
	Storage() *remotelog.Storage
	Throttle() *ratelimit.Limiter
	CheckOwner(context.Context) error
	DeferCollection(postpone func() bool)
	ExtendRemoteLog(ctx context.Context, key metadata.PartitionID, epoch int32, base, next metadata.RemoteLog)
}

// Manager performs one broker's part of backups, and coordinates them while the broker is the storage coordinator.
type Manager struct {
	o       Options
	storage *remotelog.Storage
	ctx     context.Context // ends when the manager is closed
	cancel  context.CancelFunc
	running sync.WaitGroup

	checkRequested atomic.Bool  // Check is running
	checkCount     atomic.Int64 // counts the checks that Check has started

	mu     sync.Mutex
	config Config
	image  *metadata.Image
	// changed, if not nil, is closed by the next change that await may be waiting for.
	changed chan struct{}

	session     *session      // this broker's part of the latest attempt
	uploadBytes int64         // memory reserved by uploads
	lastPause   time.Duration // how long this broker paused for the last checkpoint

	coordinator
}

// New returns an idle manager. It starts nothing before the first call of Apply.
func New(opts Options) *Manager {
	if opts.DiskLow == nil {
		opts.DiskLow = func() bool { return false }
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	opts.Timing = opts.Timing.withDefaults()

	m := &Manager{o: opts, storage: opts.Tiering.Storage(), config: opts.Config(), image: metadata.Empty()}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	opts.Tiering.DeferCollection(m.deferCollection)
	opts.Metrics.Backup.State.Set(m.metricsState)
	return m
}

// Apply must be called with every metadata image, in order, after the Apply of the replicas and of tiering. It performs no I/O.
func (m *Manager) Apply(image *metadata.Image, delta *metadata.Delta) {
	m.mu.Lock()
	defer m.mu.Unlock()

	oldInterval := m.config.Interval
	m.image = image
	for _, r := range delta.Configs {
		if r.Type == metadata.BrokerResource {
			m.config = m.o.Config()
			break
		}
	}

	if len(delta.Backups) > 0 && !m.attempting && !m.catalogLocked {
		m.published = false // a previous coordinator's registration may arrive late
	}
	intervalChanged := oldInterval != m.config.Interval
	if intervalChanged {
		m.sinceMs = m.nowMs()
	}

	m.updateRoleLocked(intervalChanged || len(delta.Backups) > 0)
	m.notifyLocked()
}

// Close aborts all work and waits for it to end. Requests to the controller and to other brokers that are in progress must be
// aborted by the caller.
func (m *Manager) Close() {
	m.mu.Lock()
	m.cancel()
	s := m.session
	m.stopTimerLocked()
	m.mu.Unlock()

	if s != nil {
		s.abort(errClosed)
	}
	m.running.Wait()
}

var errClosed = errors.New("the broker is shutting down")

// current returns the latest metadata and settings.
func (m *Manager) current() (*metadata.Image, Config) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.image, m.config
}

func (m *Manager) nowMs() int64 { return m.o.Sched.WallMs() }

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

// notifyLocked wakes the callers of await.
func (m *Manager) notifyLocked() {
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

// update calls change with the mutex held, and wakes the callers of await.
func (m *Manager) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
	m.notifyLocked()
}

// await calls ready with the mutex held until it returns true. It returns false if ctx ends first, or the limit passes. A limit
// of 0 means none.
func (m *Manager) await(ctx context.Context, limit time.Duration, ready func() bool) bool {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		defer m.o.Sched.AfterFunc(limit, cancel).Stop()
	}

	for {
		m.mu.Lock()
		if ok := ready(); ok || ctx.Err() != nil {
			m.mu.Unlock()
			return ok
		}

		if m.changed == nil {
			m.changed = make(chan struct{})
		}
		changed := m.changed
		m.mu.Unlock()
		m.o.Sched.Wait(ctx, changed)
	}
}

// awaitImage returns an image with at least the given end offset.
func (m *Manager) awaitImage(ctx context.Context, endOffset int64) (image *metadata.Image, _ error) {
	reached := m.await(ctx, m.o.Timing.Wait, func() bool {
		image = m.image
		return image.EndOffset() >= endOffset
	})
	if !reached {
		return nil, fmt.Errorf("the metadata of broker %d is out of date", m.o.BrokerID)
	}
	return image, nil
}

// commit runs an operation on the controller, and returns an image that reflects it.
func (m *Manager) commit(ctx context.Context, operation string, arguments any) (*metadata.Image, error) {
	var result controller.StorageCommit
	if err := m.o.Controller.Call(operation, arguments, &result); err != nil {
		return nil, fmt.Errorf("the controller did not confirm %s: %w", operation, err)
	}
	return m.awaitImage(ctx, result.EndOffset)
}
