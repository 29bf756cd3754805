package quorum

import (
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// snapshotTimeoutTicks is how long a leader waits for a follower to install a snapshot before probing it again. The
// follower fetches the file on its own, so the leader cannot observe a failed transfer.
const snapshotTimeoutTicks = 200

// tick advances raft's clock, if the timer has fired, and rearms the timer. A late timer counts as a single tick. A
// leader without followers does not tick.
func (q *Quorum) tick(fired bool) {
	_ = q.drive(func() error {
		if fired {
			// The first and the last of these calls also count the tick, so their order matters.
			if q.checkDiskLocked() && q.mayCampaignLocked() && !q.consumeBackoffLocked() {
				q.rn.Tick()
			}
			q.trackReplicatedLocked()
			q.expireSnapshotTransfersLocked()
		}
		return nil
	})

	// The timer is rearmed only after the tick, so ticks cannot pile up behind the mutex and then expire an election timeout
	// at once.
	q.mu.Lock()
	defer q.mu.Unlock()
	q.rearmLocked()
}

// rearmLocked schedules the next tick, unless the quorum has stopped or this node is a leader without followers.
func (q *Quorum) rearmLocked() {
	if q.stopped || q.failed != nil {
		return
	}

	interval := time.Duration(q.opts.TickMs) * time.Millisecond
	switch {
	case q.aloneLocked() && q.state == raft.StateLeader:
		q.ticking = false
		return
	case q.ticker == nil:
		q.ticker = q.opts.Clock.AfterFunc(interval, func() { q.tick(true) })
	default:
		q.ticker.Reset(interval)
	}
	q.ticking = true
}

// expireSnapshotTransfersLocked makes raft probe followers whose snapshot installation has timed out.
func (q *Quorum) expireSnapshotTransfersLocked() {
	if q.state != raft.StateLeader {
		return
	}

	var stuck []uint64
	q.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		times := q.timesLocked(id)
		if pr.State != tracker.StateSnapshot {
			times.snapshotTicks = 0
			return
		}
		times.snapshotTicks++
		if times.snapshotTicks >= snapshotTimeoutTicks {
			times.snapshotTicks = 0
			stuck = append(stuck, id)
		}
	})

	for _, id := range stuck {
		q.rn.ReportSnapshot(id, raft.SnapshotFailure)
	}
}
