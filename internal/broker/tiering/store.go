package tiering

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Intervals of the background test of the store, which finds a wrong bucket or wrong credentials before they are needed.
const (
	probeInterval        = time.Minute
	failingProbeInterval = 10 * time.Second
)

// failure is an error and the time at which it began.
type failure struct {
	err   error
	since time.Time
}

// probe tests the store, unless other requests have shown that it works, and schedules the next test.
func (m *Manager) probe() {
	m.mu.Lock()
	first := m.probeTimer == nil
	mismatch := m.storeMismatch.err
	restored := m.image.Restore().NeedsSource()
	used := m.usesStoreLocked()
	if m.repairing == nil {
		m.lastInventory = nil
	}
	m.mu.Unlock()

	if !used {
		return
	}

	next := probeInterval
	health := m.storage.Health()
	failing := health.Err != nil || mismatch != nil
	idle := m.wallTime().Sub(health.LastSuccess).Abs() >= probeInterval
	if first || restored || failing || idle || m.identity.verify(m.ctx, 0) != nil {
		if err := m.check(); err != nil && m.ctx.Err() == nil {
			next = failingProbeInterval
			// Only the first failure of a series is logged.
			if first || !failing {
				m.o.Log.Error("The object store failed a test; uploads and reads of remote records will fail", "url", m.url(), "err", err)
			}
		}
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.afterLocked(&m.probeTimer, next, m.probe)
}

// testIfIdle starts a test of a store that has not responded recently, and reports whether one is running. Someone who is
// looking for the cause of a problem should not have to wait for the next probe.
func (m *Manager) testIfIdle() (running bool) {
	idle := m.wallTime().Sub(m.storage.Health().LastSuccess).Abs() >= maxSilence

	m.mu.Lock()
	defer m.mu.Unlock()
	if idle && !m.pinging && m.o.Store != nil && !m.image.Restore().Lazy {
		m.pinging = true
		m.startLocked(func() {
			_ = m.storage.Store().List(m.ctx, "ping/", func(objstore.Object) error { return nil }) // Health has the outcome
			m.mu.Lock()
			defer m.mu.Unlock()
			m.pinging = false
		})
	}
	return idle && m.pinging
}

// check tests that the store works and that it has the cluster's remote logs.
func (m *Manager) check() error {
	ctx, cancel := m.withTimeout(requestTimeout * 4)
	defer cancel()

	failed := m.storage.Health().Err != nil
	if err := m.checkOwnStore(ctx); err != nil {
		return err
	}

	// An identity proves that the store is the cluster's. Without one, or while objects come from a backup, remote logs are sampled.
	image := m.currentImage()
	var err error
	if !usesIdentity(image) || image.Restore().NeedsSource() {
		err = m.storage.CheckShared(ctx, image)
	}
	if cause := errors.Unwrap(err); image.Restore().NeedsSource() && errors.Is(cause, remotelog.ErrMissing) {
		err = cause // it names the store that lacks the object, which need not be storage.url
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.storeMismatch.err == nil {
		m.storeMismatch.since = m.wallTime()
	}
	m.storeMismatch.err = err

	// The store works again, so a garbage collection that it has made fail can be repeated.
	if err == nil && failed {
		m.retryCollectionLocked()
	}
	return err
}

// checkOwnStore writes a test object, unless the broker only reads from the backup of a restored cluster.
func (m *Manager) checkOwnStore(ctx context.Context) error {
	if m.o.Store == nil || m.currentImage().Restore().Lazy {
		return nil
	}

	if err := m.identity.verify(ctx, 0); errors.Is(err, errWrongStore) {
		return err // Check has better advice for the other errors
	}
	return m.storage.Check(ctx)
}

// Check writes, reads, lists and deletes a test object, and verifies that the store is the cluster's.
func (m *Manager) Check(req adminapi.StorageCheckQuery) adminapi.StorageCheck {
	began := m.o.Sched.Now()
	result := adminapi.StorageCheck{URL: m.url()}
	err := m.check()

	// Leave, Find and Remove are the steps that show whether brokers share their store.
	switch {
	case err != nil || m.currentImage().Restore().Lazy:
	case req.Leave:
		result.Probe, err = m.storage.LeaveProbe(m.ctx)
	case !req.Find.IsZero():
		err = m.storage.FindProbe(m.ctx, req.Find)
	case !req.Remove.IsZero():
		err = m.storage.RemoveProbe(m.ctx, req.Remove)
	default:
		err = m.collector.RefreshOwner(m.ctx)
	}
	if err != nil {
		result.Error = err.Error()
	}
	result.DurationMs = m.o.Sched.Since(began).Milliseconds()
	return result
}

// storeFailure returns why the store is unusable, if it is.
func (m *Manager) storeFailure() (since time.Time, _ error) {
	if wrong := m.identity.failure(); wrong.err != nil {
		return wrong.since, fmt.Errorf("%s: %w", m.url(), wrong.err)
	}
	if h := m.storage.Health(); h.Err != nil && !errors.Is(h.Err, remotelog.ErrCorrupt) { // damage is reported per partition
		return h.Since, h.Err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.storeMismatch.since, m.storeMismatch.err
}

// UsesStore reports whether this broker has a store of its own or reads from the backup of a restored cluster.
func (m *Manager) UsesStore() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.usesStoreLocked()
}

// url returns the location of the store that this broker uses.
func (m *Manager) url() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.image.Restore(); r.Lazy || (r.NeedsSource() && m.o.Store == nil) {
		return r.SourceURL
	}
	return m.config.URL
}

func (m *Manager) currentImage() *metadata.Image {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.image
}
