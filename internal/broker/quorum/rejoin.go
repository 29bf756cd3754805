package quorum

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// A controller whose disk was replaced or restored from a backup has lost votes and entries that other voters have
// counted. It rejoins under the same raft ID in four steps:
//
//  1. It sets hardState.Lost and ignores all raft messages.
//  2. At its request, the leader commits an entry that makes it a learner with its current directory. The remaining
//     voters commit that entry, so it follows every entry that the old disk helped to commit.
//  3. It replicates the log. Once it has applied that entry it may vote, because it then rejects every candidate that
//     it would have rejected with the old disk.
//  4. At its request, the leader promotes it, and it clears Lost.
//
// If the controller restarts before it has finished, it resumes at step 2.

// errInUse means that a process with the member's previous directory is still in contact with the leader.
var errInUse = errors.New("another process is already active with this node ID")

// admission identifies the log position at which this controller was readmitted (step 2). It is zero until then.
type admission struct {
	index, term uint64
}

// awaitsAdmissionLocked reports whether this controller is between steps 1 and 2.
func (q *Quorum) awaitsAdmissionLocked() bool { return q.hard.Lost && q.admission.index == 0 }

// mayVoteLocked reports whether this controller may respond to candidates.
func (q *Quorum) mayVoteLocked() bool {
	return !q.hard.Lost || (q.admission.index > 0 && q.applied >= q.admission.index)
}

// mayCampaignLocked reports whether this controller may start an election.
func (q *Quorum) mayCampaignLocked() bool { return q.mayVoteLocked() && !q.survey.electionHeld }

// handleLostEntriesLocked performs step 1. If rejoining is impossible, because there are no peers or this node is the leader, it
// stops the quorum instead.
func (q *Quorum) handleLostEntriesLocked(reason string) {
	if q.opts.Peers == nil || q.state == raft.StateLeader {
		q.failLocked(ErrLostEntries)
		return
	}

	if !q.hard.Lost {
		q.log.Warn("This controller will not vote until it has caught up with the quorum, because " + reason)
	}

	q.admission = admission{}
	q.setLostLocked(true)
	if err := q.rn.ForgetLeader(); err != nil {
		panic("BUG: raft cannot forget its leader: " + err.Error())
	}
}

// handleShortLogLocked performs step 1 for a log that lacks entries which this controller has acknowledged.
func (q *Quorum) handleShortLogLocked(reason string) {
	q.rolledBack = q.rolledBack || q.table.lastIndex() > 0
	q.handleLostEntriesLocked(reason)
}

// RolledBack reports whether this process has found its log to be an older, non-empty copy. A starting voter compares its log
// with its peers' before Leader returns a leader. An observer never detects this.
func (q *Quorum) RolledBack() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.rolledBack
}

// setLostLocked sets hardState.Lost and queues the write.
func (q *Quorum) setLostLocked(lost bool) {
	q.hard.Lost = lost
	q.queueLocked(appendWork{update: func(h *hardState) { h.Lost = lost }})
}

// finishRejoinLocked clears Lost when the log shows this controller as a voter again.
func (q *Quorum) finishRejoinLocked() {
	self := q.members.find(q.opts.RaftID)
	isVoter := self != nil && !self.Learner && self.DirectoryID == q.opts.DirectoryID
	if q.hard.Lost && q.mayVoteLocked() && isVoter {
		q.log.Info("This controller has caught up and is a voter again", "directoryId", q.opts.DirectoryID.String())
		q.admission = admission{}
		q.setLostLocked(false)
	}
}

// Rejoining reports whether this controller is catching up after losing all or part of its log. While it is, Members
// may return an outdated configuration.
func (q *Quorum) Rejoining() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.hard.Lost
}

// requestRejoin sends the leader the request for step 2 or 4, if either is due.
func (q *Quorum) requestRejoin(leader uint64) {
	q.mu.Lock()
	query := Query{ClusterID: q.opts.ClusterID}
	switch {
	case q.awaitsAdmissionLocked():
		query.Action = ActionReadmit
	case q.hard.Lost && q.mayVoteLocked():
		query.Action = ActionPromote
	}
	q.mu.Unlock()
	if query.Action == ActionNone {
		return
	}

	// The leader responds only after it has committed the change. The mutex is not held, so that this node keeps replicating.
	state, err := q.opts.Peers.Query(leader, query)
	if err != nil || query.Action != ActionReadmit || state.Admitted == 0 {
		return // retried after the next survey
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	q.admission = admission{index: state.Admitted, term: state.Term}
}

// handleAction performs the leader's side of steps 2 and 4. See AddLearner for done.
func (q *Quorum) handleAction(action Action, nodeID int32, dir wire.UUID, done func(err error)) {
	q.change(done, func() (raftpb.ConfChangeType, uint64, members, error) {
		old := q.members.ofNode(nodeID)
		if old == nil || old.RaftID == q.opts.RaftID || dir.IsZero() {
			return 0, 0, nil, ErrUnknownMember
		}

		member := *old
		switch {
		case action == ActionReadmit && q.inUseLocked(member.RaftID):
			return 0, 0, nil, errInUse
		case action == ActionReadmit:
			member.Learner, member.DirectoryID = true, dir
			return raftpb.ConfChangeAddLearnerNode, member.RaftID, q.members.with(member), nil
		case action != ActionPromote || !member.Learner || member.DirectoryID != dir:
			return 0, 0, nil, ErrUnknownMember
		case !q.caughtUpLocked(member.RaftID):
			return 0, 0, nil, ErrNotCaughtUp
		}

		member.Learner = false
		return raftpb.ConfChangeAddNode, member.RaftID, q.members.with(member), nil
	})
}

// inUseLocked reports whether a member is this node, or has been its leader or follower within the last election timeout.
func (q *Quorum) inUseLocked(raftID uint64) bool {
	var lastContact time.Time
	switch times := q.progress[raftID]; {
	case raftID == q.opts.RaftID:
		return q.lead != 0
	case raftID == q.lead:
		lastContact = q.survey.leaderContact
	case times != nil && q.state == raft.StateLeader:
		lastContact = times.lastResponse
	}
	return !lastContact.IsZero() && q.opts.Clock.Now().Sub(lastContact) < q.opts.electionTimeout()
}

// replicatedSaved is the last value of hardState.Replicated that was queued for the disk.
type replicatedSaved struct {
	index uint64
	at    time.Time
}

// replicatedInterval is the shortest time between two writes of hardState.Replicated.
const replicatedInterval = time.Second

// trackReplicatedLocked is called on every tick. The leader computes the highest index that all members have stored,
// and every member persists it. A voter that starts with a shorter log must have been restored from a backup.
func (q *Quorum) trackReplicatedLocked() {
	if q.opts.Peers == nil {
		return
	}

	if q.state == raft.StateLeader {
		index := q.applied
		q.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
			// A vacant member stores nothing, and would hold the index back until it rejoins.
			if m := q.members.find(id); m != nil && !m.Vacant() {
				index = min(index, pr.Match)
			}
		})
		q.hard.Replicated = max(q.hard.Replicated, index)
	}

	index, saved := q.hard.Replicated, &q.replicatedSaved
	if now := q.opts.Clock.Now(); index > saved.index && now.Sub(saved.at) >= replicatedInterval {
		*saved = replicatedSaved{index, now}
		q.queueLocked(appendWork{update: func(h *hardState) { h.Replicated = index }})
	}
}
