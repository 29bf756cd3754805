package quorum

import (
	"github.com/brolga-io/brolga/internal/shard"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// Close ends this node's part in the quorum. A leader with followers first stops taking
// decisions and hands leadership to the follower with the most complete log, which takes at
// most an election timeout. Then the log is closed cleanly, so that the next start has nothing
// to recover. Stop the transport soon after.
func (q *Quorum) Close() error {
	q.mu.Lock()
	if q.closing {
		q.mu.Unlock()
		return nil
	}
	q.closing = true
	q.mu.Unlock()
	q.handOver()
	q.mu.Lock()
	q.stopped = true
	if q.ticker != nil {
		q.ticker.Stop()
	}
	q.dropReadsLocked()
	q.endConfLocked(shard.ErrUnknownOutcome)
	fx := q.effects
	q.effects = effects{}
	for _, ob := range q.observers {
		close(ob.stop)
	}
	q.observers = nil
	clean := q.failed == nil
	q.mu.Unlock()
	q.runEffects(fx, nil)
	close(q.stop)
	if q.isObserver() {
		q.opts.Source.Close()
	}
	if q.opts.Peers != nil {
		q.opts.Peers.CloseQueries()
	}
	q.running.Wait()
	q.disk.hard.Replicated = q.hard.Replicated
	q.disk.hard.Lost = q.hard.Lost
	return q.disk.close(clean)
}

// handOver makes the role resign and transfers leadership, if a follower can take it, and
// waits until that is done.
func (q *Quorum) handOver() {
	var handed chan struct{}
	_ = q.drive(func() error {
		to := q.successorLocked()
		if to == 0 {
			return nil
		}
		handed = make(chan struct{})
		q.handed, q.handingTo = handed, to
		q.rn.TransferLeader(to)
		return nil
	})
	q.notifyRole()
	if handed == nil {
		return
	}
	late := make(chan struct{})
	timer := q.opts.Clock.AfterFunc(q.opts.electionTimeout(), func() { close(late) })
	select {
	case <-handed:
	case <-late:
	}
	timer.Stop()
}

// successorLocked returns the voter with the most complete log, or 0.
func (q *Quorum) successorLocked() uint64 {
	if q.state != raft.StateLeader {
		return 0
	}
	var best, bestMatch uint64
	q.rn.WithProgress(func(id uint64, typ raft.ProgressType, pr tracker.Progress) {
		if id != q.opts.RaftID && typ == raft.ProgressTypePeer && pr.RecentActive && pr.Match >= bestMatch {
			best, bestMatch = id, pr.Match
		}
	})
	return best
}

func (q *Quorum) isStopped() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.stopped || q.closing
}
