package quorum

import (
	"errors"
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

var (
	// ErrWrongDirectory means that the directory ID of a message's sender or recipient differs from the one bound to
	// its raft ID.
	ErrWrongDirectory = errors.New("metadata directory ID mismatch")
	// ErrStarting means that the controller does not accept messages yet. The sender retries them.
	ErrStarting = errors.New("the controller is starting")
	errMessage  = errors.New("invalid raft message")
)

// Step processes a message from another controller, whose metadata directory ID is from. The transport must have
// authenticated the sender. Step validates the content, because raft panics on invalid messages. The caller must not
// modify the message afterwards.
func (q *Quorum) Step(from wire.UUID, m *raftpb.Message) error {
	if err := checkMessage(m); err != nil {
		return err
	}
	return q.drive(func() error { return q.receiveLocked(origin{dir: from}, m) })
}

// origin is the information that the transport provides about a message's sender.
type origin struct {
	dir wire.UUID // the sender's metadata directory ID
	Envelope
}

// receiveLocked validates a message against the local state and passes it to raft.
func (q *Quorum) receiveLocked(from origin, msg *raftpb.Message) error {
	if msg.GetTo() != q.opts.RaftID || msg.GetFrom() == q.opts.RaftID {
		return fmt.Errorf("%w: from controller %s to controller %s", errMessage, q.members.name(msg.GetFrom()), q.members.name(msg.GetTo()))
	}

	predatesAdmission := q.hard.Lost && msg.GetTerm() < q.admission.term
	if !q.started || q.survey.unverified || q.awaitsAdmissionLocked() || predatesAdmission {
		return ErrStarting
	}

	// The history is checked first, because identifyLocked may durably bind the raft ID to the sender's directory.
	if err := q.checkHistoryLocked(from, msg); err != nil {
		q.survey.requested = true
		return err
	}
	known, err := q.identifyLocked(from, msg)
	if err != nil || !known {
		return err
	}

	// The leader's envelope says how far all members have stored the log. The cap keeps this node from claiming more than it has.
	if msg.GetFrom() == q.lead && msg.GetTerm() == q.hard.Term {
		q.survey.leaderContact = q.opts.Clock.Now()
		q.hard.Replicated = max(q.hard.Replicated, min(from.Replicated, q.applied))
	}

	// A message for which nil is returned here is dropped or deferred. That is no fault of the sender, so it gets no error.
	switch msg.GetType() {
	case raftpb.MsgHeartbeat:
		if msg.GetCommit() > q.table.lastIndex() {
			// The commit index in a heartbeat never exceeds the last entry that this node acknowledged.
			q.handleShortLogLocked(fmt.Sprintf("it has acknowledged entry %d, but its log ends at entry %d", msg.GetCommit(), q.table.lastIndex()))
			return ErrLostEntries
		}
	case raftpb.MsgVote, raftpb.MsgPreVote:
		if !q.mayVoteLocked() {
			return nil
		}
	case raftpb.MsgAppResp, raftpb.MsgHeartbeatResp:
		// Raft would trust the acknowledgment, and count entries that do not exist as replicated.
		if !msg.GetReject() && msg.GetTerm() == q.hard.Term && msg.GetIndex() > q.table.lastIndex() {
			return fmt.Errorf("%w: controller %s acknowledged entry %d, but the last entry is %d",
				errMessage, q.members.name(msg.GetFrom()), msg.GetIndex(), q.table.lastIndex())
		}
		q.recordResponseLocked(msg)
	case raftpb.MsgSnap:
		if !q.ensureSnapshotLocked(msg) {
			return nil
		}
	case raftpb.MsgVoteResp:
		if q.deferEarlyVoteLocked(from, msg) {
			return nil
		}
	case raftpb.MsgTimeoutNow:
		// This message starts an election at once, without the checks that tick makes.
		if !q.diskResponsiveLocked() || !q.mayVoteLocked() {
			return nil
		}
	}
	return q.rn.Step(msg)
}

// identifyLocked binds a raft ID to the directory ID in its first message, so that a wiped voter cannot vote a second
// time. known is false while the binding is being persisted; the message is deferred until then.
func (q *Quorum) identifyLocked(from origin, msg *raftpb.Message) (known bool, err error) {
	raftID := msg.GetFrom()
	dir, member := q.directoryLocked(raftID), q.members.find(raftID)

	switch {
	case from.dir.IsZero():
		return false, fmt.Errorf("%w: no directory ID", errMessage)
	case dir == from.dir:
		return true, nil
	case dir.IsZero() && (member == nil || !member.Vacant()): // first contact, which is bound below
	case !raft.IsResponseMsg(msg.GetType()) && from.To == q.opts.DirectoryID:
		// The sender was readmitted in a part of the log that this node has not applied yet. Its requests are safe to
		// process, because only responses count towards a majority.
		return true, nil
	default:
		return false, fmt.Errorf("%w: controller %s is bound to directory %v, but sent a message from directory %v",
			ErrWrongDirectory, q.members.name(raftID), dir, from.dir)
	}

	// The sender's messages are not processed until the binding is durable, because a restart would forget it.
	if b := q.pendingBindings[raftID]; b != nil {
		if b.dir == from.dir && len(b.held) < maxUnboundMessages {
			b.held = append(b.held, msg)
		}
		return false, nil
	}

	if len(q.hard.Bindings)+len(q.pendingBindings) >= maxBindings {
		return false, fmt.Errorf("%w: too many distinct raft IDs", errMessage)
	}
	b := &binding{raftID: raftID, dir: from.dir, held: []*raftpb.Message{msg}}
	q.pendingBindings[raftID] = b
	q.queueLocked(appendWork{bind: b})
	return false, nil
}

// directoryLocked returns the directory ID of a member as recorded in the log or, failing that, as bound by its first
// message. It returns zero if neither is known.
func (q *Quorum) directoryLocked(raftID uint64) wire.UUID {
	// A learner's record counts even if it is zero: a vacant member must not inherit the binding of the lost voter.
	if m := q.members.find(raftID); m != nil && (m.Learner || !m.DirectoryID.IsZero()) {
		return m.DirectoryID
	}
	if raftID == q.opts.RaftID {
		return q.opts.DirectoryID
	}
	return q.hard.Bindings[raftID]
}

// rebindLocked updates the bindings of members whose directory the log has changed. A binding must not contradict the log.
func (q *Quorum) rebindLocked() {
	for _, m := range q.members {
		if dir, bound := q.hard.Bindings[m.RaftID]; bound && dir != m.DirectoryID && !m.DirectoryID.IsZero() {
			q.hard.Bindings = maps.Clone(q.hard.Bindings) // the append loop may share the map
			q.hard.Bindings[m.RaftID] = m.DirectoryID
			q.queueLocked(appendWork{bind: &binding{raftID: m.RaftID, dir: m.DirectoryID}})
		}
	}
}

// maxUnboundMessages limits the number of messages that wait for a binding. Raft retransmits dropped messages.
const maxUnboundMessages = 16

// handleBoundLocked processes the messages that waited for a binding.
func (q *Quorum) handleBoundLocked(b *binding) {
	delete(q.pendingBindings, b.raftID)
	bindings := maps.Clone(q.hard.Bindings) // the append loop may share the map
	bindings[b.raftID] = b.dir
	q.hard.Bindings = bindings
	q.initialConfPending = true

	for _, m := range b.held {
		if err := q.receiveLocked(origin{dir: b.dir}, m); err != nil {
			q.log.Debug("Dropped a raft message", "err", err)
		}
	}
}

// checkMessage performs the stateless validation of a message. It rejects messages that no controller sends or that
// would make raft panic.
func checkMessage(msg *raftpb.Message) error {
	switch msg.GetType() {
	case raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote,
		raftpb.MsgPreVoteResp, raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgSnap, raftpb.MsgTimeoutNow:
	default:
		return fmt.Errorf("%w: type %v", errMessage, msg.GetType())
	}

	validSender := msg.GetFrom() != 0 && msg.GetFrom() < 1<<63
	validTerms := msg.GetTerm() != 0 && msg.GetTerm() <= maxTerm && msg.GetLogTerm() <= maxTerm
	if !validSender || !validTerms {
		return fmt.Errorf("%w: from controller %s, term %d, log term %d", errMessage, nameOf(msg.GetFrom()), msg.GetTerm(), msg.GetLogTerm())
	}
	if msg.GetIndex() > maxIndex || msg.GetCommit() > maxIndex || msg.GetRejectHint() > maxIndex {
		return fmt.Errorf("%w: index %d, commit %d", errMessage, msg.GetIndex(), msg.GetCommit())
	}

	if msg.GetType() != raftpb.MsgApp && len(msg.GetEntries()) > 0 {
		return fmt.Errorf("%w: %v with entries", errMessage, msg.GetType())
	}

	if msg.GetType() == raftpb.MsgSnap {
		return checkSnapshotMessage(msg)
	}
	return checkEntries(msg)
}

// checkEntries verifies that the entries of a message are contiguous and can be stored.
func checkEntries(msg *raftpb.Message) error {
	term := msg.GetLogTerm()
	for i, entry := range msg.GetEntries() {
		if entry.GetIndex() != msg.GetIndex()+1+uint64(i) || entry.GetTerm() < term || entry.GetTerm() > msg.GetTerm() {
			return fmt.Errorf("%w: entry %d of term %d after entry %d", errMessage, entry.GetIndex(), entry.GetTerm(), msg.GetIndex()+uint64(i))
		}
		if err := checkEntry(entry); err != nil {
			return err
		}
		term = entry.GetTerm()
	}
	return nil
}

func checkSnapshotMessage(msg *raftpb.Message) error {
	metadata := msg.GetSnapshot().GetMetadata()
	if metadata.GetIndex() == 0 || metadata.GetIndex() > maxIndex || metadata.GetTerm() == 0 || metadata.GetTerm() > msg.GetTerm() {
		return fmt.Errorf("%w: snapshot at index %d, term %d", errMessage, metadata.GetIndex(), metadata.GetTerm())
	}
	if _, err := snapshotIDOf(msg.GetSnapshot()); err != nil {
		return fmt.Errorf("%w: %w", errMessage, err)
	}
	return nil
}
