//go:build integration

package compat

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// startsEarly lists the clients that can join a group before the topic exists, with the number of attempts for each.
// kafka-go never consumes a topic that is created between two of its metadata requests.
var startsEarly = []struct {
	client harness.Client
	times  int
	props  []string // refresh metadata more often than the default of several minutes
}{
	{harness.KafkaGo(), 4, nil},
	{harness.Sarama(), 2, nil},
	{harness.Java(), 1, []string{"metadata.max.age.ms=500"}},
	{harness.OldJava(), 1, []string{"metadata.max.age.ms=500"}},
	{harness.Librdkafka(), 1, []string{"topic.metadata.refresh.interval.ms=500"}},
	{harness.KafkaJS(), 1, nil},
}

// TestConsumerBeforeTopic verifies that a consumer started before its topic exists still receives the records.
func TestConsumerBeforeTopic(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("Kafka creates the topic shortly after responding, so kafka-go and kafkajs do not always consume from it")
	}
	b := harness.Start(t)
	for _, c := range startsEarly {
		t.Run(c.client.Name(), func(t *testing.T) {
			members := map[string]*harness.Member{}
			for i := range c.times {
				topic := fmt.Sprintf("early-%s-%d", c.client.Name(), i)
				members[topic] = harness.Join(t, c.client, b.Address, topic, []string{topic}, c.props...)
			}
			for topic, m := range members {
				waittest.Eventually(t, func() error { return checkJoined(t, b, m, topic) })
				harness.Send(t, harness.Franz{}, b.Address, harness.To(topic), harness.Lines(topic))
				awaitRecords(t, []*harness.Member{m}, topic, 1)
			}
		})
	}
}

// checkJoined returns nil if a member has an assignment or has received an unknown topic error. In the latter case,
// librdkafka waits without joining.
func checkJoined(t *testing.T, b *harness.Broker, m *harness.Member, group string) error {
	if m.Events() > 0 {
		return nil
	}
	described, err := harness.Admin(t, b.Address).DescribeGroups(t.Context(), group)
	if err == nil && described[group].State != "Stable" {
		err = fmt.Errorf("%s is %s", group, described[group].State)
	}
	return err
}

// TestProducerBeforeTopic verifies that the first record auto-creates the topic and is not lost.
func TestProducerBeforeTopic(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	for _, c := range append([]harness.Client{harness.KafkaGo(), harness.Sarama()}, harness.Clients()...) {
		topic := "made-by-" + c.Name()
		harness.Send(t, c, b.Address, harness.To(topic), harness.Lines("first"))
		if got := harness.Values(harness.AllRecords(t, b.Address, topic)); !slices.Equal(got, []string{"first"}) {
			t.Errorf("%s holds %q", topic, got)
		}
	}
}
