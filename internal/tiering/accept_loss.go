package tiering

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/remote/remotelog"
	"github.com/brolga-io/brolga/internal/wire"
)

const (
	// acceptLossTimeout limits the search for damage, and any upload.
	acceptLossTimeout = 10 * time.Minute
	// scrubBytes is how much of a remote log is searched for corrupt batches. Beyond that, the search covers the indexes,
	// and the segment on which a consumer has last failed.
	scrubBytes = 256 << 20
)

// AcceptLoss finds the records of a partition that are in neither the remote log nor this leader's local log. Once the
// request confirms the result, it raises the log start offset past them, and uploads the local records of a damaged
// segment again. A store that is unavailable results in an error, never in a loss.
func (m *Manager) AcceptLoss(q adminapi.AcceptLoss) (loss adminapi.Loss, err error) {
	p, release, err := m.suspendUploads(q)
	if err != nil {
		return loss, err
	}
	defer release()
	confirmed, proposed := q.ConfirmedOffset != 0 || q.Reupload, false
	err = m.updateNow(p.key, acceptLossTimeout, func(ctx context.Context, v *view) (*update, error) {
		found, err := m.findLoss(ctx, v)
		switch {
		case err != nil:
			return nil, wire.Errorf(wire.KafkaStorageError, "Cannot tell whether records are lost: %v.", err)
		case proposed && (found.Reason == "" || found.From >= loss.To && loss.To > loss.From):
			return nil, nil
		}
		if loss = found; !confirmed || loss.Reason == "" {
			return nil, nil
		}
		if loss.To != q.ConfirmedOffset {
			return nil, wire.Errorf(wire.InvalidRequest, "The unreadable records now end at offset %d instead of %d. Run the command again.",
				loss.To, q.ConfirmedOffset)
		}
		proposed = true
		return m.abandon(ctx, v, loss)
	})
	if err == nil && proposed {
		m.o.Log.Error("Abandoned unreadable records at an operator's request", "topic", q.Topic, "partition", q.Partition,
			"from", loss.From, "logStartOffset", loss.To, "reason", loss.Reason)
	}
	return loss, err
}

// suspendUploads keeps uploads from changing the pointer until release is called. It also limits the broker to one search at
// a time.
func (m *Manager) suspendUploads(q adminapi.AcceptLoss) (p *partition, release func(), _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.image.TopicByName(q.Topic)
	if t == nil || t.Partition(q.Partition) == nil {
		return nil, nil, wire.Errorf(wire.UnknownTopicOrPartition, "Partition %s-%d does not exist.", q.Topic, q.Partition)
	}
	key := metadata.RemoteLogKey{TopicID: t.ID, Partition: q.Partition}
	_, isTiered := m.image.RemoteLog(t.ID, q.Partition)
	switch p = m.partitionLocked(key); {
	case !isTiered:
		return nil, nil, wire.Errorf(wire.InvalidRequest, "Partition %s-%d has no remote log.", q.Topic, q.Partition)
	case p == nil:
		return nil, nil, wire.NotLeaderOrFollower
	case m.suspended != nil:
		return nil, nil, wire.Errorf(wire.InvalidRequest, "This broker is still examining a partition of %s.", m.suspended.topic.name)
	}
	m.suspended = p
	return p, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.suspended = nil
	}, nil
}

// findLoss returns the range from the log start offset to the last unreadable record. Its Reason is empty if there is
// nothing to do.
func (m *Manager) findLoss(ctx context.Context, v *view) (adminapi.Loss, error) {
	start, end, local := v.remote.StartOffset, v.remote.EndOffset, v.log.LocalStartOffset()
	loss := adminapi.Loss{From: start, To: start}
	if v.recovering {
		local = end // the local log is about to be replaced
	}
	if local > end {
		loss.To, loss.Reason = local, fmt.Sprintf("offsets %d to %d are in neither the remote log nor the leader's log", end, local-1)
		return loss, nil
	}
	if err := m.checkOwnStore(ctx); err != nil {
		return loss, err
	}
	log := m.remoteLog(v)
	d, err := log.FindDamage(ctx, local, scrubBytes)
	if err == nil && d == nil {
		// Damage to local records is repaired automatically, unless it affects the manifest.
		err = log.Verify(ctx, end-1, end)
		if errors.As(err, &d) && d.From <= max(start, local) {
			err = nil
		} else if d != nil {
			d, err = nil, nil
		}
	}
	if d != nil {
		loss.To, loss.Reupload, loss.Reason = max(start, min(d.To, local)), d.To > local, d.Error()
	}
	return loss, err
}

// abandon returns the update that accepts a loss.
func (m *Manager) abandon(ctx context.Context, v *view, loss adminapi.Loss) (u *update, err error) {
	if loss.Reupload {
		remote := v.remote
		remote.StartOffset = loss.To
		u, err = m.reupload(ctx, v, remote, loss.To)
	} else {
		var next metadata.RemoteLog
		if next, err = m.remoteLog(v).WithStart(ctx, loss.To); err == nil {
			u = v.replaceWith(next, noObjects)
			u.repairs = true
		}
	}
	if err != nil {
		return nil, wire.Errorf(wire.KafkaStorageError, "Failed to update the remote log: %v.", err)
	}
	return u, nil
}

// damageOf returns the damage that an error reports, or nil.
func damageOf(err error) *remotelog.DamageError {
	d, _ := errors.AsType[*remotelog.DamageError](err)
	return d
}
