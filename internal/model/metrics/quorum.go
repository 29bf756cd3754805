package metrics

import "time"

// Quorum holds the metrics of the metadata quorum (Kafka's raft-metrics, KIP-595 and KIP-853).
type Quorum struct {
	// Commits is the commit latency on the leader. Elections is the time from the start of an election, or from
	// learning of it, until a leader is known.
	Commits, Elections Recent
	// Appended counts the records written as leader, and Fetched the records received from the leader.
	Appended, Fetched Rate
	// Busy counts the seconds in which the thread that writes the log was busy.
	Busy Rate
	// NewLeaders counts the active controllers that this node has seen.
	NewLeaders Counter
	Counts     Source[QuorumCounts]
}

// QuorumCounts describes the quorum as a node sees it.
type QuorumCounts struct {
	Leader, Epoch int32 // node ID of the leader, -1 if unknown
	Vote          int32 // node ID that this node voted for in the epoch, -1 for none
	// VoteDirectory is the metadata directory ID of the node that was voted for.
	VoteDirectory string
	// State is "leader", "follower", "candidate", "prospective", "unattached" (no known leader) or "observer".
	State                       string
	HighWatermark, LogEndOffset int64
	LogEndEpoch                 int32
	Voters, Observers           int // Observers is known only on the leader
	// UnknownVoters is the number of voters whose address this node does not know.
	UnknownVoters int
	// AddingVoter is set while a new controller is catching up and cannot vote yet. ChangingVoters is set on the leader
	// while a voter change is uncommitted.
	AddingVoter, ChangingVoters bool
	// IsVoter is set if this node is a voter, IgnoredStaticVoters if controller.quorum.voters
	// differs from the voters of the quorum.
	IsVoter, IgnoredStaticVoters bool
}

func (q *Quorum) collect(out *emitter, now time.Time) {
	counts, ok := q.Counts.call()
	if !ok {
		return
	}

	const prefix = "kafka_server_raftmetrics_"
	value := func(name, help string, v float64) { out.value(out.desc(prefix+name, help), v) }

	state := out.desc(prefix+"current_state", "Current quorum state of this node, as a label with the value 1.", "current_state")
	out.value(state, 1, counts.State)
	out.gauge(prefix+"current_leader", "Node ID of the quorum leader, or -1 if unknown.", int(counts.Leader))
	out.gauge(prefix+"current_epoch", "Current epoch of the quorum.", int(counts.Epoch))
	out.gauge(prefix+"current_vote", "ID of the node voted for in this epoch, or -1 if none.", int(counts.Vote))
	voteDirectory := out.desc(prefix+"current_vote_directory_id", "Directory ID of the node voted for, as a label with the value 1.",
		"current_vote_directory_id")
	out.value(voteDirectory, 1, counts.VoteDirectory)

	out.gauge(prefix+"high_watermark", "High watermark of the metadata log.", int(counts.HighWatermark))
	out.gauge(prefix+"log_end_offset", "End offset of the metadata log on this node.", int(counts.LogEndOffset))
	out.gauge(prefix+"log_end_epoch", "Epoch of the last record of the metadata log on this node.", int(counts.LogEndEpoch))
	out.gauge(prefix+"number_of_voters", "Number of voters in the quorum.", counts.Voters)
	out.gauge(prefix+"number_of_observers", "Number of observers that fetch the metadata log; reported by the leader.", counts.Observers)
	out.gauge(prefix+"number_unknown_voter_connections", "Voters whose address is not known.", counts.UnknownVoters)
	out.gauge(prefix+"pending_add_voter", "1 while a new controller is catching up and cannot vote yet.", flag(counts.AddingVoter))
	out.gauge(prefix+"uncommitted_voter_change", "1 while a voter change is uncommitted; reported by the leader.", flag(counts.ChangingVoters))
	out.gauge(prefix+"is_voter", "1 if this node is a voter.", flag(counts.IsVoter))
	out.gauge(prefix+"ignored_static_voters", "1 if controller.quorum.voters differs from the actual voters.",
		flag(counts.IgnoredStaticVoters))

	average, longest := q.Commits.averageAndMax(now)
	value("commit_latency_avg", "Average time in milliseconds to commit an entry on the leader.", average)
	value("commit_latency_max", "Maximum time in milliseconds to commit an entry on the leader.", longest)
	average, longest = q.Elections.averageAndMax(now)
	value("election_latency_avg", "Average time in milliseconds to elect a leader.", average)
	value("election_latency_max", "Maximum time in milliseconds to elect a leader.", longest)

	value("append_records_rate", "Records appended per second as the leader.", q.Appended.perSecond(now))
	value("fetch_records_rate", "Records fetched from the leader per second.", q.Fetched.perSecond(now))
	value("poll_idle_ratio_avg", "Fraction of time that the metadata log thread was idle.",
		max(0, 1-q.Busy.perSecond(now)))
}

// flag returns the value of a gauge that is 1 or 0.
func flag(b bool) int {
	if b {
		return 1
	}
	return 0
}
