package quorum

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

var (
	// ErrChangePending means that the previous membership change is not committed yet, or that another learner has not
	// been promoted yet.
	ErrChangePending = errors.New("another voter change is in progress")
	// ErrNotCaughtUp means that a learner has not replicated the whole log yet.
	ErrNotCaughtUp = errors.New("the controller has not caught up with the log")
	// ErrUnknownMember means that no member of the quorum has that raft ID.
	ErrUnknownMember = errors.New("the controller is not a member of the quorum")
	// ErrMemberExists means that the raft ID is in the quorum already.
	ErrMemberExists = errors.New("the controller is already a member of the quorum")
	// ErrStatic means that voters cannot be added or removed because kraft.version is 0.
	ErrStatic = errors.New("the quorum is static")
	// ErrLastVoter is returned for an attempt to remove the only voter.
	ErrLastVoter = errors.New("the only voter cannot be removed")
)

// confWait is a proposed configuration change whose outcome is not known yet.
type confWait struct {
	index uint64
	term  uint64
	done  func(err error)
}

// AddLearner adds a controller that replicates the log but does not vote. Only one learner can be added at a time. done
// is called once and must not block. It receives nil when the change is committed, shard.ErrUnknownOutcome if
// leadership is lost before that, or another error if the change was rejected.
func (q *Quorum) AddLearner(m Member, done func(err error)) {
	m.Learner = true
	q.change(done, func() (raftpb.ConfChangeType, uint64, members, error) {
		if !q.modeLocked().Dynamic {
			return 0, 0, nil, ErrStatic
		}
		if q.members.find(m.RaftID) != nil {
			return 0, 0, nil, ErrMemberExists
		}
		if slices.ContainsFunc(q.members, func(m Member) bool { return m.Learner && !m.Vacant() }) {
			return 0, 0, nil, ErrChangePending
		}

		return raftpb.ConfChangeAddLearnerNode, m.RaftID, q.members.with(m), nil
	})
}

// Promote turns a learner that has caught up into a voter. See AddLearner for done.
func (q *Quorum) Promote(raftID uint64, done func(err error)) {
	q.change(done, func() (raftpb.ConfChangeType, uint64, members, error) {
		old := q.members.find(raftID)
		if old == nil || !old.Learner {
			return 0, 0, nil, ErrUnknownMember
		}
		if !q.caughtUpLocked(raftID) {
			return 0, 0, nil, ErrNotCaughtUp
		}

		m := *old
		m.Learner = false
		return raftpb.ConfChangeAddNode, raftID, q.members.with(m), nil
	})
}

// Remove removes a controller from the quorum. A leader that removes itself steps down when the change is committed.
// See AddLearner for done.
func (q *Quorum) Remove(raftID uint64, done func(err error)) {
	q.change(done, func() (raftpb.ConfChangeType, uint64, members, error) {
		if !q.modeLocked().Dynamic {
			return 0, 0, nil, ErrStatic
		}

		old := q.members.find(raftID)
		if old == nil {
			return 0, 0, nil, ErrUnknownMember
		}
		if !old.Learner && q.members.voters() == 1 {
			return 0, 0, nil, ErrLastVoter
		}

		return raftpb.ConfChangeRemoveNode, raftID, q.members.without(raftID), nil
	})
}

// MakeDynamic records kraft.version 1 (KIP-853) with the voters' current endpoints and waits for the commit. Earlier
// releases cannot read the log afterwards. It returns ErrNotCaughtUp if a member has never been in contact or is
// rejoining; other errors are the same as for AddLearner.
func (q *Quorum) MakeDynamic() error {
	done := make(chan error, 1)
	err := q.drive(func() error {
		if q.activeLocked() == 0 {
			return shard.ErrNotLeader
		}

		ms := slices.DeleteFunc(slices.Clone(q.members), Member.Vacant)
		for _, m := range ms {
			if m.Learner || m.DirectoryID.IsZero() {
				return fmt.Errorf("controller %d: %w", m.NodeID, ErrNotCaughtUp)
			}
		}

		mode := Mode{Dynamic: true, Recoveries: q.mode.Recoveries}
		return q.proposeConfLocked(raftpb.ConfChangeUpdateNode, q.opts.RaftID, ms, mode, func(err error) { done <- err })
	})
	if err != nil {
		return err
	}
	return <-done
}

// Dynamic reports whether voters can be added and removed.
func (q *Quorum) Dynamic() bool { return q.Mode().Dynamic }

// caughtUpLocked reports whether a member is replicating normally and has acknowledged every entry that this leader has
// applied.
func (q *Quorum) caughtUpLocked(raftID uint64) bool {
	caughtUp := false
	q.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == raftID {
			caughtUp = pr.State == tracker.StateReplicate && pr.Match >= q.applied
		}
	})
	return caughtUp
}

// change proposes the configuration change that plan returns: its type, the raft ID that it concerns, and the resulting
// members. plan is called with the mutex held. See AddLearner for done.
func (q *Quorum) change(done func(err error), plan func() (raftpb.ConfChangeType, uint64, members, error)) {
	// Planning and proposing share one critical section. The entry lists all members, so a plan that was based on an earlier
	// configuration would undo a change.
	err := q.drive(func() error {
		if q.activeLocked() == 0 {
			return shard.ErrNotLeader
		}

		typ, raftID, ms, err := plan()
		if err != nil {
			return err
		}
		return q.proposeConfLocked(typ, raftID, ms, q.mode, done)
	})
	if err != nil {
		done(err)
	}
}

// proposeConfLocked proposes one configuration change. The entry table must be up to date with raft's log.
func (q *Quorum) proposeConfLocked(typ raftpb.ConfChangeType, raftID uint64, ms members, mode Mode, done func(err error)) error {
	if q.confWait != nil {
		return ErrChangePending
	}
	if err := ms.check(); err != nil {
		return err
	}

	cc := &raftpb.ConfChangeV2{
		Changes: []*raftpb.ConfChangeSingle{{Type: typ.Enum(), NodeId: new(raftID)}},
		Context: appendConfig(nil, ms, mode),
	}
	if err := q.rn.ProposeConfChange(cc); err != nil {
		return appendError(err)
	}

	// The table does not contain the new entry until raft's output has been processed.
	q.confWait = &confWait{index: q.table.lastIndex() + 1, term: q.hard.Term, done: done}
	return nil
}

// decideConfLocked completes the pending change when an entry is applied at its index. Raft replaces a rejected change
// with an empty entry.
func (q *Quorum) decideConfLocked(entry *raftpb.Entry) {
	wait := q.confWait
	switch {
	case wait == nil || entry.GetIndex() < wait.index: // the outcome is still open
	case entry.GetTerm() != wait.term:
		q.endConfLocked(shard.ErrNotLeader) // another leader has overwritten the change
	case entry.GetType() != raftpb.EntryConfChangeV2:
		q.endConfLocked(ErrChangePending)
	default:
		q.endConfLocked(nil)
	}
}

// endConfLocked completes the pending change, if there is one, with err.
func (q *Quorum) endConfLocked(err error) {
	w := q.confWait
	q.confWait = nil
	if w != nil && w.done != nil {
		q.effects.calls = append(q.effects.calls, call{w.done, err})
	}
}

// applyConfLocked applies a committed configuration change.
func (q *Quorum) applyConfLocked(entry *raftpb.Entry) {
	change, err := parseConfChange(entry.GetData())
	if err != nil {
		panic(fmt.Sprintf("BUG: cannot apply stored entry %d: %v", entry.GetIndex(), err))
	}

	before := q.members
	q.setConfLocked(entry.GetIndex(), change.members, change.mode)
	after := q.members
	q.reconfigureRaftLocked(before, change.step)
	q.rebindLocked()

	// A leader without followers has stopped its timer, and needs it again if it now has one.
	if !q.ticking {
		q.rearmLocked()
	}

	// Do not log entries that only record directory IDs, endpoints or the mode.
	voters, learners := after.voterIDs(), after.learnerIDs()
	if !slices.Equal(voters, before.voterIDs()) || !slices.Equal(learners, before.learnerIDs()) {
		q.log.Info("Quorum membership changed", "voters", voters, "learners", learners)
	}
}

// reconfigureRaftLocked changes raft's configuration from before to q.members. The difference is normally just step,
// but can be larger while a node replays a log whose initial voters it does not know.
func (q *Quorum) reconfigureRaftLocked(before members, step *raftpb.ConfChangeSingle) {
	apply := func(typ raftpb.ConfChangeType, raftID uint64) {
		q.rn.ApplyConfChange(&raftpb.ConfChangeV2{Changes: []*raftpb.ConfChangeSingle{{Type: typ.Enum(), NodeId: new(raftID)}}})
	}

	for _, m := range q.members { // voters first: raft rejects a configuration without any
		old := before.find(m.RaftID)
		wasVoter := old != nil && !old.Learner
		if !m.Learner && !wasVoter {
			apply(raftpb.ConfChangeAddNode, m.RaftID)
		}
	}

	for _, m := range q.members {
		old := before.find(m.RaftID)
		wasLearner := old != nil && old.Learner
		readmitted := step.GetType() == raftpb.ConfChangeAddLearnerNode && step.GetNodeId() == m.RaftID
		if m.Learner && (!wasLearner || readmitted) {
			// Removing the member first resets the leader's record of its replication progress.
			apply(raftpb.ConfChangeRemoveNode, m.RaftID)
			apply(raftpb.ConfChangeAddLearnerNode, m.RaftID)
		}
	}

	for _, m := range before {
		if q.members.find(m.RaftID) == nil {
			apply(raftpb.ConfChangeRemoveNode, m.RaftID)
		}
	}
}

// proposeInitialConfLocked makes the active controller propose an entry with what the log does not say yet about the initial
// configuration: the voters' directory IDs and, unless the quorum is static, the voters themselves and whether it is dynamic.
func (q *Quorum) proposeInitialConfLocked() {
	q.initialConfPending = false
	if q.activeLocked() == 0 || q.confWait != nil {
		return // retried with the next applied entry
	}

	// The leader learns the directory IDs from the voters' messages. Followers do not exchange raft messages, so without this
	// record a follower could bind a wiped voter to its new directory.
	updated := q.members
	var changedID uint64 // the member that the entry names, or 0 if there is nothing to record
	for _, m := range q.members {
		dir := q.hard.Bindings[m.RaftID]
		if m.RaftID == q.opts.RaftID {
			dir = q.opts.DirectoryID
		}
		if m.DirectoryID.IsZero() && !m.Learner && !dir.IsZero() {
			m.DirectoryID = dir
			updated = updated.with(m)
			changedID = m.RaftID
		}
	}

	// Observers learn the initial voters only from the log.
	mode := q.mode
	if !q.confRecorded && !q.opts.Static && q.opts.Peers != nil {
		mode.Dynamic = true
		changedID = q.opts.RaftID
	}

	if changedID == 0 {
		return
	}
	if err := q.proposeConfLocked(raftpb.ConfChangeUpdateNode, changedID, updated, mode, nil); err != nil {
		q.log.Debug("Failed to record the controllers' directory IDs; retrying", "err", err)
	}
}
