package quorum

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// appendWork is one task for the append loop. Exactly one of msg, bind, update and probe is set. Tasks run in queue
// order.
type appendWork struct {
	// msg is raft's MsgStorageAppend, base the base offset of its first entry, and restore the
	// snapshot that it carries, if any.
	msg     *raftpb.Message
	base    int64
	restore *snapshotHeader
	// bind persists the directory of a newly seen raft ID before its messages are processed.
	bind *binding
	// update modifies hard state fields that raft does not manage.
	update func(*hardState)
	// probe only tests whether the disk responds.
	probe bool
}

// binding associates a raft ID with the directory ID of its first message. held contains the messages that wait for it
// to be persisted.
type binding struct {
	raftID uint64
	dir    wire.UUID
	held   []*raftpb.Message
}

// runAppends is the append loop, which writes a voter's entries and hard state. All queued entries share one sync of
// the log.
func (q *Quorum) runAppends() {
	defer q.running.Done()
	for {
		select {
		case <-q.work:
		case <-q.stop:
			return
		}
		if !q.linger() {
			return
		}

		q.mu.Lock()
		tasks := q.pending
		q.pending = nil
		failed := q.failed != nil
		beganTick := q.stall.now
		q.mu.Unlock()
		if failed || len(tasks) == 0 {
			continue
		}

		began := q.opts.Clock.Now()
		// The write runs without mu, so raft keeps ticking and replicating. Whatever it queues meanwhile shares the next sync.
		if err := q.writeAll(tasks); err != nil {
			q.log.Error("Failed to write the metadata log", "err", err)
			q.fail(fmt.Errorf("metadata log: %w", err))
			continue
		}

		q.completeAll(tasks, beganTick)
		q.recordBusyTime(began)
	}
}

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

// writeAll makes the tasks durable.
func (q *Quorum) writeAll(tasks []appendWork) error {
	for _, task := range tasks {
		if err := q.disk.execute(task); err != nil {
			return err
		}
	}
	return q.disk.sync()
}

// completeAll notifies raft and the other voters that the tasks are durable. beganTick is the tick at which the write
// started.
func (q *Quorum) completeAll(tasks []appendWork, beganTick int) {
	_ = q.drive(func() error {
		q.recordAppendLocked(beganTick)
		for _, task := range tasks {
			switch {
			case task.probe, task.update != nil: // nothing waits for these
			case task.bind != nil:
				q.handleBoundLocked(task.bind)
			default:
				q.handleStoredLocked(task)
			}
		}
		return nil
	})
}

// handleStoredLocked releases the responses that waited for a write. A node that has lost entries sends none until it is
// readmitted.
func (q *Quorum) handleStoredLocked(task appendWork) {
	if task.restore != nil {
		q.finishRestoreLocked(task.restore)
	}

	for _, resp := range task.msg.GetResponses() {
		switch {
		case resp.GetTo() == q.opts.RaftID:
			q.stepLocalLocked(resp)
		case !q.awaitsAdmissionLocked():
			q.effects.send = append(q.effects.send, resp)
		}
	}

	// Raft sets Term only if the write included its hard state, and thus its vote.
	if task.msg.Term != nil {
		q.handleVoteStoredLocked(task.msg.GetTerm())
	}
}
