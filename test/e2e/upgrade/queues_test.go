//go:build integration

package upgrade

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestQueueLosesNoJobOnceItsLeaderIsUpgraded starts from the first release, which drops failed records. Its controller must create the
// dead-letter topics for an upgraded leader, and it must be able to serve them after a rollback.
func TestQueueLosesNoJobOnceItsLeaderIsUpgraded(t *testing.T) {
	t.Parallel()
	from, to := olderBinary(t, releases(t)[0]), harness.Binary(t)
	f := fleet.New(t, 3, "min.insync.replicas=2", "share.coordinator.state.topic.num.partitions=3",
		"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300")
	startAll(t, f, from)
	queue, admin := f.StartQueue(t), f.Admin(t)
	restart := func(program string, nodes ...*fleet.Node) {
		f.Server.Binary = program
		for _, n := range nodes {
			n.Stop(t)
			n.Start(t)
			awaitInSync(t, t.Context(), admin)
		}
	}

	restart(to, f.Node(1))
	waittest.Until(t, "the upgraded node leads the queue", func() bool {
		_, _ = admin.ElectLeaders(t.Context(), kadm.ElectPreferredReplica, kadm.TopicsSet{fleet.QueueTopic: {0: {}}}) // checked below
		topics, err := admin.ListTopics(t.Context(), fleet.QueueTopic)
		return err == nil && topics[fleet.QueueTopic].Partitions[0].Leader == 1
	})
	rejected := queue.Produce(t, 1, "reject")[0]
	queue.AwaitDeadLetter(t, rejected)

	queue.SurviveOutage(t, func() { restart(to, f.Node(2), f.Node(3)) })

	restart(from, f.Nodes...)
	queue.Process(t)
	queue.AwaitDeadLetter(t, rejected)
}
