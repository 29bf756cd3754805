package adminclient

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// QuorumReplica is the replication state of a voter or an observer.
type QuorumReplica = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

// QuorumState is the response to DescribeQuorum (KIP-595, KIP-853).
type QuorumState struct {
	kmsg.DescribeQuorumResponseTopicPartition
	Leader *QuorumReplica // points into CurrentVoters; never nil
	Nodes  []kmsg.DescribeQuorumResponseNode
}

// DescribeQuorum returns the state of the metadata quorum. It returns an error if the leader is not
// among the voters.
func (a *Client) DescribeQuorum() (*QuorumState, error) {
	req := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}}
	req.Topics = append(req.Topics, topic)

	resp, err := Call[*kmsg.DescribeQuorumResponse](a, "describeMetadataQuorum", req)
	if err != nil {
		return nil, err
	}
	if err := java.BrokerError(resp.ErrorCode, resp.ErrorMessage); err != nil {
		return nil, err
	}

	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, java.UnknownServer("DescribeMetadataQuorum expected exactly one partition of the metadata log")
	}

	state := &QuorumState{DescribeQuorumResponseTopicPartition: resp.Topics[0].Partitions[0], Nodes: resp.Nodes}
	if err := java.BrokerError(state.ErrorCode, state.ErrorMessage); err != nil {
		return nil, err
	}

	i := slices.IndexFunc(state.CurrentVoters, func(v QuorumReplica) bool { return v.ReplicaID == state.LeaderID })
	if i < 0 {
		return nil, java.UnknownServer(fmt.Sprintf("Leader %d is not one of the voters", state.LeaderID))
	}
	state.Leader = &state.CurrentVoters[i]
	return state, nil
}
