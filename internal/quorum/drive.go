package quorum

import (
	"fmt"
	"runtime/debug"

	"github.com/brolga-io/brolga/internal/shard"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// drive is the only way to call raft's core. It runs fn under the mutex, collects what raft
// wants done, and does the rest without the mutex.
func (q *Quorum) drive(fn func() error) error {
	q.mu.Lock()
	err := q.driveLocked(fn)
	q.noteActiveLocked()
	fx := q.effects
	q.effects = effects{}
	listeners := q.listeners
	q.mu.Unlock()
	q.runEffects(fx, listeners)
	return err
}

// driveLocked recovers panics of raft and of this package: a broken invariant ends this node's
// part in the quorum, and the process continues without it.
func (q *Quorum) driveLocked(fn func() error) (err error) {
	if q.failed != nil {
		return q.failed
	}
	if q.stopped {
		return ErrClosed
	}
	defer func() {
		if r := recover(); r != nil {
			q.log.Error("the quorum gave up on a bug", "err", r, "stack", string(debug.Stack()))
			q.failLocked(fmt.Errorf("BUG: the metadata quorum: %v", r))
			err = q.failed
		}
	}()
	err = fn()
	q.processReadyLocked()
	if q.share {
		q.shareDirectoriesLocked()
		q.processReadyLocked()
	}
	return err
}

// processReadyLocked processes everything that raft wants done.
func (q *Quorum) processReadyLocked() {
	for q.failed == nil && q.rn != nil && q.rn.HasReady() {
		q.readyLocked(q.rn.Ready())
	}
}

// readyLocked processes one Ready of raft.
func (q *Quorum) readyLocked(rd raft.Ready) {
	if !raft.IsEmptyHardState(rd.HardState) {
		q.hard.Term, q.hard.Vote, q.hard.Commit = rd.GetTerm(), rd.GetVote(), rd.GetCommit()
		if q.hard.Term > maxTerm {
			panic("BUG: raft's terms are used up")
		}
	}
	if rd.SoftState != nil {
		q.lead, q.state = rd.SoftState.Lead, rd.SoftState.RaftState
		q.survey.holding = q.survey.holding && q.lead == 0
		q.noteStateLocked()
	}
	q.leadershipLocked()
	var restore *snapshotHeader
	if !raft.IsEmptySnap(rd.Snapshot) {
		restore = q.restoreLocked(rd.Snapshot)
	}
	firstBase := q.appendLocked(rd.Entries)
	for _, rs := range rd.ReadStates {
		q.confirmedLocked(rs.RequestCtx)
	}
	q.noteCandidacyLocked(rd.Messages)
	for _, m := range rd.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			q.queueLocked(appendWork{msg: m, base: firstBase, restore: restore})
		case raft.LocalApplyThread:
			q.applyLocked(m)
		default:
			if !q.withheldLocked(m) {
				q.effects.send = append(q.effects.send, m)
			}
		}
	}
}

// appendLocked adds new entries to the table, after truncating a tail that they replace, and
// returns the base offset of the first one.
func (q *Quorum) appendLocked(entries []*raftpb.Entry) int64 {
	if len(entries) == 0 {
		return q.table.end
	}
	first := entries[0].GetIndex()
	if first <= q.table.lastIndex() {
		if first <= q.applied {
			panic(fmt.Sprintf("BUG: entry %d would replace an applied one, applied %d", first, q.applied))
		}
		q.table.truncate(first)
	}
	if first != q.table.lastIndex()+1 {
		panic(fmt.Sprintf("BUG: entry %d after entry %d", first, q.table.lastIndex()))
	}
	base := q.table.end
	for _, e := range entries {
		h := mustHeader(e)
		q.table.append(e, h.Size(), h.Count, h.CRC)
	}
	q.noteRecordsLocked(q.table.end - base)
	return base
}

// queueLocked queues a task for the append loop.
func (q *Quorum) queueLocked(w appendWork) {
	q.pending = append(q.pending, w)
	select {
	case q.work <- struct{}{}:
	default:
	}
}

// leadershipLocked notes when a leadership begins, and cleans up after one that has ended.
func (q *Quorum) leadershipLocked() {
	epoch := int32(q.hard.Term)
	if q.state == raft.StateLeader && (len(q.led) == 0 || q.led[len(q.led)-1].epoch != epoch) {
		if len(q.led) == maxLed {
			q.led = append(q.led[:0], q.led[1:]...)
		}
		q.led = append(q.led, leadership{epoch: epoch, committed: q.high})
		q.progress = map[uint64]*followerTimes{}
	}
	if q.state != raft.StateLeader {
		q.dropReadsLocked()
		q.endConfLocked(shard.ErrUnknownOutcome)
		q.handedLocked()
	}
}

// noteActiveLocked makes sure that the role learns of a change.
func (q *Quorum) noteActiveLocked() {
	if active := q.activeLocked(); active != q.active {
		q.active, q.effects.role = active, true
	}
}

// handedLocked tells Close that leadership has left this node.
func (q *Quorum) handedLocked() {
	if q.handed != nil {
		close(q.handed)
		q.handed = nil
	}
}

// activeLocked returns the epoch in which this node is the active controller, or 0. It is
// active once an entry of its own term has been applied, because only then is everything older
// known to be committed.
func (q *Quorum) activeLocked() int32 {
	if q.state != raft.StateLeader || q.closing || q.stopped || q.failed != nil || q.gaveUpLocked() {
		return 0
	}
	if term, _ := q.table.term(q.applied); term != q.hard.Term {
		return 0
	}
	return int32(q.hard.Term)
}

// runEffects does what must not be done under the mutex.
func (q *Quorum) runEffects(fx effects, listeners []func()) {
	if len(fx.send) > 0 && q.opts.Transport != nil {
		q.opts.Transport.Send(fx.send)
	}
	for _, c := range fx.calls {
		c.done(c.err)
	}
	if fx.role {
		q.notifyRole()
	}
	if fx.committed {
		for _, fn := range listeners {
			fn()
		}
	}
	if fx.failure != nil && q.opts.Failed != nil {
		q.opts.Failed(fx.failure)
	}
}

// notifyRole informs the role of changes. Several goroutines may call it at once; each passes on
// what is true when its turn comes.
func (q *Quorum) notifyRole() {
	q.roleMu.Lock()
	defer q.roleMu.Unlock()
	q.mu.Lock()
	active := q.activeLocked()
	q.mu.Unlock()
	switch {
	case active == q.toldEpoch:
		return
	case active == 0:
		q.opts.Role.Resign()
	default:
		q.opts.Role.Lead(active)
	}
	q.toldEpoch = active
}

// fail ends this node's part in the quorum.
func (q *Quorum) fail(err error) {
	_ = q.drive(func() error {
		q.failLocked(err)
		return nil
	})
}

func (q *Quorum) failLocked(err error) {
	if q.failed != nil {
		return
	}
	q.failed = err
	q.state, q.lead = raft.StateFollower, 0
	q.effects.failure = err
	q.dropReadsLocked()
	q.endConfLocked(shard.ErrUnknownOutcome)
	q.handedLocked()
	if q.ticker != nil {
		q.ticker.Stop()
	}
}
