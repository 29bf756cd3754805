//go:build integration

package upgrade

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	describeDefaults = "kafka-configs --describe --entity-type brokers --entity-default"
	usesFsync        = "Writes are acknowledged after fsync"
)

// expectDurability waits until a broker describes log.durability as want.
func expectDurability(t *testing.T, f *fleet.Fleet, broker int, want string) {
	t.Helper()
	expect(t, f, true, " log.durability="+want, fmt.Sprint("kafka-configs --describe --all --entity-type brokers --entity-name ", broker))
}

// TestDefaultDurabilityWaitsForTheLastNode upgrades a cluster of 0.1.0 that has not stored log.durability, and rolls one node back.
// Each node leads a partition at every step, so writes would stall if it used fsync while a follower did not.
func TestDefaultDurabilityWaitsForTheLastNode(t *testing.T) {
	t.Parallel()
	from, to := olderBinary(t, releases(t)[0]), harness.Binary(t)
	f := fleet.New(t, 3, "log.journal.bytes=4194304")
	startAll(t, f, from)
	ctx, cancel := context.WithTimeout(t.Context(), 3*waittest.Timeout)
	defer cancel()
	admin := f.Admin(t)
	expect(t, f, true, "Created", "kafka-topics --create --topic "+topic+" --replica-assignment 1:2:3,2:3:1,3:1:2")
	load := begin(t, ctx, f)

	restart := func(n *fleet.Node, program string) {
		t.Helper()
		f.Server.Binary = program
		n.Stop(t)
		n.Start(t)
		awaitInSync(t, ctx, admin)
		awaitPreferredLeaders(t, ctx, admin)
		load.awaitProgress(t)
	}

	for _, n := range f.Nodes[:2] {
		restart(n, to)
		expectDurability(t, f, int(n.ID), "os")
	}
	restart(f.Nodes[2], to)
	for _, n := range f.Nodes {
		waittest.Until(t, "the node uses fsync", func() bool { return strings.Contains(n.Log(), usesFsync) })
	}
	load.awaitProgress(t)

	restart(f.Nodes[0], from)
	expect(t, f, true, "log.durability=fsync", describeDefaults)
	expectDurability(t, f, 1, "fsync")
	load.check(t, ctx, f)
}

// awaitPreferredLeaders requests elections until each partition of the load is led by its first replica.
func awaitPreferredLeaders(t *testing.T, ctx context.Context, admin *kadm.Client) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if _, err := admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil); err != nil {
			return err
		}
		topics, err := admin.ListTopics(ctx, topic)
		for _, p := range topics[topic].Partitions {
			if p.Leader != p.Replicas[0] {
				return fmt.Errorf("partition %d is led by %d", p.Partition, p.Leader)
			}
		}
		return err
	})
}
