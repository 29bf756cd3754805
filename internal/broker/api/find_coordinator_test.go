package api

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestFindCoordinatorDuringTopicCreation verifies that while __consumer_offsets is being created for one client, another
// one is not sent to a coordinator that has not loaded its partitions yet. librdkafka passes the resulting
// NOT_COORDINATOR error of OffsetFetch to the application.
func TestFindCoordinatorDuringTopicCreation(t *testing.T) {
	b := newDataBroker(t)
	b.api.Groups = group.New(group.Options{
		Runtime: shard.NewRuntime(nil), Partitions: func() int32 { return 1 }, MaxMessageBytes: func() int { return 1 << 20 },
		Config: group.Config{OffsetsRetentionCheckIntervalMs: 600_000}, Topics: func() group.Topics { return group.TopicsOf(b.now()) },
	})
	t.Cleanup(b.api.Groups.Close)
	waits := 0
	b.api.AwaitMetadata = func() {
		waits++
		p, err := b.set.Find(b.now(), metadata.OffsetsTopic, 0)
		if err != nil {
			t.Error(err)
			return
		}
		epoch, _ := p.Leads()
		b.api.Groups.Elected(0, epoch, p.ShardLog(replica.ShardLogOptions{NowMs: func() int64 { return time.Now().UnixMilli() }}))
	}
	self := &wire.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 1}
	self.EndPoints = []wire.RegisterBrokerRecordBrokerEndpoint{{Name: listenerName, Host: "one", Port: 9092}}
	b.apply(self)
	b.topic(metadata.OffsetsTopic, 1)
	c := b.client()
	for range 2 {
		var resp wire.FindCoordinatorResponse
		c.roundTrip(&wire.FindCoordinatorRequest{Key: "g"}, 3, &resp)
		expectEqual(t, resp.ErrorCode, wire.None, "error")
		expectEqual(t, resp.NodeId, 1, "coordinator")
		expectEqual(t, b.api.Groups.Leads(0), true, "whether the broker coordinates the group")
	}
	if waits != 1 {
		t.Errorf("waited %d times, want once: before the coordinator was there", waits)
	}
}
