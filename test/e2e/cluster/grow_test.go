//go:build integration

package cluster

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestGrowFromOneNodeToThree executes the commands of docs/operate/quorum.md while a producer is running. Every change of the
// voters is sent to the node that it restarts.
func TestGrowFromOneNodeToThree(t *testing.T) {
	if harness.Kafka() {
		t.Skip("the balancer is specific to brolga")
	}
	t.Parallel()
	guide, err := os.ReadFile("../../../docs/operate/quorum.md")
	if err != nil {
		t.Fatal(err)
	}
	follow := func(n *fleet.Node, pattern string, more ...string) string {
		line := regexp.MustCompile(`(?m)^ {4,}` + pattern + `.*$`).Find(guide)
		if line == nil {
			t.Fatalf("the guide has no command that matches %q", pattern)
		}
		words := strings.Fields(strings.NewReplacer("b1:9092", n.Address, "server.properties", n.Config(t), "<id>", "").Replace(string(line)))
		return mustRun(t, "", words[0], append(words[1:], more...)...)
	}
	f := fleet.New(t, 3, "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=3", "min.insync.replicas=1")
	first, last := f.Nodes[0], f.Nodes[2]
	run := func(tool, args string) string {
		return mustRun(t, "", tool, strings.Fields("--bootstrap-server "+first.Address+" "+args)...)
	}
	first.Set("controller.quorum.voters=1@" + first.Controller)
	first.Start(t)
	f.AwaitBrokers(t, 1)
	makeDynamic(t, f, first)
	run("kafka-topics", "--create --topic t --partitions 1 --replication-factor 1")
	run("kafka-consumer-groups", "--reset-offsets --group g --topic t --to-earliest --execute")
	for i, n := range f.Nodes[1:] {
		n.Start(t)
		f.AwaitBrokers(t, i+2)
		follow(n, "kafka-metadata-quorum .* add-controller")
		mustVoteFrom(t, f, n)
		f.AwaitBrokers(t, i+2)
	}
	p := produce(t, f, "t")
	p.await(t, 20)
	const raise = "brolga cluster replication-factor 3 --all-topics"
	if out := harness.BrolgaTools().Run(t, "", "brolga", "doctor", "--bootstrap-server", first.Address).Stdout; !strings.Contains(out, raise) {
		t.Errorf("doctor does not advise %q:\n%s", raise, out)
	}
	follow(first, raise, "--dry-run")
	if out := follow(first, raise, "--yes"); !strings.Contains(out, "4 of 4 partitions moved") {
		t.Errorf("the output is:\n%s", out)
	}
	follow(first, "kafka-configs .* min.insync.replicas")
	if out := run("kafka-topics", "--describe"); len(regexp.MustCompile(`Isr: \d,\d,\d`).FindAllString(out, -1)) != 4 {
		t.Errorf("not all partitions have three replicas:\n%s", out)
	}
	p.end(t)
	mustHold(t, f, "t", p.acked)

	directory := regexp.MustCompile(`(?m)^3\s+(\S+)`).FindStringSubmatch(run("kafka-metadata-quorum", "describe --replication"))
	follow(last, "kafka-metadata-quorum .* remove-controller", directory[1])
}
