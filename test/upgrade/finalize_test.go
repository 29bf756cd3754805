//go:build integration

package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/sched/waittest"
	"github.com/brolga-io/brolga/test/cluster/fleet"
	"github.com/brolga-io/brolga/test/harness"
)

// startAll starts every node with the given executable.
func startAll(t *testing.T, f *fleet.Fleet, program string) {
	t.Helper()
	f.ExportClusterID(f.ClusterID)
	f.Server.Binary = program
	for _, n := range f.Nodes {
		n.Start(t)
	}
	f.AwaitBrokers(t, len(f.Nodes))
}

// expect runs a tool until it has the given outcome and prints want. Registrations reach the controller asynchronously.
func expect(t *testing.T, f *fleet.Fleet, succeeds bool, want, command string) {
	t.Helper()
	words := strings.Fields(command)
	waittest.Eventually(t, timeout, func() error {
		r := harness.BrolgaTools().Run(t, "", words[0], append([]string{"--bootstrap-server", f.Bootstrap()}, words[1:]...)...)
		if (r.Code == 0) != succeeds || !strings.Contains(r.Stdout+r.Stderr, want) {
			return fmt.Errorf("%s: %+v, want %q", command, r, want)
		}
		return nil
	})
}

func expectExit(t *testing.T, n *fleet.Node, want string) {
	t.Helper()
	if code := n.Wait(t, timeout); code == 0 || !strings.Contains(n.Log(), want) {
		t.Fatalf("node %d exited with %d, want an error with %q:\n%s", n.ID, code, want, n.Log())
	}
}

func TestFinalizingNeedsEveryNodeAndPreventsARollback(t *testing.T) {
	t.Parallel()
	const finalize = "kafka-features upgrade --feature brolga.version=5"
	f, older := fleet.New(t, 3), olderBinary(t, baseline)
	startAll(t, f, older)
	f.Server.Binary = harness.Binary(t)
	for _, n := range f.Nodes {
		expect(t, f, false, "does not support this feature", finalize)
		n.Stop(t)
		n.Start(t)
		f.AwaitBrokers(t, 3)
	}
	expect(t, f, true, "brolga.version", "kafka-features describe")
	expect(t, f, true, "upgraded to 5", finalize)
	expect(t, f, false, "Can't downgrade", "kafka-features disable --feature brolga.version")

	n := f.Nodes[0]
	n.Stop(t)
	f.Server.Binary = older
	n.Start(t)
	expectExit(t, n, "rejected the registration")

	// A node without the broker role does not exit, but is kept out of the quorum.
	listeners := strings.Split(n.Get("listeners"), ",")
	listeners = slices.DeleteFunc(listeners, func(l string) bool { return !strings.HasPrefix(l, "CONTROLLER:") })
	n.Set("process.roles=controller", "listeners="+listeners[0], "advertised.listeners="+listeners[0])
	logged := len(n.Log())
	n.Start(t)
	waittest.Until(t, "the controller's messages are rejected", func() bool {
		return strings.Contains(n.Log()[logged:], "does not support the finalized brolga.version 5")
	})
}

// TestUnsupportedBuildNeedsAFullRestart attempts a rolling upgrade from a build before the baseline, and then follows the advice
// in the error.
func TestUnsupportedBuildNeedsAFullRestart(t *testing.T) {
	t.Parallel()
	harness.NightlyOnly(t)
	f := fleet.New(t, 3)
	startAll(t, f, olderBinary(t, "73dd6080"))
	expect(t, f, true, "Created", fmt.Sprintf("kafka-topics --create --topic %s --partitions %d --replication-factor 3", topic, partitions))
	load := begin(t, t.Context(), f)
	load.awaitProgress(t)

	f.Nodes[0].Stop(t)
	f.Server.Binary = harness.Binary(t)
	f.Nodes[0].Start(t)
	expectExit(t, f.Nodes[0], "stop all nodes")
	load.awaitProgress(t)

	for _, n := range f.Nodes[1:] {
		n.Stop(t)
	}
	store := "storage.url=file://" + t.TempDir()
	for _, n := range f.Nodes {
		n.Set(store)
	}
	startAll(t, f, harness.Binary(t))
	load.awaitProgress(t)
	load.check(t, t.Context(), f)

	const create = "kafka-topics --create --topic t --config remote.storage.enable=true"
	const finalize = "kafka-features upgrade --feature brolga.storage.version=1"
	expect(t, f, false, finalize, create)
	expect(t, f, true, "upgraded to 1", finalize)
	expect(t, f, true, "Created", create)
	expect(t, f, false, "Topic t uses tiered storage", "kafka-features disable --feature brolga.storage.version")
}
