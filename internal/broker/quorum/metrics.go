package quorum

import (
	"time"

	"go.etcd.io/raft/v3"
)

// maxProposals limits the entries in flight whose latency is measured.
const maxProposals = 1024

// proposal is an uncommitted entry proposed by this leader.
type proposal struct {
	index uint64
	began time.Time
}

// metricsState holds the state needed to compute the quorum metrics.
type metricsState struct {
	proposals     []proposal // oldest first
	electionBegan time.Time  // zero unless an election is running
	counted       int32      // the newest epoch whose leader was counted
}

// recordProposalLocked starts to measure the commit latency of the entry at index.
func (q *Quorum) recordProposalLocked(index uint64) {
	if len(q.stats.proposals) < maxProposals {
		q.stats.proposals = append(q.stats.proposals, proposal{index, q.opts.Clock.Now()})
	}
}

// recordCommitLocked records the commit latency of newly committed proposals.
func (q *Quorum) recordCommitLocked() {
	done := 0
	var now time.Time
	for _, p := range q.stats.proposals {
		if p.index > q.applied {
			break
		}
		if done == 0 {
			now = q.opts.Clock.Now()
		}
		q.opts.Metrics.Commits.Observe(now, now.Sub(p.began))
		done++
	}

	q.stats.proposals = append(q.stats.proposals[:0], q.stats.proposals[done:]...)
}

// recordStateLocked measures election latency, from the loss of the leader or the start of a candidacy until a leader is
// known.
func (q *Quorum) recordStateLocked() {
	// A former leader's proposals may be overwritten, and must not count as committed then.
	if q.state != raft.StateLeader {
		q.stats.proposals = q.stats.proposals[:0]
	}

	began := &q.stats.electionBegan
	switch {
	case q.lead == 0 && began.IsZero():
		*began = q.opts.Clock.Now()
	case q.lead != 0 && !began.IsZero():
		now := q.opts.Clock.Now()
		q.opts.Metrics.Elections.Observe(now, now.Sub(*began))
		*began = time.Time{}
	}

	if q.lead != 0 {
		q.countLeaderLocked(q.members.name(q.lead), int32(q.hard.Term))
	}
}

// countLeaderLocked logs and counts a new leader, once per epoch.
func (q *Quorum) countLeaderLocked(controller string, epoch int32) {
	if epoch > q.stats.counted {
		q.log.Info("Metadata quorum leader elected", "controller", controller, "epoch", epoch)
		q.stats.counted = epoch
		q.opts.Metrics.NewLeaders.Inc()
	}
}

// countRecordsLocked counts records that were added to the log.
func (q *Quorum) countRecordsLocked(n int64) {
	if n == 0 {
		return
	}

	rate := &q.opts.Metrics.Fetched
	if q.state == raft.StateLeader {
		rate = &q.opts.Metrics.Appended
	}
	rate.Add(q.opts.Clock.Now(), float64(n))
}

// recordBusyTime counts the time since began as busy.
func (q *Quorum) recordBusyTime(began time.Time) {
	now := q.opts.Clock.Now()
	q.opts.Metrics.Busy.Add(now, now.Sub(began).Seconds())
}
