//go:build integration

package cluster

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestConsumersReadInTheirRack verifies that members of a consumer protocol group are assigned the partitions in their
// rack. The first member starts with all partitions and releases those in other racks.
func TestConsumersReadInTheirRack(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("the assignors of Kafka 4.4 ignore racks")
	}
	f := fleet.New(t, 2, "offsets.topic.replication.factor=1", "group.consumer.min.heartbeat.interval.ms=100",
		"group.consumer.heartbeat.interval.ms=300")
	for _, n := range f.Nodes {
		n.Set(fmt.Sprintf("broker.rack=rack%d", n.ID))
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 2)
	req := kmsg.NewPtrCreateTopicsRequest()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "near", -1, -1
	for p, broker := range []int32{1, 2, 1, 2} {
		a := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		a.Partition, a.Replicas = int32(p), []int32{broker}
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, a)
	}
	req.Topics = append(req.Topics, topic)
	if resp, err := req.RequestWith(t.Context(), f.Client(t)); err != nil || resp.Topics[0].ErrorCode != 0 {
		t.Fatalf("%v %+v", err, resp)
	}
	join := func(c harness.Client, rack string) *harness.Member {
		return harness.Join(t, c, f.Nodes[0].Address, "near", []string{"near"}, "group.protocol=consumer", "client.rack="+rack)
	}
	has := func(m *harness.Member, want ...string) {
		t.Helper()
		waittest.Eventually(t, func() error {
			if got, _ := m.Assigned(); !slices.Equal(got, want) {
				return fmt.Errorf("%s has %v, want %v", m.Name, got, want)
			}
			return nil
		})
	}
	java := join(harness.Java(), "rack2")
	has(java, "near-0", "near-1", "near-2", "near-3")
	other := join(harness.Librdkafka(), "rack1")
	has(java, "near-1", "near-3")
	has(other, "near-0", "near-2")
}
