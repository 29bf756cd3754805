package quorum

import (
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A disk that hangs returns no error, and raft's clock keeps running: such a leader would stay
// leader and commit nothing. So it gives up its term, and a node with such a disk does not
// stand for election. A hanging write has not failed: when it completes, the node continues as
// a follower.

const (
	// stallLimit is how long an operation on a leader's metadata log may take.
	stallLimit = 2 * time.Second
	// maxStallLimit is the limit for a disk that is always slow.
	maxStallLimit = 10 * time.Second
	// coldReadLimit is how long raft's core, and everybody who waits for it, may be blocked by
	// reading entries that are no longer cached.
	coldReadLimit = 100 * time.Millisecond
)

// stall tracks a disk that does not respond. Its times are in ticks, so that they exclude the
// time in which the whole process was frozen.
type stall struct {
	ticks int // duration of the oldest running operation on the metadata log
	usual int // average duration of the last appends
	now   int // total number of ticks

	gaveUp    uint64 // the term whose leadership this node gave up, 0 for none
	successor uint64 // the controller that was asked to take over

	// stored is the newest term whose vote is on disk. votes are other voters' answers that
	// arrived before that.
	stored uint64
	votes  []vote

	reading  bool // a read is running that raft's core no longer waits for
	unloaded bool // the last requested entries could not be read yet
}

// vote is an answer to this node's candidacy.
type vote struct {
	from origin
	msg  *raftpb.Message
}

// ProbeDisk writes something, so that a hanging disk is noticed before the next change needs
// it. It does not wait.
func (q *Quorum) ProbeDisk() {
	if q.isObserver() {
		return
	}
	_ = q.drive(func() error { // a stopped quorum needs no disk
		q.queueLocked(appendWork{probe: true})
		return nil
	})
}

// limitTicks returns how long this disk may take while this node leads.
func (q *Quorum) limitTicks() int {
	ticks := func(d time.Duration) int { return int(d.Milliseconds() / q.opts.TickMs) }
	return min(max(ticks(stallLimit), 3*q.stall.usual), ticks(maxStallLimit))
}

// checkDiskLocked checks the disk once per tick. It returns whether raft's clock may advance: a
// follower with a hanging disk must not stand for election.
func (q *Quorum) checkDiskLocked() (tick bool) {
	q.stall.now++
	q.stall.ticks = max(q.disk.watch.Look())
	if q.state != raft.StateLeader {
		return q.answersLocked()
	}
	if q.stall.ticks >= q.limitTicks() && !q.aloneLocked() && !q.gaveUpLocked() {
		q.giveUpLocked()
	}
	return true
}

// answersLocked reports whether the disk responds, as far as is known.
func (q *Quorum) answersLocked() bool { return q.stall.ticks < q.opts.ElectionTicks }

// gaveUpLocked reports whether this node has given up a leadership that raft does not know to
// be over yet.
func (q *Quorum) gaveUpLocked() bool {
	return q.stall.gaveUp != 0 && q.stall.gaveUp == q.hard.Term && q.state == raft.StateLeader
}

// giveUpLocked gives up the leadership of this term for good: some of its uncommitted records
// may still be committed without this node's role noticing. The most advanced follower is
// asked to take over. The others get no more messages, and elect a leader if it does not.
func (q *Quorum) giveUpLocked() {
	q.log.Warn("The disk of the metadata log does not answer: this controller gives its leadership up",
		"epoch", q.hard.Term, "waited", time.Duration(q.stall.ticks)*time.Duration(q.opts.TickMs)*time.Millisecond)
	q.stall.gaveUp, q.stall.successor = q.hard.Term, q.successorLocked()
	q.dropReadsLocked()
	if q.stall.successor != 0 {
		q.rn.TransferLeader(q.stall.successor)
	}
}

// withheldLocked reports whether a message belongs to a leadership that was given up.
func (q *Quorum) withheldLocked(m *raftpb.Message) bool {
	if !q.gaveUpLocked() {
		return false
	}
	switch m.GetType() {
	case raftpb.MsgHeartbeat, raftpb.MsgSnap:
		return true
	case raftpb.MsgApp:
		return m.GetTo() != q.stall.successor
	}
	return false
}

// noteAppendLocked records the duration of an append that began at that tick.
func (q *Quorum) noteAppendLocked(began int) {
	q.stall.usual = (3*q.stall.usual + q.stall.now - began) / 4
}

// earlyVoteLocked holds back the votes of others until this node's own vote is on disk.
// Otherwise voters with working disks could elect one whose disk hangs.
func (q *Quorum) earlyVoteLocked(from origin, m *raftpb.Message) bool {
	if m.GetTerm() <= q.stall.stored || m.GetTerm() != q.hard.Term {
		return false
	}
	if len(q.stall.votes) < maxMembers {
		q.stall.votes = append(q.stall.votes, vote{from, m})
	}
	return true
}

// voteStoredLocked counts the votes that were held back.
func (q *Quorum) voteStoredLocked(term uint64) {
	q.stall.stored = max(q.stall.stored, term)
	votes := q.stall.votes
	q.stall.votes = nil
	for _, v := range votes {
		if err := q.receiveLocked(v.from, v.msg); err != nil {
			q.log.Debug("a vote was dropped", "err", err)
		}
	}
}

// readCold reads entries for raft's core, which holds the mutex. If the disk does not respond
// in time, the core is told to come back later: it gets ErrCompacted, finds no snapshot
// either, and does nothing.
func (s *storage) readCold(first uint64, from, maxOffset int64) ([]byte, error) {
	if first > s.applied {
		// After a start the core has to apply these entries and cannot continue without them.
		return s.disk.readBatches(from, scanBytes, maxOffset)
	}
	if s.stall.reading {
		s.stall.unloaded = true
		return nil, raft.ErrCompacted
	}
	type result struct {
		raw []byte
		err error
	}
	done := make(chan result, 1)
	s.running.Go(func() {
		raw, err := s.disk.readBatches(from, scanBytes, maxOffset)
		done <- result{raw, err}
	})
	late := time.NewTimer(coldReadLimit)
	defer late.Stop()
	select {
	case r := <-done:
		return r.raw, r.err
	case <-late.C:
	}
	s.stall.reading, s.stall.unloaded = true, true
	s.running.Go(func() {
		<-done
		(*Quorum)(s).mu.Lock()
		defer (*Quorum)(s).mu.Unlock()
		s.stall.reading = false
	})
	return nil, raft.ErrCompacted
}
