package node

import (
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareConfig returns the configuration of the share coordinator.
func shareConfig(cfg *config.Static) share.Config {
	return share.Config{
		UpdatesPerSnapshot: cfg.Int("share.coordinator.snapshot.update.records.per.snapshot"),
		WriteTimeoutMs:     cfg.Long("share.coordinator.write.timeout.ms"),
		SnapshotAfterMs:    cfg.Long("share.coordinator.cold.partition.snapshot.interval.ms"),
		PruneIntervalMs:    cfg.Long("share.coordinator.state.topic.prune.interval.ms"),
	}
}

// buildShareGroups creates the share coordinator and the persister, which sends requests to the share coordinators of
// all brokers.
func (b *brokerPart) buildShareGroups() {
	b.shareCoordinator = share.New(share.Options{
		Runtime: b.runtime, Config: shareConfig(b.cfg), Log: b.logger(logging.Share),
		Partitions: b.partitionsOf(metadata.ShareStateTopic, "share.coordinator.state.topic.num.partitions"),
		Exists: func(topic wire.UUID, partition int32) bool {
			t := b.Image().TopicByID(topic)
			return t != nil && t.Partition(partition) != nil
		},
		Remind: func(all []share.Unfinished) { go b.remindLeaders(all) },
	})

	b.shareSender = &shareSender{b: b, brokerConns: b.connectBrokers(shareRequestTimeout)}
	b.sharePersister = share.NewPersister(share.PersisterOptions{
		Runtime: b.runtime, Image: b.Image, Sender: b.shareSender, RetryTimeout: shareRequestTimeout,
	})
}

// shareRequestTimeout is the timeout for requests to a share coordinator.
const shareRequestTimeout = 5 * time.Second

// shareSender implements share.Sender.
type shareSender struct {
	b *brokerPart
	*brokerConns
}

// statePartition returns the partition of __share_group_state that stores a share partition's state, for use as a
// request key.
func (s *shareSender) statePartition(group string, topic wire.UUID, partition int32) string {
	return strconv.Itoa(int(s.b.shareCoordinator.PartitionFor(share.KeyOf(group, topic, partition))))
}

// listOffsets sends a ListOffsets request to the leaders of its partitions and merges the responses.
func (b *brokerPart) listOffsets(req *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	image := b.Image()
	resp := &wire.ListOffsetsResponse{}
	addUnavailable := func(topic string, partition int32) {
		row := wire.ListOffsetsResponseListOffsetsPartitionResponse{}
		row.SetDefaults()
		row.PartitionIndex, row.ErrorCode = partition, wire.LeaderNotAvailable
		resp.Topics = append(resp.Topics, wire.ListOffsetsResponseListOffsetsTopicResponse{
			Name: topic, Partitions: []wire.ListOffsetsResponseListOffsetsPartitionResponse{row},
		})
	}

	byLeader := map[int32]*wire.ListOffsetsRequest{}
	for _, reqTopic := range req.Topics {
		topic := image.TopicByName(reqTopic.Name)
		for _, reqPartition := range reqTopic.Partitions {
			if topic == nil || topic.Partition(reqPartition.PartitionIndex) == nil || topic.Partition(reqPartition.PartitionIndex).Leader < 0 {
				addUnavailable(reqTopic.Name, reqPartition.PartitionIndex)
				continue
			}

			leader := topic.Partition(reqPartition.PartitionIndex).Leader
			leaderReq := byLeader[leader]
			if leaderReq == nil {
				leaderReq = &wire.ListOffsetsRequest{ReplicaId: req.ReplicaId, IsolationLevel: req.IsolationLevel}
				byLeader[leader] = leaderReq
			}
			if last := len(leaderReq.Topics) - 1; last < 0 || leaderReq.Topics[last].Name != reqTopic.Name {
				leaderReq.Topics = append(leaderReq.Topics, wire.ListOffsetsRequestListOffsetsTopic{Name: reqTopic.Name})
			}
			row := &leaderReq.Topics[len(leaderReq.Topics)-1]
			row.Partitions = append(row.Partitions, reqPartition)
		}
	}

	// The partitions of a leader that cannot be reached get the same error as those without a leader.
	for leader, leaderReq := range byLeader {
		leaderResp := new(wire.ListOffsetsResponse)
		if leader == b.cfg.NodeID() {
			leaderResp = b.api.ListOffsets(leaderReq)
		} else if err := b.shareSender.send(leader, "offsets", "", leaderReq, leaderResp); err != nil {
			for _, reqTopic := range leaderReq.Topics {
				for _, reqPartition := range reqTopic.Partitions {
					addUnavailable(reqTopic.Name, reqPartition.PartitionIndex)
				}
			}
			continue
		}
		resp.Topics = append(resp.Topics, leaderResp.Topics...)
	}
	return resp
}

// InitializeShareGroupState implements share.Sender.
func (s *shareSender) InitializeShareGroupState(
	broker int32, req *wire.InitializeShareGroupStateRequest,
) (*wire.InitializeShareGroupStateResponse, error) {
	if broker == s.b.cfg.NodeID() {
		return s.b.shareCoordinator.Initialize(req), nil
	}
	resp := new(wire.InitializeShareGroupStateResponse)
	return resp, s.send(broker, "share groups", req.GroupId, req, resp)
}

// ReadShareGroupState implements share.Sender.
func (s *shareSender) ReadShareGroupState(broker int32, req *wire.ReadShareGroupStateRequest) (*wire.ReadShareGroupStateResponse, error) {
	if broker == s.b.cfg.NodeID() {
		return s.b.shareCoordinator.Read(req), nil
	}
	resp := new(wire.ReadShareGroupStateResponse)
	key := s.statePartition(req.GroupId, req.Topics[0].TopicId, req.Topics[0].Partitions[0].Partition)
	return resp, s.send(broker, "share state", key, req, resp)
}

// WriteShareGroupState implements share.Sender.
func (s *shareSender) WriteShareGroupState(
	broker int32, req *wire.WriteShareGroupStateRequest,
) (*wire.WriteShareGroupStateResponse, error) {
	if broker == s.b.cfg.NodeID() {
		return s.b.shareCoordinator.Write(req), nil
	}
	resp := new(wire.WriteShareGroupStateResponse)
	key := s.statePartition(req.GroupId, req.Topics[0].TopicId, req.Topics[0].Partitions[0].Partition)
	return resp, s.send(broker, "share state", key, req, resp)
}

// DeleteShareGroupState implements share.Sender.
func (s *shareSender) DeleteShareGroupState(
	broker int32, req *wire.DeleteShareGroupStateRequest,
) (*wire.DeleteShareGroupStateResponse, error) {
	if broker == s.b.cfg.NodeID() {
		return s.b.shareCoordinator.Delete(req), nil
	}
	resp := new(wire.DeleteShareGroupStateResponse)
	return resp, s.send(broker, "share groups", req.GroupId, req, resp)
}

// ReadShareGroupStateSummary implements share.Sender.
func (s *shareSender) ReadShareGroupStateSummary(
	broker int32, req *wire.ReadShareGroupStateSummaryRequest,
) (*wire.ReadShareGroupStateSummaryResponse, error) {
	if broker == s.b.cfg.NodeID() {
		return s.b.shareCoordinator.ReadSummary(req), nil
	}
	resp := new(wire.ReadShareGroupStateSummaryResponse)
	return resp, s.send(broker, "share groups", req.GroupId, req, resp)
}
