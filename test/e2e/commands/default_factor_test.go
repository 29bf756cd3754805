//go:build integration

package commands

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestThreeBrokersKeepThreeCopies(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka keeps one copy by default")
	}
	t.Parallel()
	cluster := fleet.Start(t, 3, "share.coordinator.state.topic.num.partitions=1",
		"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=100")
	s := newShell(t, cluster.Node(1).Address)
	const describe = "brolga topics --bootstrap-server $BROLGA_BOOTSTRAP_SERVER --describe --topic "

	s.run("brolga topic create pair -r 2; brolga topic create jobs -r 1; brolga produce jobs --value job")
	s.exits(0, "brolga config --name default.replication.factor -b "+s.address, "default.replication.factor 3")
	s.soonExits(0, "brolga doctor || true", "single replica: jobs.*fewer replicas than a new topic gets: pair")

	s.run("brolga group alter workers --set share.auto.offset.reset=earliest")
	s.failAll("workers", kgo.AckReject, 1)
	s.soonExits(0, describe+"dlq.workers", "ReplicationFactor: 3")

	cluster.Node(3).Stop(t)
	s.run("brolga topic create orders")
	s.soonExits(0, describe+"orders", "ReplicationFactor: 3")
	s.run("echo order | brolga console-producer --bootstrap-server $BROLGA_BOOTSTRAP_SERVER --topic automatic")
	s.soonExits(0, describe+"automatic", "ReplicationFactor: 3")
}
