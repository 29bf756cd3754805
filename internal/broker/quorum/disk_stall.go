package quorum

import (
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A hung disk returns no error and raft keeps ticking, so a leader with such a disk would remain leader without
// committing anything. Such a leader therefore steps down, and a node with a hung disk does not start an election. A
// hung write is not a failure: when it completes, the node continues as a follower.

const (
	// stallLimit is how long an operation on a leader's metadata log may take.
	stallLimit = 2 * time.Second
	// maxStallLimit caps the limit, which grows for a disk that is consistently slow.
	maxStallLimit = 10 * time.Second
	// coldReadLimit is the maximum time for which a read of uncached entries may block raft while the mutex is held.
	coldReadLimit = 100 * time.Millisecond
)

// stall tracks disk latency. Durations are measured in ticks, so that they exclude time during which the whole process
// was paused.
type stall struct {
	ticks         int // age of the oldest running operation on the metadata log
	avgAppendTime int // average duration of the last appends
	now           int // total number of ticks

	abandonedTerm uint64 // the term in which this node abandoned leadership, or 0
	successor     uint64 // the target of the leadership transfer

	// durableTerm is the highest term whose vote is durable. votes holds vote responses that arrived before this node's own
	// vote was durable.
	durableTerm uint64
	votes       []vote

	reading      bool // a read has timed out and is still running
	readTimedOut bool // the last ErrCompacted meant a slow read, not deleted entries
}

// vote is a response to this node's vote request.
type vote struct {
	from origin
	msg  *raftpb.Message
}

// ProbeDisk queues a write, so that a hung disk is detected before the next metadata change. It does not block.
func (q *Quorum) ProbeDisk() {
	if q.isObserver() {
		return
	}
	_ = q.drive(func() error { // nothing to do if the quorum has stopped
		q.queueLocked(appendWork{probe: true})
		return nil
	})
}

// limitTicks returns the number of ticks that a disk operation may take before the leader steps down.
func (q *Quorum) limitTicks() int {
	ticks := func(d time.Duration) int { return int(d.Milliseconds() / q.opts.TickMs) }
	return min(max(ticks(stallLimit), 3*q.stall.avgAppendTime), ticks(maxStallLimit))
}

// checkDiskLocked is called on every tick and reports whether raft's clock may advance. A follower with a hung disk
// must not start an election.
func (q *Quorum) checkDiskLocked() (tick bool) {
	q.stall.now++
	q.stall.ticks = max(q.disk.watch.Poll()) // the older of the oldest sync and the oldest other operation

	if q.state != raft.StateLeader {
		return q.diskResponsiveLocked()
	}

	// A sole voter has nobody to hand over to. No election would end the abandoned term, so it would never lead again.
	if q.stall.ticks >= q.limitTicks() && !q.soleVoterLocked() && !q.hasAbandonedLocked() {
		q.abandonLeadershipLocked()
	}
	return true
}

// soleVoterLocked reports whether this node is the only voter. Unlike aloneLocked, it ignores learners and vacant members.
func (q *Quorum) soleVoterLocked() bool {
	self := q.members.find(q.opts.RaftID)
	return self != nil && !self.Learner && q.members.voters() == 1
}

// diskResponsiveLocked reports whether no disk operation has been pending for an election timeout or longer.
func (q *Quorum) diskResponsiveLocked() bool { return q.stall.ticks < q.opts.ElectionTicks }

// hasAbandonedLocked reports whether this node has abandoned leadership while raft still considers it the leader.
func (q *Quorum) hasAbandonedLocked() bool {
	return q.stall.abandonedTerm != 0 && q.stall.abandonedTerm == q.hard.Term && q.state == raft.StateLeader
}

// abandonLeadershipLocked abandons leadership for the rest of this term. It cannot be resumed, because uncommitted records may
// still be committed without the role being notified. Leadership is transferred to the most up-to-date follower. The
// other followers receive no more messages, so they elect a leader if the transfer fails.
func (q *Quorum) abandonLeadershipLocked() {
	q.log.Warn("The metadata log disk is unresponsive; resigning as quorum leader",
		"epoch", q.hard.Term, "waited", time.Duration(q.stall.ticks)*time.Duration(q.opts.TickMs)*time.Millisecond)

	q.stall.abandonedTerm, q.stall.successor = q.hard.Term, q.successorLocked()
	q.failConfirmationsLocked()
	if q.stall.successor != 0 {
		q.rn.TransferLeader(q.stall.successor)
	}
}

// mustDropLocked reports whether a message must be dropped because this node has abandoned leadership.
func (q *Quorum) mustDropLocked(m *raftpb.Message) bool {
	if !q.hasAbandonedLocked() {
		return false
	}

	switch m.GetType() {
	case raftpb.MsgHeartbeat, raftpb.MsgSnap:
		return true
	case raftpb.MsgApp:
		// The successor must have the whole log before raft completes the transfer.
		return m.GetTo() != q.stall.successor
	}
	return false
}

// recordAppendLocked adds the duration of an append that started at beganTick to the moving average.
func (q *Quorum) recordAppendLocked(beganTick int) {
	q.stall.avgAppendTime = (3*q.stall.avgAppendTime + q.stall.now - beganTick) / 4
}

// deferEarlyVoteLocked defers vote responses until this node's own vote is durable. Otherwise voters with healthy disks
// could elect a node whose disk is hung. It reports whether the caller must withhold the response from raft.
func (q *Quorum) deferEarlyVoteLocked(from origin, m *raftpb.Message) bool {
	if m.GetTerm() <= q.stall.durableTerm || m.GetTerm() != q.hard.Term {
		return false
	}

	if len(q.stall.votes) < maxMembers {
		q.stall.votes = append(q.stall.votes, vote{from, m})
	}
	return true
}

// handleVoteStoredLocked processes the vote responses that deferEarlyVoteLocked deferred.
func (q *Quorum) handleVoteStoredLocked(term uint64) {
	q.stall.durableTerm = max(q.stall.durableTerm, term)

	votes := q.stall.votes
	q.stall.votes = nil
	for _, v := range votes {
		if err := q.receiveLocked(v.from, v.msg); err != nil {
			q.log.Debug("Dropped a vote response", "err", err)
		}
	}
}

// readCold reads uncached entries for raft, with the mutex held. If the read times out, it returns ErrCompacted.
// Snapshot then reports that no snapshot is available, so raft does nothing and retries later.
func (s *storage) readCold(first uint64, from, maxOffset int64) ([]byte, error) {
	if first > s.applied {
		// At startup raft must apply these entries before it can continue, so there is no timeout.
		return s.disk.readBatches(from, scanBytes, maxOffset)
	}
	if s.stall.reading {
		s.stall.readTimedOut = true
		return nil, raft.ErrCompacted
	}

	type result struct {
		raw []byte
		err error
	}
	// The mutex cannot be released in the middle of a call into raft. The read gets its own goroutine, so that it can be
	// abandoned.
	done := make(chan result, 1)
	s.running.Go(func() {
		raw, err := s.disk.readBatches(from, scanBytes, maxOffset)
		done <- result{raw, err}
	})

	timeout := time.NewTimer(coldReadLimit)
	defer timeout.Stop()
	select {
	case r := <-done:
		return r.raw, r.err
	case <-timeout.C:
	}

	// Further reads fail at once until this one has finished, so that a hung disk does not block the mutex again.
	s.stall.reading, s.stall.readTimedOut = true, true
	s.running.Go(func() {
		<-done
		(*Quorum)(s).mu.Lock()
		defer (*Quorum)(s).mu.Unlock()
		s.stall.reading = false
	})
	return nil, raft.ErrCompacted
}
