package quorum

import (
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// drive is the only way to change the raft state machine. It runs fn and processes raft's output under the mutex,
// then runs the resulting side effects after releasing it. If the quorum has failed or is closed, it returns that error
// without running fn.
func (q *Quorum) drive(fn func() error) error {
	q.mu.Lock()
	err := q.driveLocked(fn)
	q.updateActiveLocked()
	collected := q.effects
	q.effects = effects{}
	listeners := q.listeners
	q.mu.Unlock()

	// Callbacks may call back into the quorum. Without the mutex, the effects of concurrent calls can overtake each other:
	// raft tolerates reordered messages, and notifyRole and the listeners read the current state.
	q.runEffects(collected, listeners)
	return err
}

// driveLocked recovers from panics in raft and in this package. A violated invariant stops the quorum on this node
// without crashing the process.
func (q *Quorum) driveLocked(fn func() error) (err error) {
	if q.failed != nil {
		return q.failed
	}
	if q.stopped {
		return ErrClosed
	}

	defer func() {
		r := recover()
		if cause, ok := r.(error); ok && errors.Is(cause, ErrLostEntries) {
			q.failLocked(cause)
			err = q.failed
		} else if r != nil {
			q.log.Error("Quorum stopped: internal error", "err", r, "stack", string(debug.Stack()))
			q.failLocked(fmt.Errorf("BUG: the metadata quorum: %v", r))
			err = q.failed
		}
	}()

	// Raft may have output even if fn fails.
	err = fn()
	q.processReadyLocked()

	// A proposal derives its index from the table, so it has to wait until all of raft's output has been processed.
	if q.initialConfPending {
		q.proposeInitialConfLocked()
		q.processReadyLocked()
	}
	return err
}

// processReadyLocked processes all of raft's pending Ready batches.
func (q *Quorum) processReadyLocked() {
	for q.failed == nil && q.rn != nil && q.rn.HasReady() {
		q.handleReadyLocked(q.rn.Ready())
	}
}

// handleReadyLocked processes one raft.Ready.
func (q *Quorum) handleReadyLocked(ready raft.Ready) {
	if !raft.IsEmptyHardState(ready.HardState) {
		q.hard.Term, q.hard.Vote, q.hard.Commit = ready.GetTerm(), ready.GetVote(), ready.GetCommit()
		if q.hard.Term > maxTerm {
			panic("BUG: raft term overflow")
		}
	}

	if ready.SoftState != nil {
		q.lead, q.state = ready.SoftState.Lead, ready.SoftState.RaftState
		// Once a leader is known, the first election is over, and the survey no longer needs to delay this node's candidacy.
		q.survey.electionHeld = q.survey.electionHeld && q.lead == 0
		q.recordStateLocked()
	}
	q.updateLeadershipLocked()

	// The entries of a Ready follow its snapshot, so the table is reset first. It is updated ahead of the disk, because the
	// next Ready needs its offsets before this one has been written.
	var restore *snapshotHeader
	if !raft.IsEmptySnap(ready.Snapshot) {
		restore = q.beginRestoreLocked(ready.Snapshot)
	}
	firstBase := q.appendToTableLocked(ready.Entries)

	for _, read := range ready.ReadStates {
		q.handleConfirmedLocked(read.RequestCtx)
	}

	q.updateBackoffLocked(ready.Messages)
	for _, msg := range ready.Messages {
		switch msg.GetTo() {
		case raft.LocalAppendThread:
			q.queueLocked(appendWork{msg: msg, base: firstBase, restore: restore})
		case raft.LocalApplyThread:
			q.applyLocked(msg) // writes nothing, so it has no thread of its own
		default:
			// These messages need not wait for the disk. Raft attaches those that must, such as votes and acknowledgments, to
			// the append task, and handleStoredLocked releases them.
			if !q.mustDropLocked(msg) {
				q.effects.send = append(q.effects.send, msg)
			}
		}
	}
}

// appendToTableLocked adds new entries to the table, after truncating any conflicting suffix, and returns the base offset of
// the first one.
func (q *Quorum) appendToTableLocked(entries []*raftpb.Entry) int64 {
	if len(entries) == 0 {
		return q.table.end
	}

	first := entries[0].GetIndex()
	if first <= q.table.lastIndex() {
		if first <= q.applied {
			panic(fmt.Sprintf("BUG: entry %d would overwrite an applied entry (applied index %d)", first, q.applied))
		}
		q.table.truncate(first)
	}
	if first != q.table.lastIndex()+1 {
		panic(fmt.Sprintf("BUG: entry %d does not follow entry %d", first, q.table.lastIndex()))
	}

	base := q.table.end
	for _, e := range entries {
		h := mustHeader(e)
		q.table.append(e, h.Size(), h.Count, h.CRC)
	}
	q.countRecordsLocked(q.table.end - base)
	return base
}

// queueLocked queues a task for the append loop.
func (q *Quorum) queueLocked(task appendWork) {
	q.pending = append(q.pending, task)
	sched.Notify(q.work)
}

// updateLeadershipLocked records the start of a new leader epoch on this node, and fails pending operations if the node is
// not the leader.
func (q *Quorum) updateLeadershipLocked() {
	epoch := int32(q.hard.Term)
	recorded := len(q.leaderships) > 0 && q.leaderships[len(q.leaderships)-1].epoch == epoch
	if q.state == raft.StateLeader && !recorded {
		if len(q.leaderships) == maxLeaderships {
			q.leaderships = append(q.leaderships[:0], q.leaderships[1:]...)
		}
		q.leaderships = append(q.leaderships, leadership{epoch: epoch, committed: q.highWatermark})
		q.progress = map[uint64]*followerTimes{}
		q.electedAt = q.opts.Clock.Now()
	}

	if q.state != raft.StateLeader {
		q.failConfirmationsLocked()
		q.endConfLocked(shard.ErrUnknownOutcome)
		q.finishTransferLocked()
	}
}

// updateActiveLocked schedules a notification of the role if the active epoch has changed.
func (q *Quorum) updateActiveLocked() {
	if active := q.activeLocked(); active != q.active {
		q.active = active
		q.effects.role = true
	}
}

// finishTransferLocked signals to Close that the leadership transfer has finished.
func (q *Quorum) finishTransferLocked() {
	if q.transferDone != nil {
		close(q.transferDone)
		q.transferDone = nil
	}
}

// activeLocked returns the epoch in which this node is the active controller, or 0. A leader becomes active once an
// entry of its own term is applied, because only then are all earlier entries known to be committed.
func (q *Quorum) activeLocked() int32 {
	if q.state != raft.StateLeader || q.closing || q.stopped || q.failed != nil || q.hasAbandonedLocked() {
		return 0
	}

	if term, _ := q.table.term(q.applied); term != q.hard.Term {
		return 0
	}
	return int32(q.hard.Term)
}

// runEffects runs the side effects that must not run under the mutex.
func (q *Quorum) runEffects(collected effects, listeners []func()) {
	if len(collected.send) > 0 && q.opts.Transport != nil {
		q.opts.Transport.Send(collected.send)
	}
	for _, c := range collected.calls {
		c.done(c.err)
	}
	if collected.role {
		q.notifyRole()
	}
	if collected.committed {
		for _, fn := range listeners {
			fn()
		}
	}
	if collected.failure != nil && q.opts.Failed != nil {
		q.opts.Failed(collected.failure)
	}
}

// notifyRole notifies the role of a leadership change. Concurrent calls are serialized, and each reports the state that
// is current when it runs.
func (q *Quorum) notifyRole() {
	q.roleMu.Lock()
	defer q.roleMu.Unlock()

	// The state is read after roleMu is acquired. Otherwise a delayed call could deliver Lead after a newer Resign.
	q.mu.Lock()
	active := q.activeLocked()
	q.mu.Unlock()

	switch {
	case active == q.notifiedEpoch:
		return
	case active == 0:
		q.opts.Role.Resign()
	default:
		q.opts.Role.Lead(active)
	}
	q.notifiedEpoch = active
}

// fail stops the quorum on this node with err.
func (q *Quorum) fail(err error) {
	_ = q.drive(func() error {
		q.failLocked(err)
		return nil
	})
}

// failLocked stops the quorum on this node with err and fails the pending operations. Only the first error is kept.
func (q *Quorum) failLocked(err error) {
	if q.failed != nil {
		return
	}

	q.failed = err
	q.state, q.lead = raft.StateFollower, 0
	q.effects.failure = err

	q.failConfirmationsLocked()
	q.endConfLocked(shard.ErrUnknownOutcome)
	q.finishTransferLocked()
	if q.ticker != nil {
		q.ticker.Stop()
	}
}
