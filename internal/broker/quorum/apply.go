package quorum

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

const (
	// maxLeaderships is the number of this node's most recent leader epochs for which the committed offset is retained.
	maxLeaderships = 4
	// cacheBytes is how much of the applied log stays in memory, for followers that are slightly
	// behind.
	cacheBytes = 512 << 10
)

// applyLocked makes committed entries, which are on disk, visible. It only wakes the subscribers, which read the log themselves.
func (q *Quorum) applyLocked(msg *raftpb.Message) {
	for _, entry := range msg.GetEntries() {
		if entry.GetIndex() != q.applied+1 {
			panic(fmt.Sprintf("BUG: cannot apply entry %d after entry %d", entry.GetIndex(), q.applied))
		}
		if entry.GetType() == raftpb.EntryConfChangeV2 {
			q.applyConfLocked(entry)
		}

		q.applied = entry.GetIndex()
		q.highWatermark = q.table.endOffset(q.applied)
		q.bytesSinceSnapshot += q.table.bytes(entry.GetIndex(), entry.GetIndex())
		q.advanceLeadershipsLocked(entry.GetTerm())
		q.decideConfLocked(entry)
	}

	q.recordCommitLocked()
	q.finishRejoinLocked()

	// The responses report to raft that the entries are applied.
	for _, resp := range msg.GetResponses() {
		q.stepLocalLocked(resp)
	}

	// Applied entries are on disk and can be evicted; later entries must stay cached.
	q.table.trimCache(q.applied+1, cacheBytes)

	q.effects.committed = true
	q.initialConfPending = true
	q.wakeReadersLocked()
	q.campaignLocked()
}

// advanceLeadershipsLocked advances the committed offset of each epoch in which this node was the leader. An entry with a higher
// term freezes that offset, because the rest of the log was written by another leader.
func (q *Quorum) advanceLeadershipsLocked(term uint64) {
	for i := range q.leaderships {
		l := &q.leaderships[i]
		if uint64(l.epoch) < term {
			l.ended = true
		}
		if !l.ended {
			l.committed = q.highWatermark
		}
	}
}

// stepLocalLocked passes a response from a local storage thread to raft. The response is ignored if the node was removed
// during the write.
func (q *Quorum) stepLocalLocked(m *raftpb.Message) {
	if err := q.rn.Step(m); err != nil && !errors.Is(err, raft.ErrStepPeerNotFound) {
		panic(fmt.Sprintf("BUG: raft rejected local message %v: %v", m.GetType(), err))
	}
}

// confAtLocked returns the configuration in effect at an applied index.
func (q *Quorum) confAtLocked(index uint64) confAt {
	for i := len(q.confHistory) - 1; i >= 0; i-- {
		if q.confHistory[i].index <= index {
			return q.confHistory[i]
		}
	}
	panic(fmt.Sprintf("BUG: no configuration is known for entry %d", index))
}
