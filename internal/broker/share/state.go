package share

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// stateKey identifies a share partition, that is, a topic partition as consumed by one share group.
type stateKey struct {
	group     string
	topic     wire.UUID
	partition int32
}

// partitionState is the stored state of a share partition.
type partitionState struct {
	// snapshotEpoch counts the snapshots. An update applies to the snapshot with the same epoch.
	snapshotEpoch int32
	// stateEpoch is the group epoch at which the state was initialized. Altering offsets reinitializes it.
	stateEpoch  int32
	leaderEpoch int32 // epoch of the latest partition leader that has read the state
	start       int64 // start offset; noOffset if not chosen yet
	complete    int32 // number of completed records at or after start; unknownCount if unknown
	// batches and pending are the state batches. Merging an update into many would move them all, so its batches are pending at first.
	batches, pending stateBatches
	createdMs        int64
	writtenMs        int64

	updates int // number of updates since the last snapshot
	// snapshotOffset is the log offset of the last snapshot. Earlier records for this share partition are obsolete.
	snapshotOffset int64
}

// batchesPerUpdate spreads the cost of a large state over its updates. A merge or a snapshot waits for one update for this many batches.
const batchesPerUpdate = 16

// merged returns the state batches from the start offset on, including the pending ones, in a new slice. It makes one pass over them.
func (s *partitionState) merged() stateBatches {
	pending := slices.Clone(s.pending)
	slices.SortFunc(pending, func(a, b stateBatch) int { return cmp.Compare(a.first, b.first) })

	all, rest := make(stateBatches, 0, len(s.batches)+len(pending)), s.batches
	for _, b := range pending {
		for len(rest) > 0 && rest[0].first-1 <= b.last {
			all, rest = append(all, rest[0]), rest[1:]
		}
		all = all.merge(b)
	}
	return append(all, rest...).from(s.start)
}

// snapshot returns a ShareSnapshot record (version 0) with the whole state.
func (s *partitionState) snapshot(k stateKey) shard.Record {
	v := wire.ShareSnapshotValue{
		SnapshotEpoch: s.snapshotEpoch, StateEpoch: s.stateEpoch, LeaderEpoch: s.leaderEpoch, StartOffset: s.start,
		DeliveryCompleteCount: s.complete, CreateTimestamp: s.createdMs, WriteTimestamp: s.writtenMs,
	}
	for _, r := range s.merged() {
		v.StateBatches = append(v.StateBatches, wire.ShareSnapshotValueStateBatch{
			FirstOffset: r.first, LastOffset: r.last, DeliveryState: r.state, DeliveryCount: r.count,
		})
	}
	return shard.Record{Key: snapshotKey(k), Value: wire.AppendCoordinatorValue(nil, &v, 0)}
}

func snapshotKey(k stateKey) []byte {
	return wire.AppendCoordinatorKey(nil, &wire.ShareSnapshotKey{GroupId: k.group, TopicId: k.topic, Partition: k.partition})
}

// update returns a ShareUpdate record (version 0) with the state batches in s. It has neither the state epoch nor the timestamps.
func (s *partitionState) update(k stateKey) shard.Record {
	v := wire.ShareUpdateValue{
		SnapshotEpoch: s.snapshotEpoch, LeaderEpoch: s.leaderEpoch, StartOffset: s.start, DeliveryCompleteCount: s.complete,
	}
	for _, r := range s.merged() {
		v.StateBatches = append(v.StateBatches, wire.ShareUpdateValueStateBatch{
			FirstOffset: r.first, LastOffset: r.last, DeliveryState: r.state, DeliveryCount: r.count,
		})
	}
	return shard.Record{
		Key:   wire.AppendCoordinatorKey(nil, &wire.ShareUpdateKey{GroupId: k.group, TopicId: k.topic, Partition: k.partition}),
		Value: wire.AppendCoordinatorValue(nil, &v, 0),
	}
}

// tombstone returns the record that deletes the state.
func tombstone(k stateKey) shard.Record { return shard.Record{Key: snapshotKey(k)} }

// errBadRecord is returned for a record that does not match its type's format.
var errBadRecord = errors.New("malformed record")

// apply applies one record without retaining its slices.
func (m *machine) apply(offset int64, record shard.Record) error {
	key, err := wire.DecodeShareRecordKey(record.Key)
	if errors.Is(err, wire.ErrUnknownRecordType) {
		return nil // written by a later release
	}
	if err != nil {
		return fmt.Errorf("%w: key: %w", errBadRecord, err)
	}

	var value wire.Record
	if record.Value != nil {
		if value, _, err = wire.DecodeShareRecordValue(key.RecordType(), record.Value); err != nil {
			return fmt.Errorf("%w: type %d: %w", errBadRecord, key.RecordType(), err)
		}
	}

	switch k := key.(type) {
	case *wire.ShareSnapshotKey:
		v, _ := value.(*wire.ShareSnapshotValue)
		m.applySnapshot(offset, cloned(stateKey{k.GroupId, k.TopicId, k.Partition}), v)
	case *wire.ShareUpdateKey:
		if v, ok := value.(*wire.ShareUpdateValue); ok {
			m.applyUpdate(stateKey{k.GroupId, k.TopicId, k.Partition}, v)
		}
	}
	return nil
}

// applySnapshot replaces the state of a share partition, or deletes it if the value is nil.
func (m *machine) applySnapshot(offset int64, key stateKey, value *wire.ShareSnapshotValue) {
	if value == nil {
		if old := m.states[key]; old != nil {
			m.deleted[key] = deletedState{epoch: old.stateEpoch, offset: offset}
		}
		delete(m.states, key)
		return
	}

	next := &partitionState{
		snapshotEpoch: value.SnapshotEpoch, stateEpoch: value.StateEpoch, leaderEpoch: value.LeaderEpoch, start: value.StartOffset,
		complete: value.DeliveryCompleteCount, createdMs: value.CreateTimestamp, writtenMs: value.WriteTimestamp, snapshotOffset: offset,
	}
	if old := m.states[key]; old != nil {
		next.leaderEpoch = max(next.leaderEpoch, old.leaderEpoch) // Kafka writes 0 when it reinitializes a state
	}

	for _, b := range value.StateBatches {
		next.batches = next.batches.merge(stateBatch{b.FirstOffset, b.LastOffset, b.DeliveryState, b.DeliveryCount})
	}

	m.states[key] = next
	delete(m.deleted, key)
}

// applyUpdate applies an update. An update whose snapshot has been pruned is ignored, because a newer snapshot follows.
func (m *machine) applyUpdate(key stateKey, value *wire.ShareUpdateValue) {
	current := m.states[key]
	if current == nil {
		return
	}

	current.leaderEpoch = max(current.leaderEpoch, value.LeaderEpoch)
	current.start = max(current.start, value.StartOffset)
	current.complete = value.DeliveryCompleteCount

	for _, b := range value.StateBatches {
		current.pending = append(current.pending, stateBatch{b.FirstOffset, b.LastOffset, b.DeliveryState, b.DeliveryCount})
	}
	if len(current.pending) >= len(current.batches)/batchesPerUpdate {
		current.batches, current.pending = current.merged(), nil
	}
	current.updates++
}
