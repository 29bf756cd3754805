package quorum

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Raft assumes that an index and a term identify an entry. This no longer holds if a majority loses its disks, or is
// restored from a backup, and elects a new leader. There are then two histories, which raft would silently merge. The
// checks in this file detect this and stop the node instead.

var (
	// ErrDiverged means that this node's log and another one belong to different histories.
	ErrDiverged = errors.New("the metadata logs have diverged")
	// ErrOtherCluster wraps ErrDiverged and means that the cluster IDs differ.
	ErrOtherCluster = fmt.Errorf("%w, because the cluster IDs differ", ErrDiverged)
	// ErrSuperseded means that the quorum has been recovered without this node.
	ErrSuperseded = errors.New("the quorum has been recovered without this controller")
)

// termGap separates the terms of different histories. A log that is created while voters are missing, or by a recovery,
// skips a random multiple of termGap, so that its terms differ from any that the missing voters may have used.
const termGap = 100_000

// skipTerms returns a term that is between 1 and n gaps after term.
func skipTerms(term, n uint64) uint64 { return term + (1+rand.Uint64N(n))*termGap }

// fromDifferentHistories reports whether two terms belong to different histories.
func fromDifferentHistories(a, b uint64) bool { return max(a, b)-min(a, b) >= termGap/2 }

// compareHistoryLocked returns ErrSuperseded or ErrDiverged if another controller's log belongs to a different history.
func (q *Quorum) compareHistoryLocked(peer *PeerState) error {
	diverged := func(format string, args ...any) error {
		return fmt.Errorf("%w: controller %d %s", ErrDiverged, peer.NodeID, fmt.Sprintf(format, args...))
	}

	last := q.table.at(q.table.lastIndex())
	switch {
	case peer.LastIndex == 0 || peer.Rejoining:
		return nil // the peer has no log that could be trusted
	case peer.ClusterID != q.opts.ClusterID:
		return fmt.Errorf("%w: controller %d belongs to cluster %s, but this node belongs to cluster %s",
			ErrOtherCluster, peer.NodeID, peer.ClusterID, q.opts.ClusterID)
	case last.index == 0:
		return nil // an empty log fits any history
	case peer.Mode.Recoveries > q.mode.Recoveries:
		return fmt.Errorf("%w: controller %d has the recovered log", ErrSuperseded, peer.NodeID)
	case peer.Mode.Recoveries < q.mode.Recoveries:
		return diverged("has the log from before the recovery")
	case fromDifferentHistories(peer.Term, max(q.hard.Term, uint64(q.leaderEpoch))):
		return diverged("is in epoch %d, but this node is in epoch %d", peer.Term, q.hard.Term)
	case !haveCommonDirectory(q.knownMembersLocked(), peer.Members):
		return diverged("has a log that was created on different disks")
	}

	committed := q.committedLocked()
	for i, remote := range peer.Fingerprints {
		index := peer.First + uint64(i)
		if index < q.table.firstIndex() || index > last.index {
			continue
		}

		// Entries of the same term must be identical. Different terms are expected, unless the entry is committed locally and
		// the peer has a higher term there or is a leader that must have the entry.
		local := q.table.fingerprint(index)
		localTerm, remoteTerm := local>>32, remote>>32
		mustMatch := localTerm == remoteTerm || (index <= committed && (remoteTerm > localTerm || q.mustHaveEntryLocked(peer, index)))
		if mustMatch && local != remote {
			return diverged("has different records at offset %d", q.table.endOffset(index-1))
		}
	}

	if peer.LastIndex < committed && q.mustHaveEntryLocked(peer, committed) {
		return diverged("leads the quorum but lacks records that were committed up to offset %d", q.table.endOffset(committed))
	}
	return nil
}

// committedLocked returns the highest index of this log that is known to be committed.
func (q *Quorum) committedLocked() uint64 {
	return min(max(q.applied, q.hard.Commit), q.table.lastIndex())
}

// mustHaveEntryLocked reports whether peer is a leader that must have this log's committed entry at an index. A deposed leader
// may lack entries of later terms, but the only voter cannot be deposed.
func (q *Quorum) mustHaveEntryLocked(peer *PeerState, index uint64) bool {
	term, _ := q.table.term(index)
	return peer.Active && (peer.Term >= term || members(peer.Members).voters() == 1)
}

// haveCommonDirectory reports whether two member lists have a directory ID in common. It also returns true if either list
// has no directory IDs.
func haveCommonDirectory(a, b members) bool {
	known := func(ms members) (dirs []wire.UUID) {
		for _, m := range ms {
			if !m.DirectoryID.IsZero() {
				dirs = append(dirs, m.DirectoryID)
			}
		}
		return dirs
	}
	local, remote := known(a), known(b)
	if len(local) == 0 || len(remote) == 0 {
		return true
	}
	return slices.ContainsFunc(local, func(dir wire.UUID) bool { return slices.Contains(remote, dir) })
}

// checkHistoryLocked rejects a message from a different history. It stops this controller if a leader is about to
// overwrite its committed entries, or if it has formed a single-node quorum separate from the real one.
func (q *Quorum) checkHistoryLocked(from origin, msg *raftpb.Message) error {
	if q.table.lastIndex() == 0 || q.opts.Peers == nil {
		return nil
	}

	sender := q.members.name(msg.GetFrom())
	if fromDifferentHistories(msg.GetTerm(), q.hard.Term) {
		return fmt.Errorf("%w: controller %s is in epoch %d, but controller %d is in epoch %d",
			ErrDiverged, sender, msg.GetTerm(), q.opts.NodeID, q.hard.Term)
	}

	// A response may come from a follower that has not applied this controller's readmission yet.
	forOtherDirectory := !from.To.IsZero() && from.To != q.opts.DirectoryID
	if forOtherDirectory && !raft.IsResponseMsg(msg.GetType()) {
		if q.aloneLocked() && msg.GetType() == raftpb.MsgHeartbeat {
			q.failLocked(fmt.Errorf("%w: this node is a single-node quorum, but controller %s leads a quorum of the same cluster in which "+
				"node %d has directory ID %v", ErrDiverged, sender, q.opts.NodeID, from.To))
		}
		return fmt.Errorf("%w: the message is for directory %v, but controller %d has directory %v",
			ErrWrongDirectory, from.To, q.opts.NodeID, q.opts.DirectoryID)
	}

	// Raft ignores the entries of a leader from an earlier term, so only a current leader's can overwrite anything.
	if msg.GetType() != raftpb.MsgApp || msg.GetTerm() < q.hard.Term {
		return nil
	}

	conflicts := func(index, term uint64) bool {
		local, known := q.table.term(index)
		return known && index <= q.committedLocked() && local != term
	}
	entryConflicts := func(e *raftpb.Entry) bool { return conflicts(e.GetIndex(), e.GetTerm()) }
	if conflicts(msg.GetIndex(), msg.GetLogTerm()) || slices.ContainsFunc(msg.GetEntries(), entryConflicts) {
		q.failLocked(fmt.Errorf("%w: controller %s leads the quorum but lacks records that are committed on this node", ErrDiverged, sender))
		return q.failed
	}
	return nil
}
