package api

import (
	"testing"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestShareGroupsRequireTheirFeature(t *testing.T) {
	b := newDataBroker(t)
	b.api.Groups = group.New(group.Options{
		Runtime: shard.NewRuntime(nil), Partitions: func() int32 { return 1 }, MaxMessageBytes: func() int { return 1 << 20 },
		Topics: func() group.Topics { return group.TopicsOf(b.now()) },
	})
	t.Cleanup(b.api.Groups.Close)
	c := b.client()
	expect := func(when string, epoch int32, want wire.ErrorCode) {
		t.Helper()
		var resp wire.ShareGroupHeartbeatResponse
		c.roundTrip(&wire.ShareGroupHeartbeatRequest{GroupId: "g", MemberId: "m", MemberEpoch: epoch, SubscribedTopicNames: []string{"t"}},
			1, &resp)
		if resp.ErrorCode != want {
			t.Errorf("%s: %v, want %v", when, resp.ErrorCode.Name(), want.Name())
		}
	}
	expect("without the feature", 3, wire.UnsupportedVersion)
	b.apply(&wire.FeatureLevelRecord{Name: metadata.ShareVersion, FeatureLevel: 1},
		&wire.TopicRecord{Name: metadata.ShareStateTopic, TopicId: wire.UUID{7}})
	expect("heartbeat of a member", 3, wire.NotCoordinator)
	expect("join", 0, wire.NotCoordinator)
}
