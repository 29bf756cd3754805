package tiering

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// copyWorkers is the number of objects that are copied at once.
const copyWorkers = 4

// errNotCopied ends an attempt that has nothing to report, but must be repeated.
var errNotCopied = errors.New("the cluster still needs the source")

// copier ends a restored cluster's dependence on its source: it copies the objects that the pointers refer to, and then releases
// the hold. It is guarded by Manager.mu.
type copier struct {
	running   bool // an attempt is running or scheduled
	timer     sched.Timer
	failures  int
	err       error // of the last attempt
	remaining int64 // bytes
}

// runsCopierLocked reports whether this broker has to copy the source or release the hold. That is the task of the storage
// coordinator or, if there is none, of the unfenced broker with the lowest ID.
func (m *Manager) runsCopierLocked() bool {
	if r := m.image.Restore(); r.Lazy || (!r.NeedsSource() && r.HoldID.IsZero()) {
		return false
	}

	if id, ok := m.image.StorageCoordinator(); ok {
		return id == m.o.BrokerID
	}
	for b := range m.image.Brokers() {
		if !b.Fenced {
			return b.ID == m.o.BrokerID
		}
	}
	return false
}

func (m *Manager) startCopierLocked() {
	if !m.copier.running && m.runsCopierLocked() {
		m.copier.running = true
		m.startLocked(m.runCopier)
	}
}

// runCopier makes one attempt and schedules the next.
func (m *Manager) runCopier() {
	m.mu.Lock()
	image, copies := m.image, m.runsCopierLocked()
	if !copies {
		m.copier = copier{}
	}
	m.mu.Unlock()
	if !copies {
		return
	}

	var err error
	if r := image.Restore(); r.NeedsSource() {
		err = m.copySource(image)
	} else {
		err = m.releaseHold(r)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	c := &m.copier
	delay := m.config.Interval

	if err == nil || errors.Is(err, errNotCopied) || m.ctx.Err() != nil {
		c.failures, c.err = 0, nil
	} else {
		c.failures++
		if c.failures == reportedFailures {
			m.o.Log.Warn("The cluster still depends on the backup from which it was restored; retrying", "err", err)
		}
		if c.failures >= reportedFailures {
			c.err = err
		}
		delay = m.config.backoff(c.failures, m.random())
	}
	m.afterLocked(&c.timer, delay, m.runCopier)
}

// copySource copies the source's objects that the pointers of image refer to. Later pointers cannot refer to any others. Tiered
// topics go first, because the replicas of the rest may finish their downloads meanwhile.
func (m *Manager) copySource(image *metadata.Image) error {
	var keys, restoring []metadata.PartitionID
	var bytes int64
	for key, pointer := range image.RemoteLogs() {
		bytes += pointer.Bytes
		switch {
		case pointer.Empty():
		case m.o.Store == nil:
			return errNotCopied // there is nowhere to copy to, so the downloads must finish
		case image.Restoring(key.TopicID, key.Partition):
			restoring = append(restoring, key)
		default:
			keys = append(keys, key)
		}
	}
	keys = append(keys, restoring...)
	m.setCopyBytes(func(remaining *int64) { *remaining = bytes })

	// Objects that an earlier attempt has stored are not copied again.
	copied := map[remotelog.Object]bool{}
	if len(keys) > 0 {
		id := image.Storage().ID
		err := m.storage.Store().List(m.ctx, remotelog.DataPrefix(id), func(listed objstore.Object) error {
			if o, ok := remotelog.ParseObject(id, listed.Name); ok && o.Generation <= image.Restore().SourceGeneration {
				copied[o] = true
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	// Damage does not stop the other copies, but fails the attempt, so that the hold is not released.
	var damaged error
	err := m.o.Sched.Parallel(len(keys), copyWorkers, func(i int) error {
		err := m.copyLog(image, keys[i], copied)
		if err != nil {
			err = fmt.Errorf("failed to copy %s-%d: %w", image.TopicByID(keys[i].TopicID).Name, keys[i].Partition, err)
		}
		if damageOf(err) == nil {
			return err
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		damaged = cmp.Or(damaged, err) // the other partitions are still worth copying
		return nil
	})
	if err = cmp.Or(err, damaged); err != nil {
		return err
	}

	m.setCopyBytes(func(remaining *int64) { *remaining = 0 })
	return m.changeStorage(controller.MarkSourceCopied, struct{}{})
}

// copyLog copies the segments of one remote log, except those in copied and those that are no longer needed.
func (m *Manager) copyLog(image *metadata.Image, key metadata.PartitionID, copied map[remotelog.Object]bool) error {
	id, generation := image.Storage().ID, image.Restore().SourceGeneration
	pointer, _ := image.RemoteLog(key.TopicID, key.Partition)
	left := pointer.Bytes
	done := func(bytes int64) {
		left -= bytes
		m.setCopyBytes(func(remaining *int64) { *remaining -= bytes })
	}

	// needed reports whether the current pointer starts below end, and whether it still exists. If tiering is enabled again after
	// a removal, the new pointer starts empty, so it needs none of the source's objects.
	needed := func(end int64) (segment, log bool, err error) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if !m.runsCopierLocked() {
			return false, false, errNotCopied
		}
		now, exists := m.image.RemoteLog(key.TopicID, key.Partition)
		return end > now.StartOffset, exists, nil
	}

	if _, exists, err := needed(0); err != nil || !exists {
		done(left)
		return err
	}

	var segments []remotelog.StoredSegment
	for s, err := range m.storage.Log(id, key, pointer).StoredSegments(m.ctx) {
		if err != nil {
			return err
		}
		segments = append(segments, s)
	}

	// The newest segments go first. Once one is below the log start offset, so are all the rest.
	for _, stored := range slices.Backward(segments) {
		s := stored.Segment()
		wanted, exists, err := needed(s.End)
		if err != nil || !wanted || !exists {
			done(left)
			return err
		}

		// Objects of later generations were uploaded by this cluster.
		if s.Object.Generation <= generation && !copied[s.Object] {
			if err := m.copyObject(id, stored); err != nil {
				return err
			}
		}

		done(s.Bytes)
	}
	return nil
}

// copyObject verifies an object of the source and stores it under the same ID and generation. It shares the upload throttle.
func (m *Manager) copyObject(storageID wire.UUID, s remotelog.StoredSegment) error {
	for delay := m.throttle.Delay(); delay > 0 && m.ctx.Err() == nil; delay = m.throttle.Delay() {
		m.o.Sched.Sleep(m.ctx, min(delay, time.Second))
	}
	m.throttle.Take(int(s.Size()))

	data, err := s.Download(m.ctx)
	if err != nil {
		return err
	}
	return m.storage.Store().Put(m.ctx, s.Segment().Object.Name(storageID), data)
}

func (m *Manager) setCopyBytes(change func(remaining *int64)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.copier.remaining)
}

// releaseHold lets the source delete the backup's objects.
func (m *Manager) releaseHold(restore metadata.Restore) error {
	source, err := m.overlay.sourceStore()
	if err == nil {
		err = catalog.Release(m.ctx, source, restore.SourceID, restore.HoldID)
	}
	if err != nil {
		return fmt.Errorf("failed to release the hold on the backup in %s: %w", restore.SourceURL, err)
	}

	if err := m.changeStorage(controller.MarkHoldReleased, struct{}{}); err != nil {
		return err
	}
	m.o.Log.Info("The cluster no longer depends on the backup from which it was restored", "url", restore.SourceURL)
	return nil
}
