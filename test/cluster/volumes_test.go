//go:build integration

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/cluster/fleet"
)

// nodes is a cluster whose nodes are started alone and together with the same directories,
// like different compose files with the same volumes.
type nodes struct {
	*testing.T
	*fleet.Fleet
	groups int // that have read
}

func onVolumes(t *testing.T) *nodes {
	return &nodes{T: t, Fleet: fleet.New(t, 3)}
}

// alone starts only the first node, with the given cluster id unless it is "".
func (n *nodes) alone(id string, do func()) {
	n.Helper()
	first := n.Nodes[0]
	voters := "controller.quorum.voters=" +
		strings.Join([]string{"1@" + first.Controller, "2@" + n.Nodes[1].Controller, "3@" + n.Nodes[2].Controller}, ",")
	first.Set("controller.quorum.voters=", "controller.listener.names=", "listeners=PLAINTEXT://"+first.Address,
		"offsets.topic.replication.factor=1")
	n.run(id, []int{0}, do)
	first.Set(voters, "controller.listener.names=CONTROLLER", "listeners=PLAINTEXT://"+first.Address+",CONTROLLER://"+first.Controller,
		"offsets.topic.replication.factor=")
}

// run starts nodes in an order, and later stops them together.
func (n *nodes) run(id string, order []int, do func()) {
	n.Helper()
	n.ExportClusterID(id)
	for _, i := range order {
		n.Nodes[i].Start(n.T)
	}
	n.AwaitBrokers(n.T, len(order))
	do()
	for _, i := range order {
		n.Nodes[i].Signal(15)
	}
	for _, i := range order {
		if code := n.Nodes[i].Wait(n.T, 20*time.Second); code != 0 {
			n.Fatalf("node %d ended with %d", i+1, code)
		}
	}
}

// write creates the topic if necessary and adds a record.
func (n *nodes) write(topic, value string, replicas int16) {
	n.Helper()
	ctx := limit(n.T)
	_, _ = n.Admin(n.T).CreateTopic(ctx, 1, replicas, nil, topic) // it may be there
	if err := n.Client(n.T).ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr(); err != nil {
		n.Fatalf("write to %s: %v", topic, err)
	}
}

// holds checks that a topic contains exactly these records, by reading it in a group.
func (n *nodes) holds(topic string, want ...string) {
	n.Helper()
	ctx := limit(n.T)
	n.groups++
	client := n.Client(n.T, kgo.ConsumeTopics(topic), kgo.ConsumerGroup(fmt.Sprint("readers-", n.groups)),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer client.Close()
	var got []string
	for len(got) < len(want) {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			n.Fatalf("%s has %q, want %q: %v", topic, got, want, err)
		}
		fetches.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if !slices.Equal(got, want) {
		n.Errorf("%s has %q, want %q", topic, got, want)
	}
}

// TestOneNodeAndThree: the same directories are used by one broker, three, one and three
// again. No acknowledged record is lost, whichever of the three starts first. As in the lab,
// the first configuration has no cluster id.
func TestOneNodeAndThree(t *testing.T) {
	t.Parallel()
	for name, id := range map[string]string{"the second file names the cluster": "4L6g3nShT-eMCtK--X86sw", "nobody names the cluster": ""} {
		t.Run(name, func(t *testing.T) {
			n := onVolumes(t)
			n.alone("", func() { n.write("mail", "a", 1) })
			n.run(id, []int{2, 1, 0}, func() {
				n.holds("mail", "a")
				n.write("mail", "b", 1)
				n.write("shared", "r", 3)
			})
			mustAgree(t, n.Fleet)
			n.alone("", func() {
				n.holds("mail", "a", "b")
				n.holds("shared", "r")
				n.write("shared", "s", 3)
				n.write("new", "x", 1)
			})
			mustLog(t, n.Nodes[0], "was kept by controllers 2, 3 too, and goes on without them")
			n.run(id, []int{1, 2, 0}, func() {
				n.holds("mail", "a", "b")
				n.holds("shared", "r", "s")
				n.holds("new", "x")
				n.write("shared", "t", 3)
				n.holds("shared", "r", "s", "t")
			})
		})
	}
}

// TestNodesWithoutEachOther: a node that is configured to run alone refuses to while the
// others are running, and its data is never mixed with that of another cluster.
func TestNodesWithoutEachOther(t *testing.T) {
	t.Parallel()
	const id = "4L6g3nShT-eMCtK--X86sw"
	n := onVolumes(t)
	first := n.Nodes[0]
	refused := func(text string) {
		t.Helper()
		if code := first.Wait(t, 30*time.Second); code != 1 || !strings.Contains(first.Log(), text) {
			t.Errorf("it ended with %d and did not say %q", code, text)
		}
	}
	n.run(id, []int{0, 1, 2}, func() {
		n.write("shared", "r", 3)
		first.Stop(t)
		first.Set("controller.quorum.voters=1@" + first.Controller)
		first.Start(t)
		refused("stop it before this node goes on without it")
		first.Set("controller.quorum.voters=1@" + first.Controller + ",2@" + n.Nodes[1].Controller + ",3@" + n.Nodes[2].Controller)
		first.Start(t)
		n.AwaitBrokers(t, 3)
	})
	if err := os.RemoveAll(filepath.Join(first.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	n.alone("", func() { n.write("mail", "a", 1) })
	n.ExportClusterID(id)
	for _, node := range n.Nodes {
		node.Start(t)
	}
	refused("they are different clusters")
	n.Nodes[1].Kill()
	n.Nodes[2].Kill()
	n.alone("", func() { n.holds("mail", "a") })
}
