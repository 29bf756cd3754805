package console

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// quorumCommand returns the kafka-metadata-quorum command that shows the same information.
func (k *cluster) quorumCommand() string {
	return k.ToolCommand("kafka-metadata-quorum", "describe", "--replication").String()
}

func (c *call) quorum() (view.Quorum, error) {
	resp, partition, err := healthcheck.DescribeQuorum(c, c.cluster.RequestAny)
	if err != nil {
		return view.Quorum{}, err
	}

	result := view.Quorum{Leader: partition.LeaderID, LeaderEpoch: partition.LeaderEpoch,
		HighWatermark: jsontype.Int64(partition.HighWatermark),
		Command:       c.cluster.quorumCommand()}

	// The leader's last caught-up time serves as the current time, so that the clocks of other hosts do not matter.
	var end, now int64 // of the leader
	for _, replica := range partition.CurrentVoters {
		if replica.ReplicaID == partition.LeaderID {
			end, now = replica.LogEndOffset, replica.LastCaughtUpTimestamp
		}
	}

	for _, replica := range partition.CurrentVoters {
		n := quorumNode(replica.ReplicaID, replica.LogEndOffset, end, replica.LastFetchTimestamp, replica.LastCaughtUpTimestamp)
		n.Lagging = now > 0 && replica.ReplicaID != partition.LeaderID &&
			health.NewVoter(replica.ReplicaID, replica.LastCaughtUpTimestamp, now).Lagging()
		result.Voters = append(result.Voters, n)
	}
	for _, replica := range partition.Observers {
		result.Observers = append(result.Observers,
			quorumNode(replica.ReplicaID, replica.LogEndOffset, end, replica.LastFetchTimestamp, replica.LastCaughtUpTimestamp))
	}

	for _, n := range resp.Nodes {
		for _, l := range n.Listeners {
			result.Listeners = append(result.Listeners, view.QuorumPlace{Node: n.NodeID, Name: l.Name, Host: l.Host, Port: int32(l.Port)})
		}
	}
	return result, nil
}

func quorumNode(id int32, at, end, fetched, caughtUp int64) view.QuorumNode {
	n := view.QuorumNode{ID: id, LogEnd: jsontype.Int64(at), Lag: jsontype.Int64(max(0, end-at))}
	n.LastFetch, n.LastCaughtUp = optionalMillis(fetched), optionalMillis(caughtUp)
	return n
}

// optionalMillis converts a timestamp, returning nil if it is negative (unknown).
func optionalMillis(ms int64) *jsontype.Millis {
	if ms < 0 {
		return nil
	}
	at := jsontype.Millis(ms)
	return &at
}
