package quorum

import (
	"math/rand/v2"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// linger waits for Options.Linger so that a leader can batch more records into one write. It returns false if the
// quorum is closed while it waits.
func (q *Quorum) linger() bool {
	if q.opts.Linger <= 0 || !q.shouldLinger() {
		return true
	}

	elapsed := make(chan struct{})
	timer := q.opts.Clock.AfterFunc(q.opts.Linger, func() { close(elapsed) })
	select {
	case <-elapsed:
		return true
	case <-q.stop:
		timer.Stop()
		return false
	}
}

// shouldLinger reports whether this node is the leader and all queued tasks are log appends. Votes and other tasks are
// written without delay.
func (q *Quorum) shouldLinger() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.state != raft.StateLeader {
		return false
	}

	for _, task := range q.pending {
		if task.msg == nil || len(task.msg.GetEntries()) == 0 {
			return false
		}
	}
	return true
}

// firstBackoff is the maximum delay before a candidate's second election attempt. It doubles with each further attempt.
const firstBackoff = 50 * time.Millisecond

// backoff is a randomized delay that prevents repeated split votes (KIP-595). It adds to raft's own randomized election
// timeout.
type backoff struct {
	attempts int // elections started since a leader was last known
	ticks    int // ticks left before raft's clock resumes
}

// recordCandidacyLocked starts a backoff if raft's outgoing messages begin a new election.
func (q *Quorum) recordCandidacyLocked(msgs []*raftpb.Message) {
	if q.opts.ElectionBackoff <= 0 {
		return
	}

	state := &q.backoff
	if q.lead != 0 {
		*state = backoff{}
		return
	}

	// With PreVote enabled, an election after a timeout begins with a MsgPreVote to each other voter. They count as one attempt.
	for _, m := range msgs {
		if m.GetType() != raftpb.MsgPreVote {
			continue
		}

		longest := sched.Backoff{Min: firstBackoff, Max: q.opts.ElectionBackoff}.Delay(state.attempts)
		state.attempts++
		state.ticks = int((rand.N(longest) + 1).Milliseconds() / q.opts.TickMs)
		return
	}
}

// backsOffLocked consumes one tick of the backoff and reports whether raft's tick must be skipped.
func (q *Quorum) backsOffLocked() bool {
	if q.backoff.ticks == 0 || q.lead != 0 {
		return false
	}
	q.backoff.ticks--
	return true
}
