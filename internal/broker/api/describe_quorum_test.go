package api

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func quorumOf(leader int32) quorum.Status {
	voter := quorum.ReplicaStatus{LogEndOffset: 12, LastFetchMs: 7, LastCaughtUpMs: 6}
	voter.NodeID, voter.DirectoryID = 1, wire.UUID{5}
	voter.Endpoints = []quorum.Endpoint{{Name: "CONTROLLER", Host: "one", Port: 9093}}
	observer := quorum.ReplicaStatus{LogEndOffset: 11}
	observer.NodeID = 4
	return quorum.Status{
		LeaderID: leader, LeaderEpoch: 3, HighWatermark: 10,
		Voters: []quorum.ReplicaStatus{voter}, Learners: []quorum.ReplicaStatus{observer},
	}
}

func quorumRequest(topic string, partitions ...int32) *wire.DescribeQuorumRequest {
	t := wire.DescribeQuorumRequestTopicData{TopicName: topic}
	for _, p := range partitions {
		t.Partitions = append(t.Partitions, wire.DescribeQuorumRequestPartitionData{PartitionIndex: p})
	}
	return &wire.DescribeQuorumRequest{Topics: []wire.DescribeQuorumRequestTopicData{t}}
}

func TestDescribeQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		leader := int32(1)
		b.api.Quorum = func() quorum.Status { return quorumOf(leader) }
		c := b.client()
		for version := int16(0); version <= 2; version++ {
			var resp wire.DescribeQuorumResponse
			c.roundTrip(quorumRequest("__cluster_metadata", 0), version, &resp)
			p := resp.Topics[0].Partitions[0]
			requireEqual(t, p.ErrorCode, wire.None, "version %d: error", version)
			requireEqual(t, p.LeaderId, 1, "version %d: leader", version)
			requireEqual(t, p.LeaderEpoch, 3, "version %d: leader epoch", version)
			requireEqual(t, p.HighWatermark, 10, "version %d: high watermark", version)
			requireEqual(t, len(p.CurrentVoters), 1, "version %d: voters", version)
			requireEqual(t, p.CurrentVoters[0].LogEndOffset, 12, "version %d: log end offset of the voter", version)
			requireEqual(t, len(p.Observers), 1, "version %d: observers", version)
			requireEqual(t, p.Observers[0].ReplicaId, 4, "version %d: ID of the observer", version)
			if version >= 1 && (p.CurrentVoters[0].LastFetchTimestamp != 7 || p.CurrentVoters[0].LastCaughtUpTimestamp != 6) {
				t.Errorf("version %d: times %+v", version, p.CurrentVoters[0])
			}
			if version >= 2 &&
				(p.CurrentVoters[0].ReplicaDirectoryId != (wire.UUID{5}) || len(resp.Nodes) != 1 || resp.Nodes[0].Listeners[0].Port != 9093) {
				t.Errorf("version %d: %+v", version, resp)
			}
		}
		leader = 2
		var resp wire.DescribeQuorumResponse
		c.roundTrip(quorumRequest("__cluster_metadata", 0), 2, &resp)
		if code := resp.Topics[0].Partitions[0].ErrorCode; code != wire.NotLeaderOrFollower {
			t.Errorf("of another leader's quorum: %s", code.Name())
		}
	})
}

func TestDescribeQuorumOfUnknownPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.Quorum = func() quorum.Status { return quorumOf(1) }
		c := b.client()
		for version := int16(0); version <= 2; version++ {
			for _, req := range []*wire.DescribeQuorumRequest{
				quorumRequest("t", 0), quorumRequest("__cluster_metadata", 1), quorumRequest("__cluster_metadata", 0, 1), {},
			} {
				var resp wire.DescribeQuorumResponse
				c.roundTrip(req, version, &resp)
				if len(resp.Topics) != len(req.Topics) {
					t.Fatalf("version %d: %+v", version, resp)
				}
				for i, topic := range resp.Topics {
					if got, want := len(topic.Partitions), len(req.Topics[i].Partitions); got != want {
						t.Errorf("version %d: got %d partitions, want %d", version, got, want)
					}
					for _, p := range topic.Partitions {
						if p.ErrorCode != wire.UnknownTopicOrPartition {
							t.Errorf("version %d: %s-%d: %s", version, topic.TopicName, p.PartitionIndex, p.ErrorCode.Name())
						}
					}
				}
			}
		}
	})
}
