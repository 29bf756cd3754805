package gc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// ErrNotCoordinator indicates that Claim was called on another broker than the storage coordinator.
var ErrNotCoordinator = errors.New("this broker is not the storage coordinator")

const (
	// idleDelay is how often a broker checks whether it has become the coordinator.
	idleDelay = 10 * time.Second
	// deferDelay is how often a deferred run is tried again.
	deferDelay = 100 * time.Millisecond
	// imageDelay is how often a run checks whether its generation has reached the local image.
	imageDelay = 20 * time.Millisecond
)

// Options configures a Collector. Storage, BrokerID, Image and Update are required.
type Options struct {
	Storage  *remotelog.Storage
	BrokerID int32
	// Image returns the broker's latest committed metadata.
	Image func() *metadata.Image
	// Update asks the controller to replace the state whose version is next.Version. It returns nil only if the controller
	// has committed the change; Image may reflect it later.
	Update func(ctx context.Context, next metadata.Storage) error
	// MarkDamaged, if not nil, asks the controller to flag a registered backup as damaged.
	MarkDamaged func(ctx context.Context, backupID wire.UUID) error
	// Interval is the time between runs (storage.gc.interval.ms); 0 means one hour. The ownership token is renewed twelve
	// times per interval, but at most once a second.
	Interval time.Duration
	// Defer, if not nil, is called before each run, and postpones it by returning true. A backup cannot span two generations.
	Defer   func() bool
	Now     func() time.Time
	Log     *slog.Logger
	Metrics *metrics.Storage
	// Sched runs concurrent requests to the store.
	Sched sched.Scheduler
}

// Collector runs garbage collection while its broker is the storage coordinator.
type Collector struct {
	opts Options

	// Only Step uses the following.
	storageID  wire.UUID // zero unless this broker is the coordinator
	renewAt    time.Time
	runAt      time.Time
	retries    int // consecutive runs that have failed, skipped objects or found some missing
	candidates map[remotelog.Object]candidate
	backups    index

	// retry makes the next Step start a run, and exportDue makes it replace the export.
	retry, exportDue atomic.Bool
	// skipped is the error of the last object that could not be deleted, until a run reports it.
	skipped atomic.Pointer[error]

	mu        sync.Mutex
	committed metadata.Storage // the result of the last Update
	status    adminapi.Collection
}

// New returns a Collector. It does nothing until Step is called.
func New(opts Options) *Collector {
	opts.Interval = cmp.Or(opts.Interval, time.Hour)
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}

	c := &Collector{opts: opts}
	if opts.Metrics != nil {
		opts.Metrics.Collector.Set(func() metrics.CollectorState {
			s := c.Status()
			return metrics.CollectorState{Suspended: s.Contested, Failed: s.Error != "", MissingObjects: s.MissingObjects}
		})
	}
	return c
}

// Status returns the outcome of the last run and ownership check. It is zero on other brokers than the coordinator.
func (c *Collector) Status() adminapi.Collection {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.status
}

// Retry makes the next Step start a run if the last one has failed or found damage, and reports whether it does.
func (c *Collector) Retry() bool {
	if s := c.Status(); s.Error != "" || len(s.Damaged) > 0 {
		c.retry.Store(true)
	}
	return c.retry.Load()
}

func (c *Collector) setStatus(change func(*adminapi.Collection)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.status)
}

func (c *Collector) coordinates(image *metadata.Image) bool {
	id, ok := image.StorageCoordinator()
	return ok && id == c.opts.BrokerID
}

// state returns the latest known state of the cluster, which may not have reached the image yet.
func (c *Collector) state() metadata.Storage {
	state := c.opts.Image().Storage()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.committed.ID == state.ID && c.committed.Version > state.Version {
		return c.committed
	}
	return state
}

// commit has the controller replace the storage state, and remembers the result until the image has it.
func (c *Collector) commit(ctx context.Context, next metadata.Storage) error {
	if err := c.opts.Update(ctx, next); err != nil {
		return fmt.Errorf("%w: %w", errNotCommitted, err)
	}

	next.Version++ // as the controller has done
	c.mu.Lock()
	defer c.mu.Unlock()
	if next.ID != c.committed.ID || next.Version > c.committed.Version {
		c.committed = next
	}
	return nil
}

// errNotCommitted is expected during controller failover, and is not reported as a failure of garbage collection.
var errNotCommitted = errors.New("the controller did not commit the storage state")

func (c *Collector) renewInterval() time.Duration {
	return max(c.opts.Interval/12, min(c.opts.Interval, time.Second))
}

// until returns the time until t. It returns 0 if t has passed, or is so far ahead that the clock must have been set back.
func (c *Collector) until(t time.Time) time.Duration {
	if d := t.Sub(c.opts.Now()); d > 0 && d <= c.opts.Interval {
		return d
	}
	return 0
}

// Step does the work that is due, and returns the time until it should be called again. Calling it earlier is harmless. It
// waits for the store and the controller, and must not be called concurrently with itself.
func (c *Collector) Step(ctx context.Context) time.Duration {
	image := c.opts.Image()
	var id wire.UUID
	if c.coordinates(image) {
		id = image.Storage().ID
	}
	// Collection starts over when this broker becomes the coordinator or ceases to be it, or when the storage ID changes.
	if id != c.storageID {
		c.storageID = id
		c.renewAt = time.Time{}
		c.runAt = time.Time{}
		c.retries = 0
		c.candidates = nil
		c.backups = index{}
		c.setStatus(func(s *adminapi.Collection) { *s = adminapi.Collection{} })
	}

	if id.IsZero() {
		return min(idleDelay, c.renewInterval())
	}

	if c.retry.Swap(false) {
		c.runAt, c.renewAt = time.Time{}, time.Time{}
		c.retries = 0
	}

	err := c.step(ctx)
	switch {
	case errors.Is(err, errImageBehind):
		return imageDelay
	case errors.Is(err, errContested):
		// The candidates may be the other cluster's data. The next attempt follows the next ownership check.
		c.candidates = nil
		c.runAt = c.renewAt
	case errors.Is(err, errNotCommitted), ctx.Err() != nil:
		c.renewAt = c.opts.Now().Add(min(idleDelay, c.renewInterval()))
		c.postponeRun(c.renewAt)
	case err != nil:
		if c.Status().Error == "" {
			c.opts.Log.Warn("Garbage collection of the object store failed and will be retried", "err", err)
		}
		c.setStatus(func(s *adminapi.Collection) { s.Error = err.Error() })
		c.retrySoon()
		if c.until(c.runAt) < c.until(c.renewAt) {
			c.renewAt = c.runAt // the ownership check may be what has failed
		}
	}

	next := min(c.until(c.renewAt), c.until(c.runAt))
	if err == nil && c.exportDue.Load() {
		next = min(next, ExportDelay(image))
	}
	return max(next, imageDelay)
}

// postponeRun makes sure that the next run is not due before t.
func (c *Collector) postponeRun(t time.Time) {
	if c.until(c.runAt) < c.until(t) {
		c.runAt = t
	}
}

// retrySoon schedules another run with exponential backoff, so that an alert clears soon after its cause is fixed.
func (c *Collector) retrySoon() {
	backoff := sched.Backoff{Min: min(idleDelay, c.renewInterval()), Max: c.opts.Interval}
	c.runAt = c.opts.Now().Add(backoff.Delay(c.retries))
	c.retries++
}

var errImageBehind = errors.New("the image does not have the new generation yet")

// step renews the ownership token if that is due, and then performs a due run or else a requested export.
func (c *Collector) step(ctx context.Context) error {
	now := c.opts.Now()
	due := c.until(c.runAt) == 0
	if due && c.opts.Defer != nil && c.opts.Defer() {
		due = false
		c.runAt = now.Add(min(deferDelay, c.opts.Interval))
	}

	// Uploads that span two generations are rejected, so retries and new coordinators do not start one early.
	advance := due && now.Sub(time.UnixMilli(c.state().CollectedMs)).Abs() >= c.opts.Interval
	if advance || c.until(c.renewAt) == 0 {
		c.renewAt = now.Add(c.renewInterval())
		if err := c.renew(ctx, advance); err != nil {
			return err
		}
		if err := c.checkOwner(ctx); err != nil {
			return err
		}
	}

	if !due {
		return c.refreshExport(ctx)
	}

	c.exportDue.Store(false) // the run exports this image
	image := c.opts.Image()
	if image.Storage().ID != c.storageID || image.Storage().Generation < c.state().Generation {
		return errImageBehind
	}
	if err := c.run(ctx, image); err != nil {
		return err
	}

	if s := c.Status(); s.MissingObjects > 0 || s.Error != "" {
		c.retrySoon()
	} else {
		c.retries = 0
	}
	return nil
}
