package quorum

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3"
)

const (
	// rankPause staggers the controllers' election attempts after the leader has died.
	rankPause = 50 * time.Millisecond
	// deadLeaderAttempts is the number of election attempts after the leader has died. The first attempt can fail because voters
	// that have not detected the failure yet ignore it.
	deadLeaderAttempts = 3
	deadLeaderBackoff  = 150 * time.Millisecond
)

// LeaderDead reports that a controller's process has exited. If that controller was the leader, this node forgets it so
// that it can vote for another candidate, and the remaining voters start elections in turn without waiting for an
// election timeout.
func (q *Quorum) LeaderDead(raftID uint64) {
	rank := -1
	_ = q.drive(func() error { // nothing to do if the quorum has stopped
		if raftID == 0 || raftID != q.lead || raftID == q.opts.RaftID {
			return nil
		}
		q.log.Info("The metadata quorum leader is down", "controller", q.members.name(raftID))
		rank = q.rankLocked(raftID)
		return q.rn.ForgetLeader()
	})

	if rank >= 0 {
		q.campaignAfter(time.Duration(rank)*rankPause, deadLeaderAttempts)
	}
}

// rankLocked returns this node's index among the voters other than dead, or -1 if it is not a voter.
func (q *Quorum) rankLocked(dead uint64) int {
	var survivors []uint64
	for _, m := range q.members {
		if !m.Learner && m.RaftID != dead {
			survivors = append(survivors, m.RaftID)
		}
	}
	return slices.Index(survivors, q.opts.RaftID)
}

// campaignAfter starts an election after a delay if there is still no leader, and makes up to tries attempts.
func (q *Quorum) campaignAfter(delay time.Duration, tries int) {
	if tries == 0 {
		return
	}

	q.opts.Clock.AfterFunc(delay, func() {
		again := false
		_ = q.drive(func() error {
			again = q.lead == 0 && q.mayCampaignLocked() && q.state != raft.StateLeader
			if again && q.diskResponsiveLocked() {
				return q.rn.Campaign()
			}
			return nil
		})
		if again {
			q.campaignAfter(deadLeaderBackoff, tries-1)
		}
	})
}
