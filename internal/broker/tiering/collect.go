package tiering

import (
	"context"
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/gc"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

func (m *Manager) newCollector() *gc.Collector {
	return gc.New(gc.Options{
		Sched:    m.o.Sched,
		Storage:  m.storage,
		BrokerID: m.o.BrokerID,
		Image:    m.currentImage,
		Update:   m.updateStorage,
		Interval: m.config.CollectInterval,
		Now:      m.wallTime,
		Log:      m.o.Log,
		Metrics:  &m.o.Metrics.Storage,
		Defer:    func() bool { return m.deferCollection != nil && m.deferCollection() },
		MarkDamaged: func(_ context.Context, id wire.UUID) error {
			return m.changeStorage(controller.MarkBackupDamaged, controller.BackupID{ID: id})
		},
	})
}

// updateStorage commits the state of garbage collection.
func (m *Manager) updateStorage(_ context.Context, next metadata.Storage) error {
	resp, err := m.o.Controller.UpdateStorage(&wire.UpdateStorageRequest{
		BrokerId: m.o.BrokerID, BrokerEpoch: m.o.BrokerEpoch(), State: next.Record(),
	})
	if err == nil && resp.ErrorCode != wire.None {
		return resp.ErrorCode
	}
	return err
}

// coordinatesLocked reports whether this broker is responsible for garbage collection.
func (m *Manager) coordinatesLocked() bool {
	if m.image.Storage().ID.IsZero() || m.image.Restore().NeedsSource() {
		return false // objects that have not been copied yet would be reported as missing
	}
	id, _ := m.image.StorageCoordinator()
	return id == m.o.BrokerID
}

// startCollectorLocked starts to step the collector if this broker has become the storage coordinator.
func (m *Manager) startCollectorLocked() {
	if !m.collecting && m.coordinatesLocked() {
		m.collecting = true
		m.identity.requestRenewal()
		m.startLocked(m.collect)
	}
}

// collect steps the collector. After this broker has lost the role, a last step makes the collector forget its state.
func (m *Manager) collect() {
	m.mu.Lock()
	coordinated := m.coordinatesLocked()
	m.mu.Unlock()

	if coordinated {
		_ = m.identity.renew(m.ctx) // the next step tries again, and the collector reports a store that fails
	}
	delay := m.collector.Step(m.ctx)

	m.mu.Lock()
	defer m.mu.Unlock()
	m.collecting = coordinated || m.coordinatesLocked()
	if m.collecting {
		m.afterLocked(&m.collectTimer, delay, m.collect)
	}
}

// retryCollectionLocked repeats a garbage collection that has found a problem, so that its report does not outlast the cause.
func (m *Manager) retryCollectionLocked() {
	// Stop fails if the timer has already fired. A step is then running or about to, and a second one must not overlap it.
	if m.collector.Retry() && m.collectTimer != nil && m.collectTimer.Stop() {
		m.afterLocked(&m.collectTimer, time.Second, m.collect) // more repairs may follow
	}
}

// exportNewLocked has the metadata exported soon if a partition has just become tiered.
func (m *Manager) exportNewLocked(before *metadata.Image, key metadata.PartitionID) {
	if _, existed := before.RemoteLog(key.TopicID, key.Partition); existed || !m.collecting {
		return
	}
	if m.collector.RequestExport() && m.collectTimer != nil && m.collectTimer.Stop() {
		m.afterLocked(&m.collectTimer, min(gc.ExportDelay(m.image), m.config.CollectInterval), m.collect)
	}
}

// Claim removes the ownership tokens of other clusters, so that garbage collection resumes. Only the storage coordinator
// can do this.
func (m *Manager) Claim() error {
	if m.currentImage().Restore().NeedsSource() {
		return wire.Errorf(wire.InvalidRequest,
			"Garbage collection does not run while the cluster depends on the backup from which it was restored.")
	}

	switch err := m.collector.Claim(objstore.WithRetries(m.ctx)); {
	case errors.Is(err, gc.ErrNotCoordinator):
		return wire.Errorf(wire.NotCoordinator, "This broker is not the storage coordinator.")
	case err != nil:
		return wire.Errorf(wire.KafkaStorageError, "Failed to claim the store: %v.", err)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.retryCollectionLocked()
	return nil
}
