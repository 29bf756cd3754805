package replica

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// ShardLogOptions configures a shard log. Only NowMs is required.
type ShardLogOptions struct {
	NowMs func() int64 // the clock for the records' timestamps
	Codec batch.Codec  // compression codec for appended batches
	// LoadBytes is the size of each read during loading; 0 selects the default.
	LoadBytes int
	// KeptBytes returns the size of the largest buffer retained between appends
	// (group.coordinator.cached.buffer.max.bytes); nil means 1 MiB.
	KeptBytes func() int
}

// ShardLog adapts the partition for use as the log of a coordinator shard. A partition has at most one shard: only the
// most recently registered one is notified of commits.
func (p *Partition) ShardLog(opts ShardLogOptions) shard.Log {
	if opts.LoadBytes == 0 {
		opts.LoadBytes = int(config.OwnDefaultLong("offsets.load.buffer.size"))
	}
	if opts.KeptBytes == nil {
		opts.KeptBytes = func() int { return 1 << 20 }
	}
	return &shardLog{ShardLogOptions: opts, p: p}
}

// shardLog implements shard.Log with a partition of an internal topic.
type shardLog struct {
	ShardLogOptions
	p *Partition

	// Owned by the shard's event loop, which is the only appender.
	builder *batch.Builder
	buf     []byte

	// Guarded by p.mu: the last known committed offset and its leader epoch.
	epoch     int32
	committed int64
}

// Append implements shard.Log.
func (s *shardLog) Append(epoch int32, recs []shard.Record) (endOffset int64, err error) {
	leader := s.p.lead.Load()
	switch {
	case leader == nil:
		return 0, shard.ErrNotLeader
	case leader.epoch != epoch:
		return 0, shard.ErrStaleEpoch
	case len(leader.isr) < leader.minISR:
		return 0, ErrNotEnoughReplicas
	}

	check := commitlog.AppendCheck{Origin: commitlog.Coordinator, Bumped: recs[0].Txn.Bumped}
	b := s.build(recs)
	if len(b) > shard.MaxBatchBytes {
		s.builder, s.buf = nil, nil
		return 0, fmt.Errorf("%w: %d bytes exceeds the limit of %d", shard.ErrTooLarge, len(b), shard.MaxBatchBytes)
	}

	info, err := s.p.log.Append(epoch, b, check)
	// One large append must not leave its buffers allocated.
	if kept := s.KeptBytes(); cap(s.buf) > kept || (s.builder != nil && s.builder.Size() > kept) {
		s.builder, s.buf = nil, nil
	}
	if err != nil {
		return 0, shardError(s.p.report(err))
	}

	s.p.advance()
	return info.LastOffset + 1, nil
}

// build encodes the records of an Append as one batch. The buffer is reused, which is safe because the log has written
// it by the time Append returns.
func (s *shardLog) build(recs []shard.Record) []byte {
	txn, nowMs := &recs[0].Txn, s.NowMs()
	if txn.Ends() {
		return batch.BuildMarker(txn.ProducerID, txn.ProducerEpoch, batch.EndTxnMarker{
			Commit: txn.Kind == shard.Commits, CoordinatorEpoch: txn.CoordinatorEpoch,
		}, nowMs)
	}

	opts := batch.NoProducer()
	opts.Codec, opts.Level = s.Codec, batch.DefaultLevel
	if txn.Kind == shard.InTransaction {
		opts.Transactional = true
		opts.ProducerID, opts.ProducerEpoch = txn.ProducerID, txn.ProducerEpoch
	}

	if s.builder == nil {
		s.builder = batch.NewBuilder(opts)
	} else {
		s.builder.Reset(opts)
	}
	for i := range recs {
		s.builder.Append(nowMs, recs[i].Key, recs[i].Value)
	}
	s.buf = s.builder.Build(s.buf[:0])
	return s.buf
}

// shardError translates a failed append for the shard.
func shardError(err error) error {
	switch {
	case errors.Is(err, commitlog.ErrStaleEpoch):
		return fmt.Errorf("%w: %w", shard.ErrStaleEpoch, err)
	case errors.Is(err, commitlog.ErrStorage), errors.Is(err, commitlog.ErrClosed):
		return fmt.Errorf("%w: %w", shard.ErrStorage, err)
	case errors.Is(err, commitlog.ErrInvalidProducerEpoch):
		return fmt.Errorf("%w: %w", shard.ErrProducerFenced, err)
	case errors.Is(err, commitlog.ErrCoordinatorFenced):
		return fmt.Errorf("%w: %w", shard.ErrCoordinatorFenced, err)
	case errors.Is(err, commitlog.ErrRepeatedMarker):
		return fmt.Errorf("%w: %w", shard.ErrRepeatedMarker, err)
	}
	return err
}

// Committed implements shard.Log.
func (s *shardLog) Committed(epoch int32) int64 {
	// Initializing the high watermark may acquire p.mu, so it precedes the lock.
	s.p.HighWatermark()
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	// The role and the high watermark are read together. Once the epoch has ended, the high watermark may cover another
	// leader's records at the offsets of this shard's appends.
	if leader := s.p.lead.Load(); leader != nil && leader.epoch == epoch {
		s.epoch, s.committed = epoch, s.p.watermark.Load()
	}

	if s.epoch != epoch {
		return 0
	}
	return s.committed
}

// Confirm implements shard.Confirmer.
func (s *shardLog) Confirm(epoch int32, done func(error)) { s.p.Confirm(epoch, done) }

// HoldsLease implements shard.Leaseholder.
func (s *shardLog) HoldsLease() bool { return s.p.HoldsLease() }

// Confirmable implements shard.Leaseholder.
func (s *shardLog) Confirmable() bool { return s.p.Confirmable() }

// DeleteBefore implements shard.PrefixDeleter. The new start offset need not be persisted immediately, because records
// restored by a crash are simply replayed again.
func (s *shardLog) DeleteBefore(epoch int32, offset int64) error {
	if leader := s.p.lead.Load(); leader == nil || leader.epoch != epoch {
		return shard.ErrStaleEpoch
	}
	if offset > s.p.HighWatermark() {
		return ErrOffsetOutOfRange
	}

	if err := s.p.log.AdvanceStartOffset(offset); err != nil {
		return shardError(s.p.report(err))
	}
	s.p.notifyFollowers()
	return nil
}

// OnCommit implements shard.Log.
func (s *shardLog) OnCommit(fn func()) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	s.p.onCommit = fn
}

// Read implements shard.Log.
func (s *shardLog) Read(from int64, fn func(offset int64, r shard.Record) error) (next int64, err error) {
	log := s.p.log
	if log == nil {
		return from, ErrStorage
	}
	defer func() { _ = s.p.report(err) }() // a failed directory goes offline, so that another broker can load the state
	if err := log.Load(); err != nil {
		return from, err
	}

	next = max(from, log.StartOffset())
	end := log.EndOffset()
	txns, err := transactionsOf(log, next, end)
	if err != nil {
		return next, err
	}

	for next < end {
		slice, err := log.Read(next, s.LoadBytes, end, true)
		if err != nil {
			return next, err
		}
		if slice.Len() == 0 {
			return end, nil // compaction has removed the rest
		}

		b := make([]byte, slice.Len())
		// The whole slice is needed, so the callback never stops the copy early.
		err = log.CopyVerified(&slice, b, func(int) (bool, error) { return true, nil })
		after := slice.NextOffset
		slice.Release()
		if err != nil {
			return next, err
		}

		if err := eachRecord(b, next, txns, fn); err != nil {
			return next, err
		}
		next = after
	}
	return next, nil
}

// eachRecord calls fn for each record at or after offset from that is not part of an aborted transaction. b must
// contain whole batches.
func eachRecord(b []byte, from int64, txns *transactions, fn func(offset int64, r shard.Record) error) error {
	return batch.ForEach(b, func(header batch.Header, raw []byte) error {
		if header.IsControl() {
			return nil
		}
		txn, aborted := txns.of(&header)
		if aborted {
			return nil
		}

		reader, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
		if err != nil {
			return err
		}
		for reader.Next() {
			rec := reader.Record()
			if rec.Offset < from {
				continue
			}
			if err := fn(rec.Offset, shard.Record{Key: rec.Key, Value: rec.Value, Txn: txn}); err != nil {
				return err
			}
		}
		return reader.Err()
	})
}
