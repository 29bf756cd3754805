//go:build integration

package commands

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestLostBroker checks that streams survive a failover, and that no command passes off the remaining partitions as all.
func TestLostBroker(t *testing.T) {
	harness.FullOnly(t)
	cluster := harness.StartEverything(t)
	s := newShell(t, cluster.Address)
	s.run(`brolga topic create single -p 3 -r 1 -c min.insync.replicas=1; brolga topic create safe -p 3 -r 3
		seq -f %g:v 30 | brolga produce single --key-separator :; brolga consume single -g g`)
	follower, out := s.background("consume safe --follow -n 200 2> warnings")
	producer := s.command("brolga produce safe --key-separator : > produced 2>&1")
	input, err := producer.StdinPipe()
	s.check(cmp.Or(err, producer.Start()))
	var want []string
	for i := range 200 {
		if i == 100 {
			out.WaitLines(100)
			cluster.Peers()[0].Kill()
		}
		want = append(want, fmt.Sprintf("%03d", i))
		fmt.Fprintf(input, "%d:%s\n", i, want[i])
	}
	err = errors.Join(input.Close(), producer.Wait(), follower.Wait())
	if got := slices.Sorted(strings.FieldsSeq(out.String())); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v\n%s", got, err, s.run("cat produced warnings"))
	}

	s.soonExits(0, "brolga topic list", "single 3 1 1 offline partition")
	s.soonExits(1, "brolga group describe g --json", `"memberCount": 0, "lag": null.*lag is unknown`)
	for command, pattern := range map[string]string{
		"group list": "g classic Empty 0 - .*incomplete", "topic describe single": "- - The partition has no leader",
		"consume single": `^Error: Partition \d.*no leader. Broker \d, or its disk, is offline.$`, "redrive single -y": `^Error: Partition \d`,
		"group reset-offsets g --to-earliest -y": `^Error: Partition \d`, "topic delete-records single --all -y": `^Error: Partition \d`,
		"produce single --key-separator : < <(seq -f %g:v 30)": "not acknowledged",
	} {
		s.exits(1, "brolga "+command+" --request-timeout 4s", pattern)
	}
}

// TestFrozenBroker uses a long session timeout, so that the metadata keeps listing the broker, as it does without a controller.
func TestFrozenBroker(t *testing.T) {
	t.Parallel()
	cluster := fleet.Start(t, 3, "broker.session.timeout.ms=600000", "offsets.topic.num.partitions=3")
	s := newShell(t, cluster.Bootstrap())
	s.run("brolga topic create t -p 3; for g in a b c; do brolga group reset-offsets $g --topic t --to-latest -y; done")
	s.exits(0, "brolga group list", "a classic.*b classic.*c classic")
	cluster.Node(1).Freeze(t)
	defer cluster.Node(1).Kill()
	s.exits(0, "brolga topic list", "t 3")
	s.exits(0, "brolga config --name log.retention.ms -b "+cluster.Bootstrap(), "log.retention.ms")
	s.exits(1, "brolga group list --json", `("memberCount": 0.*){2}the groups of broker 1 are missing`)
	s.exits(1, "brolga topic list --wide", "t 3 .*sizes are missing")
}

func TestGroupMemberSurvivesARestart(t *testing.T) {
	t.Parallel()
	cluster := fleet.Start(t, 1, "offsets.topic.replication.factor=1")
	s := newShell(t, cluster.Bootstrap())
	s.run("brolga topic create live; brolga produce live --value 1")
	member, out := s.background("consume live --follow --group g -n 2")
	t.Cleanup(func() { _ = member.Process.Kill() })
	s.soonExits(0, "brolga group describe g --json", `"lag": 0`)
	cluster.Node(1).Stop(t)
	out.WaitLines(2) // a warning, once a heartbeat has failed
	cluster.Node(1).Start(t)
	s.soonExits(0, "brolga produce live --value 2", "")
	if err := member.Wait(); err != nil || !strings.HasSuffix(out.String(), "\n2\n") {
		t.Errorf("got %v: %s", err, out)
	}
}
