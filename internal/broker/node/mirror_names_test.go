package node

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestMirrorReservesNamesAndProducerIDs(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "errors.deadletterqueue.auto.create.topics.enable=true")
	defer n.stop()
	must(n.broker.producerIDs.Next())(t) // the broker now has a block
	client := controller.MirrorClient{StorageClient: controller.StorageClient{
		BrokerID: n.cfg.NodeID(), BrokerEpoch: n.broker.brokerEpoch, Send: n.channel.ChangeStorage,
	}}
	filters := metadata.MirrorSettings{Topics: []string{".*"}, PermittedTopics: []string{"orders", "dlq.orders"}}
	must(client.Create(controller.MirrorDefinition{Name: "old", SourceClusterID: "source", Settings: filters}))(t)
	autoCreate := func(name string) wire.ErrorCode {
		req := &wire.MetadataRequest{AllowAutoTopicCreation: true, Topics: []wire.MetadataRequestTopic{{Name: &name}}}
		return roundTrip(n, req, 12, &wire.MetadataResponse{}).Topics[0].ErrorCode
	}
	mustEqual(t, autoCreate("local"), wire.None) // this also waits for the metadata
	mustEqual(t, autoCreate("orders"), wire.PolicyViolation)
	err := n.writeDeadLetter("dlq.orders")
	if !errors.Is(err, wire.LeaderNotAvailable) || n.publisher.Image().TopicByName("dlq.orders") != nil {
		t.Errorf("dead letters do not wait for the mirror: %v", err)
	}
	// A group that names no topic need not wait, because the broker can choose a name that the source does not use.
	waittest.Eventually(t, func() error { return n.writeDeadLetterOf("orders") })
	mustEqual(t, n.publisher.Image().TopicByName("dlq.orders"), nil)
	if id := must(n.broker.producerIDs.Next())(t); id < 1<<40 {
		t.Errorf("producer ID %d may collide with one of the source", id)
	}
}
