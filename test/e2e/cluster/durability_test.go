//go:build integration

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestFsync verifies that with the default of log.durability=fsync, no acknowledged record is lost when the leader is killed, and then
// all three nodes.
func TestFsync(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3)
	oneTopic(t, f, "t")
	leader := leaderOf(t, f, "t", 3)
	_, acked := disturb(t, f, "t", leader.Kill)
	leader.Start(t)
	leaderOf(t, f, "t", 3)
	killAll(t, f)
	leaderOf(t, f, "t", 3)
	_, more := disturb(t, f, "t", func() {})
	mustHold(t, f, "t", append(acked, more...))
}

// TestAllNodesAreKilled verifies that three killed nodes restart with everything that they wrote and report this to the
// controller. No acknowledged record is lost, and each partition soon has a leader.
func TestAllNodesAreKilled(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3, "log.durability=os")
	oneTopic(t, f, "t")
	if _, err := f.Admin(t).CreateTopic(limit(t), 20, 3, nil, "many"); err != nil {
		t.Fatal(err)
	}
	leaderOf(t, f, "t", 3)
	var acked []string
	var times []time.Duration
	for range 3 {
		p := produce(t, f, "t")
		p.await(t, 50)
		killAll(t, f)
		begin := time.Now()
		p.await(t, 1)
		times = append(times, time.Since(begin))
		p.end(t)
		acked = append(acked, p.acked...)
		leaderOf(t, f, "t", 3)
	}
	report(t, "kill -9 of all three to the next acknowledged record", times, 15*time.Second)
	mustHold(t, f, "t", acked)
	intact := 0
	for _, n := range f.Nodes {
		log := n.Log()
		intact += strings.Count(log, "intact=true")
		if unclean := strings.Count(log, "intact=false"); unclean > 3 { // allow for the initial registrations
			t.Errorf("node %d took %d registrations for those of brokers that lost something", n.ID, unclean)
		}
	}
	if intact < 9 {
		t.Errorf("%d of 9 registrations after a kill claim to have everything", intact)
	}
}

// killAll kills all nodes simultaneously and restarts them.
func killAll(t *testing.T, f *fleet.Fleet) {
	for _, n := range f.Nodes {
		n.Kill()
	}
	for _, n := range f.Nodes {
		n.Start(t)
	}
}

// TestClusterWideDurability verifies that kafka-configs enables fsync on all running nodes and shows the
// setting. A node with a different value in its file logs that it ignores it.
func TestClusterWideDurability(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3, "log.durability=os")
	oneTopic(t, f, "t")
	leaderOf(t, f, "t", 3)
	p := produce(t, f, "t")
	p.await(t, 20)
	configs := func(args ...string) string {
		t.Helper()
		r := harness.BrolgaTools().Run(t, "",
			"kafka-configs", append([]string{"--bootstrap-server", f.Nodes[0].Address, "--entity-type", "brokers"}, args...)...)
		if r.Code != 0 {
			t.Fatalf("kafka-configs: %s%s", r.Stdout, r.Stderr)
		}
		return r.Stdout
	}
	configs("--entity-default", "--alter", "--add-config", "log.durability=fsync")
	for _, n := range f.Nodes {
		mustLog(t, n, "Writes are acknowledged after fsync")
	}
	p.await(t, 20)
	third := f.Nodes[2]
	third.Stop(t)
	third.Start(t)
	mustLog(t, third, "log.durability=os in this node's configuration because the cluster uses fsync.")
	leaderOf(t, f, "t", 3)
	p.await(t, 20)
	p.end(t)
	mustHold(t, f, "t", p.acked)
	for _, want := range []struct{ args, shown string }{
		{"--describe --entity-default", "log.durability=fsync "},
		{
			"--describe --entity-name 3 --all", "log.durability=fsync sensitive=false " +
				"synonyms={DYNAMIC_DEFAULT_BROKER_CONFIG:log.durability=fsync, STATIC_BROKER_CONFIG:log.durability=os",
		},
	} {
		if shown := configs(strings.Fields(want.args)...); !strings.Contains(shown, want.shown) {
			t.Errorf("%s does not show %q:\n%s", want.args, want.shown, shown)
		}
	}
}

// TestStoredSettingsFollowTheFileOfAController edits the file of a dedicated controller, which also counts while it is stopped.
func TestStoredSettingsFollowTheFileOfAController(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3, "log.durability=os")
	controller := f.Nodes[2]
	controller.Set("process.roles=controller", "listeners=CONTROLLER://"+controller.Controller, "inter.broker.listener.name=")
	controller.Address = ""
	f.ExportClusterID(f.ClusterID)
	for _, n := range f.Nodes {
		n.Start(t)
	}
	f.AwaitBrokers(t, 2)
	expect := func(tool, args string, want ...string) {
		t.Helper()
		waittest.Eventually(t, func() error {
			r := harness.BrolgaTools().Run(t, "", tool, append(strings.Fields(args), "--bootstrap-server", f.Nodes[0].Address)...)
			if slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(r.Stdout, part) }) {
				return fmt.Errorf("%s %s: %+v, want %q", tool, args, r, want)
			}
			return nil
		})
	}
	const defaults = "--entity-type brokers --entity-default "

	mustLog(t, controller, "Kafka Server started")
	controller.Stop(t)
	controller.Set("log.durability=fsync", "min.insync.replicas=2")
	controller.Start(t)
	expect("kafka-configs", defaults+"--describe", " log.durability=fsync ", " min.insync.replicas=2 ")

	controller.Stop(t)
	expect("kafka-configs", defaults+"--alter --add-config min.insync.replicas=1", "Completed")
	expect("brolga", "doctor", "overrides a configuration file")
	expect("kafka-configs", defaults+"--alter --delete-config min.insync.replicas", "Completed")
	expect("kafka-configs", defaults+"--describe", " log.durability=fsync ", " min.insync.replicas=2 ")

	controller.Set("log.durability=os", "min.insync.replicas=")
	controller.Start(t)
	expect("kafka-configs", defaults+"--describe", " log.durability=os ", " min.insync.replicas=1 ")
}
