//go:build integration

package cluster

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestClientsSurviveTheFencingOfAllBrokers runs the controller with a session that is much shorter than the only broker's heartbeat
// interval, so that the broker is nearly always fenced, and knows it.
func TestClientsSurviveTheFencingOfAllBrokers(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 2)
	controller, broker := f.Nodes[0], f.Nodes[1]
	controller.Set("process.roles=controller", "listeners=CONTROLLER://"+controller.Controller, "inter.broker.listener.name=",
		"broker.session.timeout.ms=60000")
	// The broker's own session timeout is also how long it lists a fenced broker for librdkafka in any case.
	broker.Set("process.roles=broker", "listeners=PLAINTEXT://"+broker.Address, "broker.heartbeat.interval.ms=4000",
		"broker.session.timeout.ms=100", "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1")
	controller.Address, broker.Controller = "", ""
	for _, n := range f.Nodes {
		n.Set("controller.quorum.voters=1@" + controller.Controller)
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 1)
	if _, err := f.Admin(t).CreateTopic(limit(t), 1, 1, nil, "t"); err != nil {
		t.Fatal(err)
	}
	clients := []harness.Client{harness.Librdkafka()}
	if harness.Full() {
		clients = append(clients, harness.Java(), harness.OldJava(), harness.KafkaJS(), harness.KafkaGo(), harness.Sarama())
	}
	members := map[string]*harness.Member{}
	for _, c := range clients {
		members[c.Name()] = harness.Join(t, c, broker.Address, c.Name(), []string{"t"})
	}
	send := harness.StartProducer(t, harness.Librdkafka(), broker.Address, "t", "topic.metadata.refresh.interval.ms=200")
	producer := f.Client(t, kgo.DefaultProduceTopic("t"))
	deliver := func(value string) {
		if err := producer.ProduceSync(limit(t), kgo.StringRecord(value)).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if _, err := send("librdkafka " + value); err != nil {
			t.Fatal(err)
		}
		waittest.Eventually(t, func() (err error) {
			for name, m := range members {
				if !slices.Contains(harness.Values(m.Records(t)), value) {
					err = errors.Join(err, fmt.Errorf("%s has not received %q", name, value))
				}
			}
			return err
		})
	}
	setSession := func(ms string) {
		controller.Stop(t)
		controller.Set("broker.session.timeout.ms=" + ms)
		controller.Start(t)
	}

	deliver("before")
	setSession("100")
	sawNoBrokers := false
	waittest.Until(t, "the broker has been fenced three times", func() bool {
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(limit(t), producer.SeedBrokers()[0])
		if err == nil && len(resp.Brokers) == 0 {
			sawNoBrokers = true
		}
		return err == nil && resp.Topics[0].Partitions[0].LeaderEpoch >= 5
	})
	if sawNoBrokers {
		t.Error("a response listed no brokers")
	}
	setSession("60000")
	deliver("after")
}
