package share

import (
	"cmp"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The log holds a snapshot of each share partition, followed by its updates. Pruning deletes the prefix of the log up
// to the oldest snapshot that is still needed. Share partitions that rarely change get a new snapshot periodically, so
// that they do not block pruning.

// pruneTimer and snapshotTimer are the timer keys for pruning and for periodic snapshots.
type (
	pruneTimer    struct{}
	snapshotTimer struct{}
)

func (m *machine) schedulePruning() {
	m.Shard.Schedule(pruneTimer{}, m.opts.Config.PruneIntervalMs, m.Decision(nil, func(op *shard.Operation) {
		m.forgetTopics(op)

		// A deleted state is remembered for at least one full interval, unless the coordinator changes after its tombstone was pruned.
		maps.DeleteFunc(m.deleted, func(_ stateKey, e deletedState) bool { return e.offset < m.deletedBefore })
		m.deletedBefore = m.end

		m.prune(op)
		m.schedulePruning()
	}))
}

// oldestSnapshot returns the offset of the oldest current snapshot, or the end of the log if there is none.
func (m *machine) oldestSnapshot() int64 {
	oldest := m.end
	for _, s := range m.states {
		oldest = min(oldest, s.snapshotOffset)
	}
	return oldest
}

// prune deletes superseded records once the snapshots that replace them are committed.
func (m *machine) prune(op *shard.Operation) {
	needed := m.oldestSnapshot()
	if needed <= m.prunedTo {
		return
	}

	op.Then(func(err error) {
		if err == nil {
			err = m.Shard.DeleteBefore(needed)
		}
		if err != nil {
			m.log.Warn("Failed to prune old share partition state; will retry", "before", needed, "err", err)
			return
		}
		m.prunedTo = needed
	})
}

// forgetTopics deletes the state of deleted topics. This broker's metadata may be behind, so a topic must be missing in
// two consecutive passes.
func (m *machine) forgetTopics(op *shard.Operation) {
	missing := map[wire.UUID]bool{}
	for key := range m.states {
		if m.opts.Exists(key.topic, key.partition) {
			continue
		}
		missing[key.topic] = true
		if m.missing[key.topic] && len(op.Records) < maxTombstones {
			op.Append(tombstone(key))
		}
	}
	m.missing = missing
}

const (
	// maxTombstones and maxSnapshotBatches limit the size of one append. The latter counts snapshots and their state batches.
	maxTombstones      = 1_000
	maxSnapshotBatches = 10_000
	// toleratedObsolete is the number of obsolete records, in addition to one per share partition, that does not trigger new
	// snapshots.
	toleratedObsolete = 100
)

func (m *machine) scheduleSnapshots() {
	m.Shard.Schedule(snapshotTimer{}, m.opts.Config.SnapshotAfterMs, m.Decision(nil, func(op *shard.Operation) {
		m.snapshotOld(op)
		m.scheduleSnapshots()
	}))
}

// snapshotOld writes new snapshots for share partitions whose last snapshot is old, if the log is much longer than
// necessary.
func (m *machine) snapshotOld(op *shard.Operation) {
	if m.end-m.oldestSnapshot() <= int64(2*len(m.states)+toleratedObsolete) {
		return
	}

	byAge := slices.SortedFunc(maps.Keys(m.states), func(a, b stateKey) int {
		return cmp.Compare(m.states[a].snapshotOffset, m.states[b].snapshotOffset)
	})
	allowed := maxSnapshotBatches
	for _, key := range byAge {
		current := m.states[key]
		if op.NowMs-current.writtenMs < m.opts.Config.SnapshotAfterMs {
			continue
		}

		// When the append is full, the rest follows after its commit. The first snapshot is written whatever its size.
		allowed -= 1 + len(current.batches)
		if allowed < 0 && len(op.Records) > 0 {
			op.Then(func(err error) {
				if err == nil {
					m.Submit(nil, m.snapshotOld)
				}
			})
			return
		}

		next := *current
		next.snapshotEpoch++
		next.writtenMs = op.NowMs
		op.Append(next.snapshot(key))
	}
}
