//go:build integration

package console

import (
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestStreamsGroups tests the pages of a running, a waiting, a large and a stopped streams group.
func TestStreamsGroups(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "group.streams.num.standby.replicas=1", "group.streams.initial.rebalance.delay.ms=0")
	address := w.broker.Address
	harness.CreateTopic(t, address, "clicks", 2)
	harness.CreateTopic(t, address, "orders", 12)
	producer := harness.NewFranz(t, address, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for i := range int32(20) {
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "clicks", Partition: i % 2}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	join := func(group, process string, topology []clitest.Subtopology) (leave func()) {
		return clitest.StreamsMember{Group: group, Process: process, Topology: topology}.Join(t, address)
	}
	for _, group := range []string{"counter", "stopped"} {
		join(group, "east", clitest.CountingTopology(group, "clicks"))()
		var offsets kadm.Offsets
		offsets.AddOffset("clicks", 0, 3, -1)
		offsets.AddOffset("clicks", 1, 6, -1)
		if group == "stopped" {
			offsets.AddOffset(awaitTopic(t, address, "stopped-keys-repartition"), 0, 0, -1)
		}
		if err := harness.Admin(t, address).CommitAllOffsets(t.Context(), group, offsets); err != nil {
			t.Fatal(err)
		}
	}
	join("counter", "east", clitest.CountingTopology("counter", "clicks"))
	join("counter", "west", clitest.CountingTopology("counter", "clicks"))
	join("waiting", "east", clitest.CountingTopology("waiting", "absent"))
	join("large", "large-3f2a9c1e-0b1c-4d5e-8f90-123456789abc", treeTopology("large", "orders", 40))
	runBrowser(t, "streams.test.mjs", w.env()...)
}

// treeTopology returns n subtopologies, each of which repartitions its records for up to three others.
func treeTopology(application, input string, n int) []clitest.Subtopology {
	all := []clitest.Subtopology{{SubtopologyID: "0", SourceTopics: []string{input}}}
	for i := 1; i < n; i++ {
		store := fmt.Sprintf("%s-KSTREAM-AGGREGATE-STATE-STORE-%010d", application, i)
		parent := &all[(i-1)/3]
		parent.RepartitionSinkTopics = append(parent.RepartitionSinkTopics, store+"-repartition")
		all = append(all, clitest.Subtopology{SubtopologyID: fmt.Sprint(i),
			RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: store + "-repartition", NumPartitions: 1}},
			StateChangelogTopics:    []kmsg.TopicInfo{{Topic: store + "-changelog"}}})
	}
	return all
}

// awaitTopic waits until the broker has created an internal topic, and returns its name.
func awaitTopic(t *testing.T, address, topic string) string {
	t.Helper()
	admin := harness.Admin(t, address)
	waittest.Eventually(t, func() error {
		ends, err := admin.ListEndOffsets(t.Context(), topic)
		return errors.Join(err, ends.Error())
	})
	return topic
}
