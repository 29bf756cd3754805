package share

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// machine is the state machine of one partition of __share_group_state. The shard's loop owns all
// of it.
type machine struct {
	shard.Operations

	o   *Options
	log *slog.Logger

	// states is the replicated state. Only Replay changes it.
	states map[stateKey]*partitionState
	end    int64 // end offset of the replayed log
	// ended holds the last epochs of recently deleted states. Reinitializing one requires a higher epoch, because a
	// leader may still be writing with the old one.
	ended map[stateKey]endedState
	// endedBefore is the log end offset at the last cleanup of ended.
	endedBefore int64

	// kept is the log start offset after the last pruning.
	kept int64
	// missing holds the topics that were absent from the metadata at the last pruning.
	missing map[wire.UUID]bool
}

// endedState is a deleted share partition state.
type endedState struct {
	epoch  int32
	offset int64 // offset of the tombstone
}

func newMachine(number int32, o *Options) *machine {
	return &machine{
		o: o, log: o.Log.With("topic", metadata.ShareStateTopic, "partition", number), states: map[stateKey]*partitionState{},
		ended: map[stateKey]endedState{},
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
	m.kept = 0
	m.missing = nil
	m.ended, m.endedBefore = map[stateKey]endedState{}, 0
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

// unknown returns an error response if the partition is not in the metadata, or nil.
func (m *machine) unknown(it *item) *item {
	if m.o.Exists(it.topic, it.partition) {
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
	if (current != nil && current.stateEpoch > it.stateEpoch) ||
		(current == nil && m.ended[key].epoch >= it.stateEpoch && m.ended[key].epoch > 0) {
		return fenced(it, wire.FencedStateEpoch)
	}
	if failure := m.unknown(it); failure != nil {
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
	if failure := m.unknown(it); failure != nil {
		return *failure
	}

	found := item{stateEpoch: current.stateEpoch, start: current.start, runs: slices.Clone(current.runs)}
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
	if failure := m.unknown(it); failure != nil {
		return *failure
	}

	op.Append(m.change(op, key, current, it))
	return item{}
}

// change returns the record for a state change: an update or, after UpdatesPerSnapshot updates, a snapshot.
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
		start: max(it.start, current.start), complete: complete,
		createdMs: op.NowMs, writtenMs: op.NowMs,
	}

	if current.updates < m.o.Config.UpdatesPerSnapshot {
		next.addRuns(it.runs)
		return next.update(key)
	}

	next.runs = slices.Clone(current.runs)
	next.addRuns(it.runs)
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
	if failure := m.unknown(it); failure != nil {
		return *failure
	}

	current := m.states[key]
	if current == nil {
		// The epoch of a recently deleted state lets a new group with the same name choose a higher one.
		return item{stateEpoch: m.ended[key].epoch, start: noOffset, complete: unknownCount}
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
