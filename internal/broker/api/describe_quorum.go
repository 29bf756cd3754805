package api

import (
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DescribeQuorum (key 55), versions 0–2 (KIP-595, KIP-836).
//
//	v1: last fetch and last caught-up timestamps
//	v2: directory ids, endpoints of the nodes, error messages
//
// The only partition is __cluster_metadata-0. Every other request gets UNKNOWN_TOPIC_OR_PARTITION for each of its
// partitions.
func (a *API) describeQuorum(c *Call, req *wire.DescribeQuorumRequest) *wire.DescribeQuorumResponse {
	resp := &wire.DescribeQuorumResponse{ErrorMessage: noMessage()}
	if !requestsMetadataLog(req) {
		for i := range req.Topics {
			resp.Topics = append(resp.Topics, unknownQuorums(&req.Topics[i]))
		}
		return resp
	}

	status := a.Quorum()
	row := wire.DescribeQuorumResponsePartitionData{ErrorMessage: noMessage()}
	if status.LeaderID != a.BrokerID {
		row.ErrorCode, row.ErrorMessage = wire.NotLeaderOrFollower, new(wire.NotLeaderOrFollower.Error())
	} else {
		row.LeaderId, row.LeaderEpoch = status.LeaderID, status.LeaderEpoch
		row.HighWatermark = status.HighWatermark
		row.CurrentVoters = quorumReplicas(status.Voters)
		row.Observers = append(quorumReplicas(status.Learners), quorumReplicas(status.Observers)...)
		resp.Nodes = quorumNodes(status, c.Image)
	}

	resp.Topics = []wire.DescribeQuorumResponseTopicData{{
		TopicName: metadata.ClusterMetadataTopic, Partitions: []wire.DescribeQuorumResponsePartitionData{row},
	}}
	return resp
}

// noMessage returns the empty error message for responses in which Kafka sends "" instead of null on success.
func noMessage() *string { return new(string) }

// requestsMetadataLog reports whether a request names the metadata log's partition and nothing else.
func requestsMetadataLog(req *wire.DescribeQuorumRequest) bool {
	return len(req.Topics) == 1 && req.Topics[0].TopicName == metadata.ClusterMetadataTopic &&
		len(req.Topics[0].Partitions) == 1 && req.Topics[0].Partitions[0].PartitionIndex == 0
}

// unknownQuorums returns the error entries for all partitions of a topic.
func unknownQuorums(t *wire.DescribeQuorumRequestTopicData) wire.DescribeQuorumResponseTopicData {
	row := wire.DescribeQuorumResponseTopicData{TopicName: t.TopicName}
	for _, p := range t.Partitions {
		message := wire.UnknownTopicOrPartition.Error()
		row.Partitions = append(row.Partitions, wire.DescribeQuorumResponsePartitionData{
			PartitionIndex: p.PartitionIndex, ErrorCode: wire.UnknownTopicOrPartition, ErrorMessage: &message,
		})
	}
	return row
}

func quorumReplicas(members []quorum.ReplicaStatus) []wire.DescribeQuorumResponseReplicaState {
	var rows []wire.DescribeQuorumResponseReplicaState
	for _, m := range members {
		rows = append(rows, wire.DescribeQuorumResponseReplicaState{
			ReplicaId: m.NodeID, ReplicaDirectoryId: m.DirectoryID, LogEndOffset: m.LogEndOffset,
			LastFetchTimestamp: m.LastFetchMs, LastCaughtUpTimestamp: m.LastCaughtUpMs,
		})
	}
	return rows
}

// quorumNodes lists the endpoints of the voters, from the quorum or, for a single controller,
// from its registration.
func quorumNodes(status quorum.Status, image *metadata.Image) []wire.DescribeQuorumResponseNode {
	var nodes []wire.DescribeQuorumResponseNode
	for _, voter := range status.Voters {
		node := wire.DescribeQuorumResponseNode{NodeId: voter.NodeID}
		for _, e := range voter.Endpoints {
			node.Listeners = append(node.Listeners, wire.DescribeQuorumResponseListener{Name: e.Name, Host: e.Host, Port: e.Port})
		}
		if registered := image.Controller(voter.NodeID); registered != nil && len(voter.Endpoints) == 0 {
			for _, e := range registered.Endpoints {
				node.Listeners = append(node.Listeners, wire.DescribeQuorumResponseListener{Name: e.Name, Host: e.Host, Port: e.Port})
			}
		}
		nodes = append(nodes, node)
	}
	return nodes
}
