package quorum

import (
	"math/rand/v2"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// firstBackoff is the maximum delay before a candidate's second election attempt. It doubles with each further attempt.
const firstBackoff = 50 * time.Millisecond

// backoff is a randomized delay that prevents repeated split votes (KIP-595). It adds to raft's own randomized election
// timeout.
type backoff struct {
	attempts int // elections started since a leader was last known
	ticks    int // ticks left before raft's clock resumes
}

// updateBackoffLocked starts a backoff if raft's outgoing messages begin a new election.
func (q *Quorum) updateBackoffLocked(msgs []*raftpb.Message) {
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
		delay := rand.N(longest) + 1
		state.ticks = int(delay.Milliseconds() / q.opts.TickMs)
		return
	}
}

// consumeBackoffLocked consumes one tick of the backoff and reports whether raft's tick must be skipped.
func (q *Quorum) consumeBackoffLocked() bool {
	if q.backoff.ticks == 0 || q.lead != 0 {
		return false
	}
	q.backoff.ticks--
	return true
}
