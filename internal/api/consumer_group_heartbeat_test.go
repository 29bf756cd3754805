package api

import (
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/group"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// TestConsumerGroupsWaitForAllBrokers verifies that KIP-848 groups cannot be joined during an upgrade. A broker of an
// earlier release could become the coordinator and would not load their offsets.
func TestConsumerGroupsWaitForAllBrokers(t *testing.T) {
	b := newDataBroker(t)
	b.api.GroupProtocols = []string{"classic", "consumer"}
	b.api.Groups = group.New(group.Options{
		Runtime: shard.NewRuntime(nil), Partitions: func() int32 { return 1 }, MaxMessageBytes: func() int { return 1 << 20 },
		Topics: func() group.Topics { return group.TopicsOf(b.now()) },
	})
	t.Cleanup(b.api.Groups.Close)
	features := []wire.RegisterBrokerRecordBrokerFeature{{Name: metadata.ConsumerGroupsServed, MaxSupportedVersion: 1}}
	b.apply(&wire.FeatureLevelRecord{Name: metadata.GroupVersion, FeatureLevel: 1},
		&wire.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 1, Features: features}, &wire.RegisterBrokerRecord{BrokerId: 2, BrokerEpoch: 2})
	c := b.client()
	heartbeat := func(epoch int32) wire.ErrorCode {
		var resp wire.ConsumerGroupHeartbeatResponse
		c.roundTrip(&wire.ConsumerGroupHeartbeatRequest{GroupId: "g", MemberId: "m", MemberEpoch: epoch, RebalanceTimeoutMs: 1000,
			SubscribedTopicNames: []string{},
			TopicPartitions:      []wire.ConsumerGroupHeartbeatRequestTopicPartitions{}}, 1, &resp)
		return resp.ErrorCode
	}
	listed := func() bool {
		var resp wire.ApiVersionsResponse
		c.roundTrip(&wire.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1"}, 3, &resp)
		return slices.ContainsFunc(resp.ApiKeys, func(v wire.ApiVersionsResponseApiVersion) bool {
			return v.ApiKey == wire.APIKeyConsumerGroupHeartbeat
		})
	}
	if listed() {
		t.Error("clients are told of the protocol beside an earlier release")
	}
	if code := heartbeat(0); code != wire.UnsupportedVersion {
		t.Errorf("join beside an earlier release: %v", code.Name())
	}
	if code := heartbeat(3); code != wire.NotCoordinator {
		t.Errorf("heartbeat of a member: %v", code.Name())
	}
	b.apply(&wire.RegisterBrokerRecord{BrokerId: 2, BrokerEpoch: 3, Features: features})
	if code := heartbeat(0); code != wire.NotCoordinator || !listed() {
		t.Errorf("join after the upgrade: %v", code.Name())
	}
}
