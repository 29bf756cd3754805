package api

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newStreamsBroker returns a broker that coordinates all groups and has the topic "in". It has no controller.
func newStreamsBroker(t *testing.T) *dataBroker {
	b, log, runtime := newDataBroker(t), shardtest.NewLog(), shard.NewRuntime(nil)
	b.topic("in", 1)
	b.api.GroupProtocols = []string{"classic", "streams"}
	b.api.Groups = group.New(group.Options{
		Runtime: runtime, Partitions: func() int32 { return 1 }, MaxMessageBytes: func() int { return 1 << 20 },
		Topics: func() group.Topics { return group.TopicsOf(b.now()) },
		Config: group.Config{OffsetCommitTimeoutMs: 5_000, OffsetsRetentionCheckIntervalMs: 600_000},
		StreamsGroup: func(string) *group.StreamsGroupConfig {
			return &group.StreamsGroupConfig{MaxSize: 10, ConsumerGroupConfig: group.ConsumerGroupConfig{SessionTimeoutMs: 45_000}}
		},
	})
	t.Cleanup(func() {
		b.api.Groups.Close()
		runtime.Close()
	})
	log.Elect(1)
	b.api.Groups.Elected(0, 1, log)
	synctest.Wait()
	b.apply(&wire.FeatureLevelRecord{Name: metadata.StreamsVersion, FeatureLevel: 1})
	return b
}

// joinStreams joins the group "g" with a topology that reads "in" and has the changelog "store".
func (c *client) joinStreams() *wire.StreamsGroupHeartbeatResponse {
	none, resp := []wire.StreamsGroupHeartbeatRequestTaskIds{}, new(wire.StreamsGroupHeartbeatResponse)
	c.roundTrip(&wire.StreamsGroupHeartbeatRequest{
		GroupId: "g", MemberId: "m", ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &wire.StreamsGroupHeartbeatRequestTopology{Subtopologies: []wire.StreamsGroupHeartbeatRequestSubtopology{
			{SourceTopics: []string{"in"}, StateChangelogTopics: []wire.StreamsGroupHeartbeatRequestTopicInfo{{Name: "store"}}},
		}},
	}, 1, resp)
	return resp
}

func TestStreamsGroupsCanBeDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newStreamsBroker(t)
		b.topic("store", 1)
		c := b.client()
		expect := func(when string, want wire.ErrorCode) {
			t.Helper()
			if got := c.joinStreams().ErrorCode; got != want {
				t.Errorf("%s: %s, want %s", when, got.Name(), want.Name())
			}
		}
		expect("by default", wire.None)
		b.api.GroupProtocols = []string{"classic"}
		expect("without the protocol", wire.UnsupportedVersion)
		b.api.GroupProtocols = []string{"classic", "streams"}
		b.apply(&wire.FeatureLevelRecord{Name: metadata.StreamsVersion})
		expect("with streams.version 0", wire.UnsupportedVersion)
	})
}

func TestStreamsGroupPermissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newStreamsBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		c := b.client()
		expect := func(when, join, describe string) {
			t.Helper()
			resp := c.joinStreams()
			got := resp.ErrorCode.Name()
			for _, s := range resp.Status {
				got = s.StatusDetail
			}
			var described wire.StreamsGroupDescribeResponse
			c.roundTrip(&wire.StreamsGroupDescribeRequest{GroupIds: []string{"g"}}, 1, &described)
			g := &described.Groups[0]
			if !strings.Contains(got, join) {
				t.Errorf("%s: joining returned %q, want it to contain %q", when, got, join)
			}
			expectEqual(t, g.ErrorCode.Name(), describe, "%s: error of the description", when)
			expectEqual(t, g.Topology != nil, describe == "NONE", "%s: whether the description has a topology", when)
		}
		const topic, groupResource = 2, 3
		expect("without ACLs", "GROUP_AUTHORIZATION_FAILED", "GROUP_AUTHORIZATION_FAILED")
		b.apply(allow(1, groupResource, "g", auth.Read), allow(2, topic, "in", auth.Describe))
		expect("without DESCRIBE on the changelog", "TOPIC_AUTHORIZATION_FAILED", "GROUP_ID_NOT_FOUND")
		b.apply(allow(3, topic, "store", auth.Describe))
		expect("without CREATE", "Internal topics are missing: store; Unauthorized to CREATE on topics store.", "NONE")
		b.apply(allow(4, topic, "store", auth.Create))
		expect("with CREATE, but without a controller", "; Creation failed: store (", "NONE")
		b.apply(&wire.RemoveAccessControlEntryRecord{Id: wire.UUID{2}})
		expect("without DESCRIBE on the source", "TOPIC_AUTHORIZATION_FAILED", "TOPIC_AUTHORIZATION_FAILED")
	})
}

func TestFailedTopicCreationBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var creations topicCreations
		calls := 0
		var fail func() string
		fail = func() string {
			if calls++; calls == 1 {
				creations.run("g", fail) // another member's heartbeat
			}
			return "failed"
		}
		for range 2 {
			if got := creations.run("g", fail); got != "failed" || calls != 1 {
				t.Fatalf("%q after %d calls", got, calls)
			}
		}
		<-time.After(creationBackoff)
		if got := creations.run("g", func() string { return "" }); got != "" || len(creations.byGroup) > 0 {
			t.Errorf("%q, %v", got, creations.byGroup)
		}
	})
}
