//go:build integration

package cluster

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func dataOf(n *fleet.Node) string { return filepath.Join(n.Dir, "data") }

func shell(t *testing.T, script string, args ...string) string {
	t.Helper()
	out, err := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

func mustExit(t *testing.T, n *fleet.Node, text string) {
	t.Helper()
	if code := n.Wait(t, time.Minute); code != 1 || !strings.Contains(n.Log(), text) {
		t.Fatalf("node %d exited with %d, want 1 and %q", n.ID, code, text)
	}
}

// mustReject starts a node that must exit with the given text, without modifying any file.
func mustReject(t *testing.T, n *fleet.Node, text string) {
	t.Helper()
	const sums = `cd "$1"; find . -type f -exec cksum {} + | sort -k3`
	before := shell(t, sums, dataOf(n))
	n.Start(t)
	mustExit(t, n, text)
	if after := shell(t, sums, dataOf(n)); after != before {
		t.Errorf("node %d changed files:\n%s\nbefore:\n%s", n.ID, after, before)
	}
}

func mustRun(t *testing.T, stdin, tool string, args ...string) string {
	t.Helper()
	r := harness.BrolgaTools().Run(t, stdin, tool, args...)
	if r.Code != 0 {
		t.Fatalf("%s %v: %s%s", tool, args, r.Stdout, r.Stderr)
	}
	return r.Stdout
}

// makeDynamic performs the documented upgrade of a running static quorum.
func makeDynamic(t *testing.T, f *fleet.Fleet, running ...*fleet.Node) {
	t.Helper()
	at := running[0].Address
	mustRun(t, "", "kafka-features", "--bootstrap-server", at, "upgrade", "--feature", "kraft.version=1")
	waittest.Eventually(t, func() error {
		out := mustRun(t, "", "kafka-features", "--bootstrap-server", at, "describe")
		if !regexp.MustCompile(`kraft.version .*FinalizedVersionLevel: 1`).MatchString(out) {
			return fmt.Errorf("kraft.version is not 1:\n%s", out)
		}
		return nil
	})
	var servers []string
	for _, n := range f.Nodes {
		servers = append(servers, n.Controller)
	}
	for _, n := range f.Nodes {
		n.Set("controller.quorum.voters=", "controller.quorum.bootstrap.servers="+strings.Join(servers, ","))
	}
	for _, n := range running {
		n.Stop(t)
		n.Start(t)
		f.AwaitBrokers(t, len(running))
	}
}

// round applies one operator mistake to a stopped node, the victim. Each round follows the advice in any startup error
// and leaves the victim stopped.
type round struct {
	*testing.T
	f             *fleet.Fleet
	victim, other *fleet.Node
	dynamic       bool
}

var processMistakes = []struct {
	name string
	make func(r round)
}{
	{"wiped disk", func(r round) { shell(r.T, `rm -r "$1"`, dataOf(r.victim)) }},
	{"wrong voter list", func(r round) {
		saved := r.victim.Get("controller.quorum.voters")
		r.victim.Set(fmt.Sprintf("controller.quorum.voters=%d@%s", r.victim.ID, r.victim.Controller))
		if !r.dynamic {
			mustReject(r.T, r.victim, "Restore the previous setting")
			r.victim.Set("controller.quorum.voters=" + saved)
		}
	}},
	{"restored old copy", func(r round) { shell(r.T, `rm -r "$1"; mv "$1.copy" "$1"`, dataOf(r.victim)) }},
	{"swapped disks", func(r round) {
		if !r.other.Ended() {
			r.other.Stop(r.T)
		}
		const swap = `mv "$1" "$1.swap"; mv "$2" "$1"; mv "$1.swap" "$2"`
		shell(r.T, swap, dataOf(r.victim), dataOf(r.other))
		mustReject(r.T, r.victim, "point log.dirs to the right directory")
		mustReject(r.T, r.other, "point log.dirs to the right directory")
		shell(r.T, swap, dataOf(r.victim), dataOf(r.other))
	}},
	{"wrong cluster id", func(r round) {
		r.f.ExportClusterID("q1Sh-9_ISia_zwGINzRvyQ")
		mustReject(r.T, r.victim, "set CLUSTER_ID="+r.f.ClusterID)
		r.f.ExportClusterID(r.f.ClusterID)
	}},
	{"duplicate node id", func(round) {}}, // the duplicate is started once the cluster is running again
}

// TestOperatorMistakes is the counterpart of the test in test/fault/inprocess, with real processes and tools. It runs three
// rounds, or 24 in a full run, which cover each mistake on a static and a dynamic quorum, with the other nodes running
// or restarted.
func TestOperatorMistakes(t *testing.T) {
	t.Parallel()
	rounds := 3
	if harness.Full() {
		rounds = 24
	}
	for i := range rounds {
		mistake, isDynamic, restartAll := processMistakes[i%6], i/6%2 == 1, i/12 == 1
		t.Run(fmt.Sprintf("%d %s", i, mistake.name), func(t *testing.T) {
			t.Parallel()
			f := fleet.Start(t, 3, "metadata.log.max.snapshot.interval.ms=500")
			f.ExportClusterID(f.ClusterID)
			if isDynamic {
				makeDynamic(t, f, f.Nodes...)
			}
			r := round{T: t, f: f, victim: f.Nodes[i%5%3], other: f.Nodes[(i%5+1)%3], dynamic: isDynamic}
			oneTopic(t, f, "t")
			p := produce(t, f, "t")
			p.await(t, 20)
			r.victim.Stop(t)
			shell(t, `cp -a "$1" "$1.copy"`, dataOf(r.victim))
			r.victim.Start(t)
			leaderOf(t, f, "t", 3)
			f.AwaitBrokers(t, 3)
			p.await(t, 20)
			for _, n := range f.Nodes {
				if n == r.victim || restartAll {
					n.Kill()
					n.Wait(t, 20*time.Second)
				}
			}
			mistake.make(r)
			for _, k := range rand.New(rand.NewPCG(uint64(i), 0)).Perm(3) {
				if f.Nodes[k].Ended() {
					f.Nodes[k].Start(t)
				}
			}
			f.AwaitBrokers(t, 3)
			switch {
			case mistake.name == "wiped disk" && isDynamic:
				r.replaceVoter()
			case mistake.name == "duplicate node id":
				r.startDuplicate()
			}
			mustVoteFrom(t, f, r.victim)
			leaderOf(t, f, "t", 3)
			r.other.Kill() // the quorum and the partition now depend on the victim
			mustCreate(t, f, "without-the-other")
			p.await(t, 20)
			p.end(t)
			mustHold(t, f, "t", p.acked)
		})
	}
}

// replaceVoter runs the commands that the victim's log recommends.
func (r round) replaceVoter() {
	mustLog(r.T, r.victim, "remove-controller")
	remove := regexp.MustCompile(`remove-controller [^,]+`).FindString(r.victim.Log())
	mustRun(r.T, "", "kafka-metadata-quorum", append([]string{"--bootstrap-server", r.other.Address}, strings.Fields(remove)...)...)
	mustRun(r.T, "", "kafka-metadata-quorum", "--bootstrap-server", r.other.Address,
		"--command-config", r.victim.Config(r.T), "add-controller")
}

func (r round) startDuplicate() {
	dup := fleet.New(r.T, 3).Nodes[r.victim.ID-1]
	for _, key := range []string{"controller.quorum.voters", "controller.quorum.bootstrap.servers"} {
		dup.Set(key + "=" + r.victim.Get(key))
	}
	dup.Start(r.T)
	mustExit(r.T, dup, fmt.Sprintf("Two processes have node.id=%d", dup.ID))
	if _, err := os.Stat(dataOf(dup)); err == nil {
		r.Error("the duplicate has written its data directory")
	}
}

// TestGrowAndRecover follows docs/operate/quorum.md: one node grows to three, two of them lose their disks, and the third
// is recovered.
func TestGrowAndRecover(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3)
	first, others := f.Nodes[0], f.Nodes[1:]
	first.Set("controller.quorum.voters=1@" + first.Controller)
	first.Start(t)
	f.AwaitBrokers(t, 1)
	makeDynamic(t, f, first)
	add := func(via, n *fleet.Node, brokers int) {
		n.Start(t)
		f.AwaitBrokers(t, brokers)
		mustRun(t, "", "kafka-metadata-quorum", "--bootstrap-server", via.Address, "--command-config", n.Config(t), "add-controller")
		mustVoteFrom(t, f, n)
		f.AwaitBrokers(t, brokers)
	}
	for i, n := range others {
		add(first, n, i+2)
	}
	oneTopic(t, f, "t")
	p := produce(t, f, "t")
	p.await(t, 50)
	p.end(t)

	survivor, lost := f.Nodes[2], f.Nodes[:2]
	for _, n := range lost {
		n.Kill()
		n.Wait(t, 20*time.Second)
		shell(t, `rm -r "$1"`, dataOf(n))
	}
	survivor.Stop(t)
	out := mustRun(t, "", "brolga", "quorum", "recover", "--yes", survivor.Config(t))
	for _, text := range []string{"1, 2, 3 (dynamic quorum)", "What may be lost", "add-controller"} {
		if !strings.Contains(out, text) {
			t.Errorf("the output lacks %q:\n%s", text, out)
		}
	}
	survivor.Start(t)
	f.AwaitBrokers(t, 1)
	for i, n := range slices.Backward(lost) {
		add(survivor, n, 3-i)
	}
	leaderOf(t, f, "t", 3)
	mustHold(t, f, "t", p.acked)
}
