package console

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// quorumCommand returns the kafka-metadata-quorum command that shows the same information.
func (k *cluster) quorumCommand() string {
	return k.ToolCommand("kafka-metadata-quorum", "describe", "--replication").String()
}

func (c *call) quorum() (view.Quorum, error) {
	resp, p, err := c.k.DescribeQuorum(c)
	if err != nil {
		return view.Quorum{}, err
	}

	v := view.Quorum{Leader: p.LeaderID, LeaderEpoch: p.LeaderEpoch, HighWatermark: jsontype.Int64(p.HighWatermark),
		Command: c.k.quorumCommand()}

	// The leader's last caught-up time serves as the current time, so that the clocks of other hosts do not matter.
	var end, now int64 // of the leader
	for _, s := range p.CurrentVoters {
		if s.ReplicaID == p.LeaderID {
			end, now = s.LogEndOffset, s.LastCaughtUpTimestamp
		}
	}

	for _, s := range p.CurrentVoters {
		n := quorumNode(s.ReplicaID, s.LogEndOffset, end, s.LastFetchTimestamp, s.LastCaughtUpTimestamp)
		n.Lagging = now > 0 && s.ReplicaID != p.LeaderID && health.NewVoter(s.ReplicaID, s.LastCaughtUpTimestamp, now).Lagging()
		v.Voters = append(v.Voters, n)
	}
	for _, s := range p.Observers {
		v.Observers = append(v.Observers, quorumNode(s.ReplicaID, s.LogEndOffset, end, s.LastFetchTimestamp, s.LastCaughtUpTimestamp))
	}

	for _, n := range resp.Nodes {
		for _, l := range n.Listeners {
			v.Listeners = append(v.Listeners, view.QuorumPlace{Node: n.NodeID, Name: l.Name, Host: l.Host, Port: int32(l.Port)})
		}
	}
	return v, nil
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
