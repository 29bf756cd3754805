package cluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (t *quorumTool) describeStatus() error {
	clusterID, err := t.clusterID()
	if err != nil {
		return err
	}
	quorum, err := t.admin.DescribeQuorum()
	if err != nil {
		return java.ExecutionFailed(err)
	}

	slowest := quorum.Leader
	for i := range quorum.CurrentVoters {
		if v := &quorum.CurrentVoters[i]; v.LogEndOffset < slowest.LogEndOffset {
			slowest = v
		}
	}

	lagMs := int64(0)
	switch {
	case slowest == quorum.Leader: // no voter is behind the leader
	case quorum.Leader.LastCaughtUpTimestamp < 0 || slowest.LastCaughtUpTimestamp < 0:
		lagMs = -1 // unknown
	default:
		lagMs = quorum.Leader.LastCaughtUpTimestamp - slowest.LastCaughtUpTimestamp
	}

	for _, line := range []struct {
		name  string
		value any
	}{
		{"ClusterId:", clusterID},
		{"LeaderId:", quorum.LeaderID},
		{"LeaderEpoch:", quorum.LeaderEpoch},
		{"HighWatermark:", quorum.HighWatermark},
		{"MaxFollowerLag:", quorum.Leader.LogEndOffset - slowest.LogEndOffset},
		{"MaxFollowerLagTimeMs:", lagMs},
		{"CurrentVoters:", replicasText(quorum, quorum.CurrentVoters)},
		{"CurrentObservers:", replicasText(quorum, quorum.Observers)},
	} {
		t.env.Outf("%-24s%v\n", line.name, line.value)
	}
	return nil
}

// replicasText returns the replicas and their endpoints as JSON.
func replicasText(q *adminclient.QuorumState, replicas []adminclient.QuorumReplica) string {
	items := make([]string, len(replicas))
	for i, r := range replicas {
		items[i] = fmt.Sprintf(`{"id": %d`, r.ReplicaID)
		if id := wire.UUID(r.ReplicaDirectoryID); !id.IsZero() {
			items[i] += fmt.Sprintf(`, "directoryId": "%s"`, id)
		}
		if endpoints := endpoints(q, r.ReplicaID); len(endpoints) > 0 {
			items[i] += `, "endpoints": ["` + strings.Join(endpoints, `", "`) + `"]`
		}
		items[i] += "}"
	}
	return "[" + strings.Join(items, ", ") + "]"
}

func endpoints(q *adminclient.QuorumState, id int32) []string {
	var list []string
	for _, n := range q.Nodes {
		if n.NodeID != id {
			continue
		}
		for _, l := range n.Listeners {
			list = append(list, endpointText(l.Name, l.Host, l.Port))
		}
	}
	return list
}

func (t *quorumTool) describeReplication() error {
	quorum, err := t.admin.DescribeQuorum()
	if err != nil {
		return java.ExecutionFailed(err)
	}

	rows := [][]string{{"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"}}
	addRow := func(r adminclient.QuorumReplica, status string) error {
		fetched, err := t.timestamp(r.LastFetchTimestamp, "last fetch")
		if err != nil {
			return err
		}
		caughtUp, err := t.timestamp(r.LastCaughtUpTimestamp, "last caught up")
		if err != nil {
			return err
		}

		rows = append(rows, []string{fmt.Sprint(r.ReplicaID), wire.UUID(r.ReplicaDirectoryID).String(), fmt.Sprint(r.LogEndOffset),
			fmt.Sprint(quorum.Leader.LogEndOffset - r.LogEndOffset), fetched, caughtUp, status})
		return nil
	}

	if err := addRow(*quorum.Leader, "Leader"); err != nil {
		return err
	}
	for _, v := range quorum.CurrentVoters {
		if v.ReplicaID != quorum.LeaderID {
			if err := addRow(v, "Follower"); err != nil {
				return err
			}
		}
	}
	for _, o := range quorum.Observers {
		if err := addRow(o, "Observer"); err != nil {
			return err
		}
	}

	adminclient.PrintTabbed(t.env, rows)
	return nil
}

// timestamp formats a time in epoch milliseconds or, with --human-readable, as the time elapsed since then.
func (t *quorumTool) timestamp(ms int64, what string) (string, error) {
	if ms < 0 {
		return "-1", nil
	}
	if !t.given.Has(t.args.human) {
		return fmt.Sprint(ms), nil
	}
	now := t.env.Now()
	ago := now.Sub(time.UnixMilli(ms))
	if ms == 0 || ago < 0 {
		return "", &java.Exception{Class: "org.apache.kafka.common.KafkaException", Text: fmt.Sprintf(
			"Error while computing relative time, possible drift in system clock.\nCurrent timestamp is %d, %s timestamp is %d",
			now.UnixMilli(), what, ms)}
	}
	return fmt.Sprintf("%d ms ago", ago.Milliseconds()), nil
}
