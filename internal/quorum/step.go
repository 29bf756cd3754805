package quorum

import (
	"errors"
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

var (
	// ErrWrongDirectory means that a message comes from, or is meant for, another metadata directory than the one that
	// this node knows for the raft id.
	ErrWrongDirectory = errors.New("this controller's identity belongs to another metadata directory")
	// ErrStarting means that the controller does not accept messages yet. The sender repeats them.
	ErrStarting = errors.New("the controller is starting")
	errMessage  = errors.New("invalid raft message")
)

// Step processes a message of another controller, which uses the metadata directory from. The
// transport has authenticated the sender. The content is checked here, because raft's core
// panics on invalid messages. The message must not be changed afterwards.
func (q *Quorum) Step(from wire.UUID, m *raftpb.Message) error {
	if err := checkMessage(m); err != nil {
		return err
	}
	return q.drive(func() error { return q.receiveLocked(origin{dir: from}, m) })
}

// origin is what the transport knows about the sender of a message.
type origin struct {
	dir wire.UUID // its metadata directory
	Envelope
}

// receiveLocked checks a message against what this node knows.
func (q *Quorum) receiveLocked(from origin, m *raftpb.Message) error {
	if !q.started || m.GetTo() != q.opts.RaftID || m.GetFrom() == q.opts.RaftID {
		return fmt.Errorf("%w: from controller %s to controller %s", errMessage, q.members.name(m.GetFrom()), q.members.name(m.GetTo()))
	}
	if q.survey.unverified || q.awaitsAdmissionLocked() || m.GetTerm() < q.admission.term && q.hard.Lost {
		return ErrStarting
	}
	if err := q.checkHistoryLocked(from, m); err != nil {
		q.survey.requested = true
		return err
	}
	known, err := q.identifyLocked(from, m)
	if err != nil || !known {
		return err
	}
	if m.GetFrom() == q.lead && m.GetTerm() == q.hard.Term {
		q.survey.leaderHeard = q.opts.Clock.Now()
		q.hard.Replicated = max(q.hard.Replicated, min(from.Replicated, q.applied))
	}
	switch m.GetType() {
	case raftpb.MsgHeartbeat:
		if m.GetCommit() > q.table.lastIndex() {
			// A heartbeat commits only what this node has acknowledged.
			q.loseLocked(fmt.Sprintf("it has acknowledged entry %d, but its log ends at entry %d", m.GetCommit(), q.table.lastIndex()))
			return ErrLostEntries
		}
	case raftpb.MsgVote, raftpb.MsgPreVote:
		if !q.mayVoteLocked() {
			return nil
		}
	case raftpb.MsgAppResp, raftpb.MsgHeartbeatResp:
		if !m.GetReject() && m.GetTerm() == q.hard.Term && m.GetIndex() > q.table.lastIndex() {
			return fmt.Errorf("%w: controller %s acknowledges entry %d, the last one is %d",
				errMessage, q.members.name(m.GetFrom()), m.GetIndex(), q.table.lastIndex())
		}
		q.heardLocked(m)
	case raftpb.MsgSnap:
		if !q.snapshotReadyLocked(m) {
			return nil
		}
	case raftpb.MsgVoteResp:
		if q.earlyVoteLocked(from, m) {
			return nil
		}
	case raftpb.MsgTimeoutNow:
		if !q.answersLocked() || !q.mayVoteLocked() {
			return nil
		}
	}
	return q.rn.Step(m)
}

// identifyLocked binds a raft id to the directory from which it is first seen, so that a wiped
// voter cannot vote a second time. known is false while the binding is being written; the
// message is held back until then.
func (q *Quorum) identifyLocked(from origin, m *raftpb.Message) (known bool, err error) {
	id := m.GetFrom()
	dir, member := q.directoryLocked(id), q.members.find(id)
	switch {
	case from.dir.IsZero():
		return false, fmt.Errorf("%w: no directory id", errMessage)
	case dir == from.dir:
		return true, nil
	case dir.IsZero() && (member == nil || !member.Vacant()):
	case !raft.IsResponseMsg(m.GetType()) && from.To == q.opts.DirectoryID:
		// The sender was readmitted in a part of the log that this node has not applied yet. Its requests are safe to
		// process, because only responses count towards a majority.
		return true, nil
	default:
		return false, fmt.Errorf("%w: controller %s is bound to %v and speaks from %v", ErrWrongDirectory, q.members.name(id), dir, from.dir)
	}
	if b := q.binding[id]; b != nil {
		if b.dir == from.dir && len(b.held) < maxHeld {
			b.held = append(b.held, m)
		}
		return false, nil
	}
	if len(q.hard.Bindings)+len(q.binding) >= maxBindings {
		return false, fmt.Errorf("%w: too many identities", errMessage)
	}
	b := &binding{raftID: id, dir: from.dir, held: []*raftpb.Message{m}}
	q.binding[id] = b
	q.queueLocked(appendWork{bind: b})
	return false, nil
}

// directoryLocked returns the metadata directory of a raft id: the one in the log, else the one of its first message,
// else zero.
func (q *Quorum) directoryLocked(raftID uint64) wire.UUID {
	if m := q.members.find(raftID); m != nil && (m.Learner || !m.DirectoryID.IsZero()) {
		return m.DirectoryID
	}
	if raftID == q.opts.RaftID {
		return q.opts.DirectoryID
	}
	return q.hard.Bindings[raftID]
}

// rebindLocked updates the bindings of members whose directory the log has changed. Earlier releases prefer a binding to
// the log, so this keeps a rollback possible.
func (q *Quorum) rebindLocked() {
	for _, m := range q.members {
		if dir, bound := q.hard.Bindings[m.RaftID]; bound && dir != m.DirectoryID && !m.DirectoryID.IsZero() {
			q.hard.Bindings = maps.Clone(q.hard.Bindings)
			q.hard.Bindings[m.RaftID] = m.DirectoryID
			q.queueLocked(appendWork{bind: &binding{raftID: m.RaftID, dir: m.DirectoryID}})
		}
	}
}

// maxHeld limits the messages that wait for a binding; raft repeats what is lost.
const maxHeld = 16

// boundLocked processes the messages that waited for a binding.
func (q *Quorum) boundLocked(b *binding) {
	delete(q.binding, b.raftID)
	bindings := maps.Clone(q.hard.Bindings)
	bindings[b.raftID] = b.dir
	q.hard.Bindings = bindings
	q.share = true
	for _, m := range b.held {
		if err := q.receiveLocked(origin{dir: b.dir}, m); err != nil {
			q.log.Debug("a raft message was dropped", "err", err)
		}
	}
}

// checkMessage refuses messages that no controller sends or that would make raft's core panic,
// as far as the message alone shows.
func checkMessage(m *raftpb.Message) error {
	switch m.GetType() {
	case raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote,
		raftpb.MsgPreVoteResp, raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgSnap, raftpb.MsgTimeoutNow:
	default:
		return fmt.Errorf("%w: type %v", errMessage, m.GetType())
	}
	if m.GetFrom() == 0 || m.GetFrom() >= 1<<63 || m.GetTerm() == 0 || m.GetTerm() > maxTerm || m.GetLogTerm() > maxTerm {
		return fmt.Errorf("%w: from controller %s, term %d, log term %d", errMessage, nameOf(m.GetFrom()), m.GetTerm(), m.GetLogTerm())
	}
	if m.GetIndex() > maxIndex || m.GetCommit() > maxIndex || m.GetRejectHint() > maxIndex {
		return fmt.Errorf("%w: index %d, commit %d", errMessage, m.GetIndex(), m.GetCommit())
	}
	if m.GetType() != raftpb.MsgApp && len(m.GetEntries()) > 0 {
		return fmt.Errorf("%w: %v with entries", errMessage, m.GetType())
	}
	if m.GetType() == raftpb.MsgSnap {
		return checkSnapshotMessage(m)
	}
	return checkEntries(m)
}

// checkEntries requires complete, storable entries without a gap.
func checkEntries(m *raftpb.Message) error {
	term := m.GetLogTerm()
	for i, e := range m.GetEntries() {
		if e.GetIndex() != m.GetIndex()+1+uint64(i) || e.GetTerm() < term || e.GetTerm() > m.GetTerm() {
			return fmt.Errorf("%w: entry %d of term %d after entry %d", errMessage, e.GetIndex(), e.GetTerm(), m.GetIndex()+uint64(i))
		}
		if err := checkEntry(e); err != nil {
			return err
		}
		term = e.GetTerm()
	}
	return nil
}

func checkSnapshotMessage(m *raftpb.Message) error {
	md := m.GetSnapshot().GetMetadata()
	if md.GetIndex() == 0 || md.GetIndex() > maxIndex || md.GetTerm() == 0 || md.GetTerm() > m.GetTerm() {
		return fmt.Errorf("%w: snapshot at index %d, term %d", errMessage, md.GetIndex(), md.GetTerm())
	}
	if _, err := snapshotIDOf(m.GetSnapshot()); err != nil {
		return fmt.Errorf("%w: %w", errMessage, err)
	}
	return nil
}
