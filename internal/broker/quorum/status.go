package quorum

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// Status is the content of a DescribeQuorum response (KIP-595). Replication progress is available only on the leader.
type Status struct {
	// LeaderID is the leader's node ID, or -1 if unknown. LeaderEpoch is the latest known epoch.
	LeaderID      int32
	LeaderEpoch   int32
	HighWatermark int64
	LogEndOffset  int64
	LogEndEpoch   int32
	// State is one of Kafka's names: leader, follower, candidate, prospective,
	// unattached, observer.
	State string
	// Vote is the node ID that this node voted for in the epoch, -1 if none, and VoteDirectory its
	// directory.
	Vote          int32
	VoteDirectory wire.UUID
	// Changing is set on the leader while a voter change is uncommitted.
	Changing bool
	// LeadingFor is the time since this node was elected, or 0 if it is not the leader.
	LeadingFor time.Duration
	// Mode is the value of Quorum.Mode.
	Mode Mode
	// Voters and Learners are the members of the current configuration.
	Voters, Learners []ReplicaStatus
	// Observers lists the observers that have recently fetched from the leader.
	Observers []ReplicaStatus
}

// ReplicaStatus is a controller's replication progress, as tracked by the leader.
type ReplicaStatus struct {
	Member
	// LogEndOffset is the offset up to which the controller has acknowledged the log, or -1 if unknown.
	LogEndOffset int64
	// LastFetchMs is the wall-clock time of the controller's last message, and LastCaughtUpMs the latest time at which
	// the leader had no entry that the controller still lacks (KIP-836). Both are -1 if unknown, and the current time for
	// the leader itself.
	LastFetchMs, LastCaughtUpMs int64
}

// followerTimes holds the times of a follower's latest responses to the leader.
type followerTimes struct {
	lastResponse, lastCaughtUp time.Time
	snapshotTicks              int    // ticks since the follower started to install a snapshot
	acknowledged               uint64 // the highest index that the follower has acknowledged
	// target was the leader's last index at targetAt. A follower that reaches it has everything up to that time.
	target   uint64
	targetAt time.Time
}

// record records a response that acknowledges the entries up to index, or none if it is 0. last is the leader's last index.
func (t *followerTimes) record(now time.Time, index, last uint64) {
	t.lastResponse = now
	t.acknowledged = max(t.acknowledged, index)

	// A follower of a busy leader may never have the last entry, so it is measured against an earlier last entry too.
	if t.acknowledged >= t.target {
		t.lastCaughtUp = t.targetAt
		t.target, t.targetAt = last, now
	}
	if t.acknowledged >= last {
		t.lastCaughtUp = now
	}
}

// timesLocked returns the times of a follower, which it creates if needed.
func (q *Quorum) timesLocked(raftID uint64) *followerTimes {
	t := q.progress[raftID]
	if t == nil {
		t = &followerTimes{}
		q.progress[raftID] = t
	}
	return t
}

// recordResponseLocked records a follower's response.
func (q *Quorum) recordResponseLocked(m *raftpb.Message) {
	if q.state != raft.StateLeader || q.members.find(m.GetFrom()) == nil {
		return
	}

	var index uint64
	if m.GetType() == raftpb.MsgAppResp && !m.GetReject() && m.GetTerm() == q.hard.Term {
		index = m.GetIndex()
	}
	q.timesLocked(m.GetFrom()).record(q.opts.Clock.Now(), index, q.table.lastIndex())
}

// Status returns the state of the quorum.
func (q *Quorum) Status() Status {
	q.mu.Lock()
	defer q.mu.Unlock()

	status := Status{LeaderID: -1, LeaderEpoch: int32(q.hard.Term), HighWatermark: q.highWatermark, LogEndOffset: q.table.end}
	if m := q.members.find(q.leaderLocked()); m != nil {
		status.LeaderID = m.NodeID
	}
	if q.isObserver() {
		status.LeaderID = q.leaderNode
	}

	status.Mode = q.modeLocked()
	q.describeLocked(&status)

	match := map[uint64]uint64{}
	if q.state == raft.StateLeader && q.failed == nil {
		q.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) { match[id] = pr.Match })
		status.LeadingFor = q.opts.Clock.Now().Sub(q.electedAt)
	}

	for _, m := range q.members {
		replica := q.replicaStatusLocked(m, match)
		switch {
		case m.Vacant(): // a placeholder is not listed
		case m.Learner:
			status.Learners = append(status.Learners, replica)
		default:
			status.Voters = append(status.Voters, replica)
		}
	}

	status.Observers = q.observersLocked()
	return status
}

// describeLocked fills in the fields of status that describe this node.
func (q *Quorum) describeLocked(status *Status) {
	term, _ := q.table.term(q.table.lastIndex())
	status.LogEndEpoch = int32(term)
	status.Vote = -1
	status.Changing = q.confWait != nil
	status.State = "follower"

	if m := q.members.find(q.hard.Vote); m != nil {
		status.Vote, status.VoteDirectory = m.NodeID, m.DirectoryID
		if m.RaftID == q.opts.RaftID {
			status.VoteDirectory = q.opts.DirectoryID
		}
	}

	switch {
	case q.isObserver():
		status.State = "observer"
	case q.hasAbandonedLocked():
		status.State = "unattached"
	case q.state == raft.StateLeader:
		status.State = "leader"
	case q.state == raft.StateCandidate:
		status.State = "candidate"
	case q.state == raft.StatePreCandidate:
		status.State = "prospective"
	case q.lead == 0:
		status.State = "unattached"
	}
}

// replicaStatusLocked returns the progress of a member. match holds the last index that each member has acknowledged, and
// is empty unless this node is the leader.
func (q *Quorum) replicaStatusLocked(member Member, match map[uint64]uint64) ReplicaStatus {
	status := ReplicaStatus{Member: member, LogEndOffset: -1, LastFetchMs: -1, LastCaughtUpMs: -1}
	if member.DirectoryID.IsZero() {
		status.DirectoryID = q.hard.Bindings[member.RaftID]
	}

	if member.RaftID == q.opts.RaftID {
		status.DirectoryID = q.opts.DirectoryID
		status.LogEndOffset = q.table.end
		status.LastFetchMs = sched.WallMs(q.opts.Clock)
		status.LastCaughtUpMs = status.LastFetchMs
		return status
	}

	index, known := match[member.RaftID]
	if !known {
		return status
	}

	// An index outside the table has no known offset, for example if the follower needs a snapshot.
	status.LogEndOffset = 0
	if index >= q.table.anchor.index && index <= q.table.lastIndex() && index > 0 {
		status.LogEndOffset = q.table.endOffset(index)
	}

	times := q.timesLocked(member.RaftID)
	if !times.lastResponse.IsZero() {
		status.LastFetchMs = q.wallMsAt(times.lastResponse)
	}
	if !times.lastCaughtUp.IsZero() {
		status.LastCaughtUpMs = q.wallMsAt(times.lastCaughtUp)
	}
	return status
}

// wallMsAt returns a past time by the wall clock as it is set now, so that a step of that clock makes no follower look behind.
func (q *Quorum) wallMsAt(at time.Time) int64 {
	return sched.WallMs(q.opts.Clock) - q.opts.Clock.Now().Sub(at).Milliseconds()
}

// leaderLocked returns the raft ID of the leader, or 0 if there is none or this node has abandoned its leadership.
func (q *Quorum) leaderLocked() uint64 {
	if q.hasAbandonedLocked() {
		return 0
	}
	return q.lead
}

// Leader returns the node ID of the leader and its epoch; without a leader, -1 and the newest
// known epoch.
func (q *Quorum) Leader() (nodeID, epoch int32) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.isObserver() {
		return q.leaderNode, max(q.leaderEpoch, int32(q.hard.Term))
	}
	nodeID, epoch = -1, int32(q.hard.Term)
	if m := q.members.find(q.leaderLocked()); m != nil {
		nodeID = m.NodeID
	}
	return nodeID, epoch
}

// Members returns the current configuration, sorted by raft ID.
func (q *Quorum) Members() []Member {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Clone(q.members)
}

// IsVoter reports whether the node has a vote in the current configuration.
func (q *Quorum) IsVoter(nodeID int32) bool {
	return slices.ContainsFunc(q.Members(), func(m Member) bool { return m.NodeID == nodeID && !m.Learner })
}

// LogBytesSinceSnapshot returns the number of bytes committed since the latest snapshot. The node uses it to decide
// when to write the next one.
func (q *Quorum) LogBytesSinceSnapshot() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytesSinceSnapshot
}
