package quorum

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3"
)

const (
	// rankPause is the delay between the controllers' candidacies when the leader has died, one
	// after the other.
	rankPause = 50 * time.Millisecond
	// deadTries is how often a controller then stands for election: others that have not noticed
	// the death yet do not answer the first time.
	deadTries    = 3
	deadTryPause = 150 * time.Millisecond
)

// LeaderDead is called when a controller's process is known to be gone. If it was the leader,
// this node forgets it, which allows it to vote for another one, and the controllers stand for
// election one after the other instead of waiting for an election timeout.
func (q *Quorum) LeaderDead(raftID uint64) {
	rank := -1
	_ = q.drive(func() error { // a stopped quorum elects nobody
		if raftID == 0 || raftID != q.lead || raftID == q.opts.RaftID {
			return nil
		}
		q.log.Info("The leader of the metadata quorum has died", "controller", q.members.name(raftID))
		rank = q.rankLocked(raftID)
		return q.rn.ForgetLeader()
	})
	if rank >= 0 {
		q.standAfter(time.Duration(rank)*rankPause, deadTries)
	}
}

// rankLocked returns this node's position among the voters without the dead one, or -1.
func (q *Quorum) rankLocked(dead uint64) int {
	var left []uint64
	for _, m := range q.members {
		if !m.Learner && m.RaftID != dead {
			left = append(left, m.RaftID)
		}
	}
	return slices.Index(left, q.opts.RaftID)
}

// standAfter makes this node stand for election after a delay if there is still no leader, and
// again as long as there is none.
func (q *Quorum) standAfter(d time.Duration, tries int) {
	if tries == 0 {
		return
	}
	q.opts.Clock.AfterFunc(d, func() {
		again := false
		_ = q.drive(func() error {
			if again = q.lead == 0 && q.mayCampaignLocked() && q.state != raft.StateLeader; again && q.answersLocked() {
				return q.rn.Campaign()
			}
			return nil
		})
		if again {
			q.standAfter(deadTryPause, tries-1)
		}
	})
}
