package quorum

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// Close stops this node's participation in the quorum. A leader with followers first stops accepting appends and
// transfers leadership to the most up-to-date follower, which takes at most one election timeout. Unless the quorum
// has failed, the log is then closed cleanly, so that the next start needs no recovery. The caller should close the transport
// afterwards.
func (q *Quorum) Close() error {
	q.mu.Lock()
	if q.closing {
		q.mu.Unlock()
		return nil
	}
	q.closing = true
	q.mu.Unlock()

	// The transfer needs raft and the append loop, so stopped is set only afterwards. closing already rejects new proposals.
	q.transferLeadership()

	q.mu.Lock()
	q.stopped = true
	if q.ticker != nil {
		q.ticker.Stop()
	}
	q.failConfirmationsLocked()
	q.endConfLocked(shard.ErrUnknownOutcome)

	// drive no longer runs its function once stopped is set, so the callbacks of the failed operations are collected here.
	collected := q.effects
	q.effects = effects{}

	for _, sub := range q.subscriptions {
		close(sub.stop)
	}
	q.subscriptions = nil
	clean := q.failed == nil
	q.mu.Unlock()

	q.runEffects(collected, nil)

	close(q.stop)
	// Requests in flight do not watch q.stop, and would delay Wait until they time out.
	if q.isObserver() {
		q.opts.Source.Close()
	}
	if q.opts.Peers != nil {
		q.opts.Peers.CloseQueries()
	}
	q.running.Wait()

	// The append loop has exited, so this goroutine now owns the disk. Updates of these fields may not have reached it yet:
	// Replicated is saved only at intervals, and a change of Lost may still have been queued.
	q.disk.hard.Replicated = q.hard.Replicated
	q.disk.hard.Lost = q.hard.Lost
	return q.disk.close(clean)
}

// transferLeadership makes the controller role resign, transfers leadership if an active follower exists, and waits for
// the transfer to finish or time out.
func (q *Quorum) transferLeadership() {
	var done chan struct{}
	// If the quorum has failed, there is no leadership to transfer.
	_ = q.drive(func() error {
		successor := q.successorLocked()
		if successor == 0 {
			return nil
		}

		done = make(chan struct{})
		q.transferDone, q.transferTarget = done, successor
		q.rn.TransferLeader(successor)
		return nil
	})

	q.notifyRole()
	if done == nil {
		return
	}

	timeout := make(chan struct{})
	timer := q.opts.Clock.AfterFunc(q.opts.electionTimeout(), func() { close(timeout) })
	select {
	case <-done:
	case <-timeout:
	}
	timer.Stop()
}

// successorLocked returns the raft ID of the most up-to-date active follower, or 0 if there is none.
func (q *Quorum) successorLocked() uint64 {
	if q.state != raft.StateLeader {
		return 0
	}

	var best, bestMatch uint64
	q.rn.WithProgress(func(id uint64, typ raft.ProgressType, pr tracker.Progress) {
		isOtherVoter := id != q.opts.RaftID && typ == raft.ProgressTypePeer
		if isOtherVoter && pr.RecentActive && pr.Match >= bestMatch {
			best, bestMatch = id, pr.Match
		}
	})
	return best
}

// isClosing reports whether Close has been called. It does not report a failure.
func (q *Quorum) isClosing() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.stopped || q.closing
}
