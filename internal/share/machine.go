package share

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// machine is the state machine of one partition of __share_group_state. The shard's loop owns all
// of it.
type machine struct {
	shard.Turns

	o   *Options
	log *slog.Logger

	// states is the replicated state. Only Replay changes it.
	states map[stateKey]*partitionState
	end    int64 // of the replayed log
	// ended has the last epochs of states that were deleted not long ago. A state that begins again has a later
	// one: a leader may still be writing what became of records before.
	ended map[stateKey]endedState
	// endedBefore is the end of the log when ended was last looked through.
	endedBefore int64

	// kept is where the log begins since it was last shortened.
	kept int64
	// missing are the topics that the metadata did not have when the log was last shortened.
	missing map[wire.UUID]bool
}

// endedState is a state that was deleted.
type endedState struct {
	epoch  int32
	offset int64 // of the tombstone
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
	m.log.Log(context.Background(), level, "loaded the states of share partitions", "partitions", len(m.states))
}

// Unloaded implements shard.Machine.
func (m *machine) Unloaded(error) {
	m.ForgetTurns()
	m.states, m.end, m.kept, m.missing = map[stateKey]*partitionState{}, 0, 0, nil
	m.ended, m.endedBefore = map[stateKey]endedState{}, 0
}

// check returns why a request about a partition is refused whatever its state is, or nil.
func (m *machine) check(it *item, epochs bool) *item {
	var refusal item
	switch {
	case it.topic.IsZero():
		refusal = it.refused(wire.InvalidRequest, "The topic id cannot be null.")
	case it.partition < 0:
		refusal = it.refused(wire.InvalidRequest, "The partition id cannot be a negative number.")
	case epochs && it.leaderEpoch < 0:
		refusal = it.refused(wire.InvalidRequest, "The leader epoch cannot be a negative number.")
	case epochs && it.stateEpoch < 0:
		refusal = it.refused(wire.InvalidRequest, "The state epoch cannot be a negative number.")
	default:
		return nil
	}
	return &refusal
}

// unknown returns the refusal for a partition that the metadata do not have, or nil.
func (m *machine) unknown(it *item) *item {
	if m.o.Exists(it.topic, it.partition) {
		return nil
	}
	refusal := it.refused(wire.UnknownTopicOrPartition, wire.UnknownTopicOrPartition.Error())
	return &refusal
}

func fenced(it *item, code wire.ErrorCode) item { return it.refused(code, code.Error()) }

func (m *machine) initialize(t *shard.Turn, k stateKey, it *item) item {
	if refusal := m.check(it, true); refusal != nil {
		return *refusal
	}
	s := m.states[k]
	if s != nil && s.stateEpoch > it.stateEpoch || s == nil && m.ended[k].epoch >= it.stateEpoch && m.ended[k].epoch > 0 {
		return fenced(it, wire.FencedStateEpoch)
	}
	if refusal := m.unknown(it); refusal != nil {
		return *refusal
	}
	if s != nil && s.stateEpoch == it.stateEpoch {
		return item{} // asked again, because the answer was lost: what happened since stays
	}
	next := partitionState{stateEpoch: it.stateEpoch, start: it.start, complete: unknownCount, createdMs: t.NowMs, writtenMs: t.NowMs}
	if it.start >= 0 {
		next.complete = 0
	}
	if s != nil {
		next.snapshotEpoch, next.leaderEpoch = s.snapshotEpoch+1, s.leaderEpoch
	}
	t.Append(next.snapshot(cloned(k)))
	return item{}
}

func (m *machine) read(t *shard.Turn, k stateKey, it *item) item {
	if refusal := m.check(it, true); refusal != nil {
		return *refusal
	}
	s := m.states[k]
	switch {
	case s == nil:
		return it.refused(wire.InvalidRequest, "Read operation on uninitialized share partition not allowed.")
	case it.leaderEpoch < s.leaderEpoch:
		return fenced(it, wire.FencedLeaderEpoch)
	}
	if refusal := m.unknown(it); refusal != nil {
		return *refusal
	}
	found := item{stateEpoch: s.stateEpoch, start: s.start, runs: slices.Clone(s.runs)}
	if it.leaderEpoch > s.leaderEpoch {
		t.Append(m.change(t, k, s, &item{leaderEpoch: it.leaderEpoch, start: s.start, complete: s.complete}))
	}
	return found
}

func (m *machine) write(t *shard.Turn, k stateKey, it *item) item {
	if refusal := m.check(it, true); refusal != nil {
		return *refusal
	}
	s := m.states[k]
	switch {
	case s == nil:
		return it.refused(wire.InvalidRequest, "Write operation on uninitialized share partition not allowed.")
	case it.leaderEpoch < s.leaderEpoch:
		return fenced(it, wire.FencedLeaderEpoch)
	case it.stateEpoch != s.stateEpoch: // a higher one is of a group that was deleted
		return fenced(it, wire.FencedStateEpoch)
	}
	if refusal := m.unknown(it); refusal != nil {
		return *refusal
	}
	t.Append(m.change(t, k, s, it))
	return item{}
}

// change returns the record of a change: the change alone, or after many of them the whole state.
func (m *machine) change(t *shard.Turn, k stateKey, s *partitionState, it *item) shard.Record {
	complete := it.complete
	switch {
	case it.start < s.start:
		complete = s.complete // from before the start moved
	case it.start == s.start:
		complete = max(complete, s.complete)
	}
	next := partitionState{
		snapshotEpoch: s.snapshotEpoch, stateEpoch: s.stateEpoch, leaderEpoch: it.leaderEpoch, start: max(it.start, s.start), complete: complete,
		createdMs: t.NowMs, writtenMs: t.NowMs,
	}
	if s.updates < m.o.Config.UpdatesPerSnapshot {
		next.addRuns(it.runs)
		return next.update(k)
	}
	next.runs = slices.Clone(s.runs)
	next.addRuns(it.runs)
	next.snapshotEpoch++
	return next.snapshot(k)
}

func (m *machine) delete(t *shard.Turn, k stateKey, it *item) item {
	if refusal := m.check(it, false); refusal != nil {
		return *refusal
	}
	if m.states[k] != nil {
		t.Append(tombstone(k))
	}
	return item{}
}

func (m *machine) summary(_ *shard.Turn, k stateKey, it *item) item {
	if refusal := m.check(it, false); refusal != nil {
		return *refusal
	}
	if refusal := m.unknown(it); refusal != nil {
		return *refusal
	}
	s := m.states[k]
	if s == nil {
		return item{stateEpoch: m.ended[k].epoch, start: noOffset, complete: unknownCount}
	}
	return item{stateEpoch: s.stateEpoch, leaderEpoch: s.leaderEpoch, start: s.start, complete: s.complete}
}

// cloned is the key without the request's memory, for a map.
func cloned(k stateKey) stateKey {
	k.group = strings.Clone(k.group)
	return k
}

const (
	// noOffset is the start of a share partition that nobody has read from yet: the group's
	// share.auto.offset.reset decides.
	noOffset = -1
	// unknownCount stands for a number of records that is not known.
	unknownCount = -1
)
