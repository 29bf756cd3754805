package quorum

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/batch"
	"go.etcd.io/raft/v3"
)

var (
	_ shard.Log       = (*Quorum)(nil)
	_ shard.Confirmer = (*Quorum)(nil)
)

// Append implements shard.Log: it proposes the records as one raft entry. Their timestamp is
// the current time.
func (q *Quorum) Append(epoch int32, records []shard.Record) (endOffset int64, err error) {
	data, err := q.buildBatch(records)
	if err != nil {
		return 0, err
	}

	var before uint64
	err = q.drive(func() error {
		before = q.table.lastIndex()
		err := q.proposeLocked(epoch, data)
		if err == nil {
			q.recordProposalLocked(before + 1)
		}
		return err
	})
	if err != nil {
		return 0, appendError(err)
	}

	// The entry gets its offsets only when drive processes raft's output, after the function above has returned. The mutex has
	// been released since, so the index may hold another leader's entry.
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.proposedEndLocked(epoch, before+1)
}

// proposedEndLocked returns the end offset of the entry that was just proposed. It returns shard.ErrNotLeader if
// another leader has already overwritten the entry.
func (q *Quorum) proposedEndLocked(epoch int32, index uint64) (int64, error) {
	if term, ok := q.table.term(index); !ok || term != uint64(epoch) {
		return 0, shard.ErrNotLeader
	}
	return q.table.endOffset(index), nil
}

// buildBatch builds the entry's data: a single batch whose offset and epoch each voter sets when it stores the entry.
func (q *Quorum) buildBatch(records []shard.Record) ([]byte, error) {
	if len(records) == 0 {
		panic("BUG: append without records")
	}

	builder := batch.NewBuilder(batch.NoProducer())
	nowMs := sched.WallMs(q.opts.Clock)
	for _, r := range records {
		builder.Append(nowMs, r.Key, r.Value)
	}

	data := builder.Build(nil)
	if len(data) > q.opts.MaxBatchBytes {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", shard.ErrTooLarge, len(data), q.opts.MaxBatchBytes)
	}
	return data, nil
}

// proposeLocked proposes an entry if this node is the active controller in epoch.
func (q *Quorum) proposeLocked(epoch int32, data []byte) error {
	switch active := q.activeLocked(); {
	case active > epoch:
		return shard.ErrStaleEpoch
	case active != epoch || active == 0:
		return shard.ErrNotLeader
	}
	return q.rn.Propose(data)
}

// appendError maps a proposal error to the corresponding shard error.
func appendError(err error) error {
	switch {
	case errors.Is(err, raft.ErrProposalDropped):
		return shard.ErrOverloaded // too much is uncommitted, or a leadership transfer is in progress
	case errors.Is(err, shard.ErrNotLeader), errors.Is(err, shard.ErrStaleEpoch), errors.Is(err, ErrClosed):
		return err
	}
	return fmt.Errorf("%w: %w", shard.ErrStorage, err)
}

// Committed implements shard.Log.
func (q *Quorum) Committed(epoch int32) int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range q.leaderships {
		if q.leaderships[i].epoch == epoch {
			return q.leaderships[i].committed
		}
	}
	return 0
}

// OnCommit implements shard.Log.
func (q *Quorum) OnCommit(fn func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	// Copy the slice, because runEffects may be iterating over it without the mutex.
	q.listeners = append(q.listeners[:len(q.listeners):len(q.listeners)], fn)
}

// HighWatermark returns the exclusive offset up to which the log is committed and readable on this node.
func (q *Quorum) HighWatermark() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.highWatermark
}

// Read implements shard.Log. It replays the latest snapshot, if one is needed, and then the committed log. By the time
// Role.Lead is called, the whole local log is committed.
func (q *Quorum) Read(from int64, fn func(offset int64, r shard.Record) error) (next int64, err error) {
	q.mu.Lock()
	// The pin is taken together with the choice of the snapshot, so that adoptSnapshot keeps the log that follows it while it
	// is read without the mutex.
	q.pins++
	end := q.highWatermark
	snapshot := q.snapshotForLocked(from)
	q.mu.Unlock()
	defer q.unpin()

	if snapshot != nil {
		last := snapshot.ID.EndOffset - 1
		_, err := walkSnapshot(q.opts.FS, q.opts.Dir, snapshot.ID, "", func(value []byte) error {
			return fn(last, shard.Record{Value: value})
		})
		if err != nil {
			return 0, err
		}
		from = snapshot.ID.EndOffset
	}

	for from < end {
		raw, err := q.readCommitted(from, scanBytes, end)
		if err != nil {
			return 0, err
		}
		if from, err = eachRecord(raw, from, fn); err != nil {
			return 0, err
		}
	}
	return end, nil
}

// snapshotForLocked returns the snapshot that a reader must load first because from is 0 or is below the start of the
// log. It returns nil if no snapshot is needed or none exists.
func (q *Quorum) snapshotForLocked(from int64) *snapshotHeader {
	n := len(q.snapshots)
	if n == 0 || (from > 0 && from >= q.table.anchor.endOffset) {
		return nil
	}
	return &q.snapshots[n-1]
}

// eachRecord calls fn for the data records of whole batches and returns the offset after the last batch.
func eachRecord(raw []byte, from int64, fn func(offset int64, reader shard.Record) error) (int64, error) {
	err := batch.ForEach(raw, func(header batch.Header, b []byte) error {
		from = header.NextOffset()
		if header.IsControl() {
			return nil
		}

		r, err := batch.NewReader(b, batch.OutputCap(len(b)))
		if err != nil {
			return err
		}
		for r.Next() {
			rec := r.Record()
			if err := fn(rec.Offset, shard.Record{Key: rec.Key, Value: rec.Value}); err != nil {
				return err
			}
		}
		return r.Err()
	})
	return from, err
}

// Confirm implements shard.Confirmer using raft's ReadIndex, in which a majority confirms that this node is still the
// leader. A sole voter needs no confirmation.
func (q *Quorum) Confirm(epoch int32, done func(err error)) {
	err := q.drive(func() error {
		if q.activeLocked() != epoch {
			return shard.ErrNotLeader
		}

		q.confirmationSeq++
		q.confirmations[q.confirmationSeq] = done
		q.rn.ReadIndex(binary.BigEndian.AppendUint64(nil, q.confirmationSeq))
		return nil
	})
	if err != nil {
		done(shard.ErrNotLeader)
	}
}

// handleConfirmedLocked completes the confirmation identified by ctx.
func (q *Quorum) handleConfirmedLocked(ctx []byte) {
	if len(ctx) != 8 {
		return
	}
	q.endConfirmationLocked(binary.BigEndian.Uint64(ctx), nil)
}

func (q *Quorum) endConfirmationLocked(seq uint64, err error) {
	if done := q.confirmations[seq]; done != nil {
		delete(q.confirmations, seq)
		q.effects.calls = append(q.effects.calls, call{done, err})
	}
}

// failConfirmationsLocked fails all pending confirmations with shard.ErrNotLeader.
func (q *Quorum) failConfirmationsLocked() {
	for seq := range q.confirmations {
		q.endConfirmationLocked(seq, shard.ErrNotLeader)
	}
}
