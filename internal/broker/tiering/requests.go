package tiering

import (
	"context"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// requestTimeout limits how long a client's request waits for a pointer update.
const requestTimeout = 15 * time.Second

// AdvanceStart commits offset as the log start offset of a tiered partition that this broker leads, and returns once the
// replica has applied it. It implements replica.Options.AdvanceRemoteStart for DeleteRecords. The errors wrap
// wire.NotLeaderOrFollower, wire.KafkaStorageError or wire.RequestTimedOut; the update may still take effect.
func (m *Manager) AdvanceStart(part *replica.Partition, offset int64) error {
	if !m.UsesStore() {
		return fmt.Errorf("%w: %w", wire.KafkaStorageError, errNoStore)
	}

	key := metadata.PartitionID{TopicID: part.TopicID(), Partition: part.Number()}
	return m.updateNow(key, requestTimeout, func(ctx context.Context, view *partitionView) (*update, error) {
		if view.remote.StartOffset >= offset {
			return nil, nil
		}
		if !view.leads || offset > max(view.remote.EndOffset, view.replica.HighWatermark()) { // the log was truncated since the caller's check
			return nil, wire.NotLeaderOrFollower
		}

		next, err := m.remoteLog(view).WithStart(ctx, offset)
		if err != nil {
			return nil, fmt.Errorf("%w: failed to read the manifest: %w", wire.KafkaStorageError, err)
		}
		return view.replaceWith(next, noObjects), nil
	})
}

// updateNow submits the updates that propose returns for the current state of a partition, until it returns none.
func (m *Manager) updateNow(
	key metadata.PartitionID, timeout time.Duration, propose func(context.Context, *partitionView) (*update, error),
) error {
	ctx, cancel := m.withTimeout(timeout)
	defer cancel()
	return m.updateUntil(ctx, key, propose)
}

// updateUntil is like updateNow, but gives up when ctx ends. It returns the error that propose returns in place of an update.
func (m *Manager) updateUntil(
	ctx context.Context, key metadata.PartitionID, propose func(context.Context, *partitionView) (*update, error),
) error {
	for ctx.Err() == nil {
		// The channel is taken before the state is read, so that no change in between is missed.
		changed := m.nextChange()
		m.mu.Lock()
		part := m.partitionLocked(key)
		m.mu.Unlock()
		if part == nil {
			return wire.NotLeaderOrFollower
		}

		view, current := m.view(part)
		if !view.leads && !view.recovering {
			return wire.NotLeaderOrFollower
		}

		if !current || !view.exists { // the image lacks an accepted update, or the first pointer
			m.o.Sched.Wait(ctx, changed)
			continue
		}

		proposal, err := propose(ctx, &view)
		if proposal == nil {
			return err
		}
		if m.submitAndWait(ctx, proposal) != nil {
			m.o.Sched.Sleep(ctx, retryDelay)
		}
	}
	return wire.RequestTimedOut
}

// retryDelay is the pause before a client's pointer update is prepared again.
const retryDelay = 50 * time.Millisecond

// submitAndWait returns nil once the controller has accepted an update.
func (m *Manager) submitAndWait(ctx context.Context, u *update) error {
	done := make(chan struct{})
	result := error(wire.RequestTimedOut)
	m.mu.Lock()
	m.submitLocked(u, func(err error) {
		result = err
		close(done)
	})
	m.mu.Unlock()

	// If ctx ends first, the callback may run at any time, so result is read under the mutex.
	m.o.Sched.Wait(ctx, done)
	m.mu.Lock()
	defer m.mu.Unlock()
	return result
}
