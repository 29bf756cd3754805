package share

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/invariant"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// machine is the state machine of one partition of __share_group_state. The shard's loop owns all
// of it.
type machine struct {
	shard.Operations

	opts *Options
	log  *slog.Logger

	// states is the replicated state. Only Replay changes it.
	states map[stateKey]*partitionState
	end    int64 // end offset of the replayed log
	// deleted holds the last epochs of recently deleted states. Reinitializing one requires a higher epoch, because a
	// leader may still be writing with the old one.
	deleted map[stateKey]deletedState
	// deletedBefore is the log end offset at the last cleanup of deleted.
	deletedBefore int64

	// prunedTo is the log start offset after the last pruning.
	prunedTo int64
	// missing holds the topics that were absent from the metadata at the last pruning.
	missing map[wire.UUID]bool
	// reminding is set while the timer of scheduleReminder runs.
	reminding bool
}

// deletedState is a deleted share partition state.
type deletedState struct {
	epoch  int32
	offset int64 // offset of the tombstone
}

func newMachine(number int32, o *Options) *machine {
	return &machine{
		opts: o, log: o.Log.With("topic", metadata.ShareStateTopic, "partition", number), states: map[stateKey]*partitionState{},
		deleted: map[stateKey]deletedState{},
	}
}

// Replay implements shard.Machine.
func (m *machine) Replay(offset int64, r shard.Record) error {
	m.end = offset + 1
	return m.apply(offset, r)
}

// Loaded implements shard.Machine.
func (m *machine) Loaded(int64) {
	m.schedulePruning()
	m.scheduleSnapshots()
	m.scheduleReminder()

	level := slog.LevelDebug // most partitions are empty
	if len(m.states) > 0 {
		level = slog.LevelInfo
	}
	m.log.Log(context.Background(), level, "Finished loading share partition state", "partitions", len(m.states))
}

// Unloaded implements shard.Machine.
func (m *machine) Unloaded(error) {
	m.ForgetOperations()
	m.states = map[stateKey]*partitionState{}
	m.end = 0
	m.prunedTo = 0
	m.missing = nil
	m.reminding = false
	m.deleted = map[stateKey]deletedState{}
	m.deletedBefore = 0
}

// check performs the validation that does not depend on the partition's state, including that of the epochs if checkEpochs is set.
// It returns an error response, or nil.
func (m *machine) check(it *item, checkEpochs bool) *item {
	var failure item
	switch {
	case it.topic.IsZero():
		failure = it.failed(wire.InvalidRequest, "The topic id cannot be null.")
	case it.partition < 0:
		failure = it.failed(wire.InvalidRequest, "The partition id cannot be a negative number.")
	case checkEpochs && it.leaderEpoch < 0:
		failure = it.failed(wire.InvalidRequest, "The leader epoch cannot be a negative number.")
	case checkEpochs && it.stateEpoch < 0:
		failure = it.failed(wire.InvalidRequest, "The state epoch cannot be a negative number.")
	default:
		return nil
	}
	return &failure
}

// checkExists returns an error response if the partition is not in the metadata, or nil.
func (m *machine) checkExists(it *item) *item {
	if m.opts.Exists(it.topic, it.partition) {
		return nil
	}
	failure := it.failed(wire.UnknownTopicOrPartition, wire.UnknownTopicOrPartition.Error())
	return &failure
}

func fenced(it *item, code wire.ErrorCode) item { return it.failed(code, code.Error()) }

// initialize creates the state of a share partition, or replaces it if the request has a higher state epoch.
func (m *machine) initialize(op *shard.Operation, key stateKey, it *item) item {
	if failure := m.check(it, true); failure != nil {
		return *failure
	}

	current := m.states[key]
	deletedEpoch := m.deleted[key].epoch // 0 if no deleted state is remembered
	belowCurrent := current != nil && it.stateEpoch < current.stateEpoch
	notAboveDeleted := current == nil && deletedEpoch > 0 && it.stateEpoch <= deletedEpoch
	if belowCurrent || notAboveDeleted {
		return fenced(it, wire.FencedStateEpoch)
	}
	if failure := m.checkExists(it); failure != nil {
		return *failure
	}

	if current != nil && current.stateEpoch == it.stateEpoch {
		return item{} // a retry after a lost response; keep any later changes
	}

	next := partitionState{stateEpoch: it.stateEpoch, start: it.start, complete: unknownCount, createdMs: op.NowMs, writtenMs: op.NowMs}
	if it.start >= 0 {
		next.complete = 0
	}
	if current != nil {
		next.snapshotEpoch, next.leaderEpoch = current.snapshotEpoch+1, current.leaderEpoch
		invariant.Check(func() error { return next.checkInvariants(current) })
	}
	op.Append(next.snapshot(cloned(key)))
	return item{}
}

// read returns the state of a share partition. It stores a higher leader epoch, which fences the writes of earlier leaders.
func (m *machine) read(op *shard.Operation, key stateKey, it *item) item {
	if failure := m.check(it, true); failure != nil {
		return *failure
	}

	current := m.states[key]
	switch {
	case current == nil:
		return it.failed(wire.InvalidRequest, "Read operation on uninitialized share partition not allowed.")
	case it.leaderEpoch < current.leaderEpoch:
		return fenced(it, wire.FencedLeaderEpoch)
	}
	if failure := m.checkExists(it); failure != nil {
		return *failure
	}

	found := item{stateEpoch: current.stateEpoch, start: current.start, batches: current.merged()}
	if it.leaderEpoch > current.leaderEpoch {
		op.Append(m.change(op, key, current, &item{leaderEpoch: it.leaderEpoch, start: current.start, complete: current.complete}))
	}
	return found
}

// write merges a leader's changes into the state of a share partition.
func (m *machine) write(op *shard.Operation, key stateKey, it *item) item {
	if failure := m.check(it, true); failure != nil {
		return *failure
	}

	current := m.states[key]
	switch {
	case current == nil:
		return it.failed(wire.InvalidRequest, "Write operation on uninitialized share partition not allowed.")
	case it.leaderEpoch < current.leaderEpoch:
		return fenced(it, wire.FencedLeaderEpoch)
	case it.stateEpoch != current.stateEpoch: // a higher epoch belongs to a deleted group
		return fenced(it, wire.FencedStateEpoch)
	}
	if failure := m.checkExists(it); failure != nil {
		return *failure
	}

	if hasArchiving(it.batches) {
		m.scheduleReminder()
	}
	op.Append(m.change(op, key, current, it))
	return item{}
}

// change returns the record for a state change: an update or, after at least UpdatesPerSnapshot updates, a snapshot.
func (m *machine) change(op *shard.Operation, key stateKey, current *partitionState, it *item) shard.Record {
	complete := it.complete
	switch {
	case it.start < current.start:
		complete = current.complete // the request's count refers to an older start offset
	case it.start == current.start:
		complete = max(complete, current.complete)
	}

	next := partitionState{
		snapshotEpoch: current.snapshotEpoch, stateEpoch: current.stateEpoch, leaderEpoch: it.leaderEpoch,
		start: max(it.start, current.start), complete: complete, pending: it.batches,
		createdMs: op.NowMs, writtenMs: op.NowMs,
	}
	invariant.Check(func() error { return next.checkInvariants(current) })

	if current.updates < max(m.opts.Config.UpdatesPerSnapshot, len(current.batches)/batchesPerUpdate) {
		return next.update(key)
	}

	next.batches, next.pending = current.batches, slices.Concat(current.pending, it.batches)
	next.snapshotEpoch++
	return next.snapshot(key)
}

// delete deletes the state of a share partition, if there is any. It also accepts partitions that are no longer in the metadata.
func (m *machine) delete(op *shard.Operation, key stateKey, it *item) item {
	if failure := m.check(it, false); failure != nil {
		return *failure
	}
	if m.states[key] != nil {
		op.Append(tombstone(key))
	}
	return item{}
}

// summary returns the state of a share partition without its batches.
func (m *machine) summary(_ *shard.Operation, key stateKey, it *item) item {
	if failure := m.check(it, false); failure != nil {
		return *failure
	}
	if failure := m.checkExists(it); failure != nil {
		return *failure
	}

	current := m.states[key]
	if current == nil {
		// The epoch of a recently deleted state lets a new group with the same name choose a higher one.
		return item{stateEpoch: m.deleted[key].epoch, start: noOffset, complete: unknownCount}
	}
	return item{stateEpoch: current.stateEpoch, leaderEpoch: current.leaderEpoch, start: current.start, complete: current.complete}
}

// cloned returns a copy of the key that does not alias the request buffer.
func cloned(k stateKey) stateKey {
	k.group = strings.Clone(k.group)
	return k
}

const (
	// noOffset is the start offset of a share partition that has not been consumed yet. The leader resolves it using
	// share.auto.offset.reset.
	noOffset = -1
	// unknownCount is the DeliveryCompleteCount if it is unknown.
	unknownCount = -1
)
