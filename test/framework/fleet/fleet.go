package fleet

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// Node is a process of a cluster.
type Node struct {
	ID         int
	Address    string // client address; "" without the broker role
	Controller string // controller address; "" without the controller role
	Dir        string

	fleet   *Fleet
	props   map[string]string
	process *harness.Process
	log     string // output of earlier processes
}

// Fleet is a cluster with the nodes 1 to n.
type Fleet struct {
	Nodes     []*Node
	ClusterID string
	Server    harness.Server       // applies to the next start of each node
	Kafka     harness.KafkaRelease // if set, the nodes run this instead of brolga
}

// New prepares n combined nodes with controller.quorum.voters. Overrides are key=value for
// every node. It neither formats nor starts them.
func New(t testing.TB, n int, overrides ...string) *Fleet {
	t.Helper()
	f := &Fleet{ClusterID: "4L6g3nShT-eMCtK--X86sw"}
	if harness.Kafka() {
		f.Kafka = harness.KafkaPinned
	}
	var voters []string
	for id := 1; id <= n; id++ {
		node := &Node{ID: id, Dir: t.TempDir(), fleet: f,
			Address:    fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)),
			Controller: fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)),
		}
		f.Nodes = append(f.Nodes, node)
		voters = append(voters, fmt.Sprintf("%d@%s", id, node.Controller))
	}
	for _, node := range f.Nodes {
		node.props = map[string]string{
			"process.roles":                    "broker,controller",
			"node.id":                          fmt.Sprint(node.ID),
			"controller.quorum.voters":         strings.Join(voters, ","),
			"listeners":                        "PLAINTEXT://" + node.Address + ",CONTROLLER://" + node.Controller,
			"controller.listener.names":        "CONTROLLER",
			"inter.broker.listener.name":       "PLAINTEXT",
			"log.dirs":                         filepath.Join(node.Dir, "data"),
			"offsets.topic.num.partitions":     "5",
			"group.initial.rebalance.delay.ms": "0",
			"metrics.listener":                 "none",
			"console.listener":                 "none",
			"num.replica.fetchers":             fmt.Sprint(1 + (node.ID-1)%3), // the default depends on the cores
		}
		node.Set(overrides...)
	}
	return f
}

// External returns a Fleet for a broker that was started elsewhere. Only its client methods may be used.
func External(address string) *Fleet { return &Fleet{Nodes: []*Node{{ID: 1, Address: address}}} }

// Start starts n formatted nodes and waits until all brokers are registered.
func Start(t testing.TB, n int, overrides ...string) *Fleet {
	t.Helper()
	return New(t, n, overrides...).Launch(t)
}

// Launch formats and starts the nodes of a new Fleet, waits until all brokers are registered and returns f.
func (f *Fleet) Launch(t testing.TB) *Fleet {
	t.Helper()
	for _, node := range f.Nodes {
		if node.Get("zookeeper.connect") == "" {
			f.Format(t, node)
		}
	}
	for _, node := range f.Nodes {
		node.Start(t)
	}
	f.AwaitBrokers(t, len(f.Nodes))
	return f
}

// Restore runs `brolga restore cluster` with args for every node of a new Fleet, starts the nodes and waits until all brokers
// are registered.
func (f *Fleet) Restore(t testing.TB, args ...string) {
	t.Helper()
	for _, n := range f.Nodes {
		if r := harness.BrolgaTools().Run(t, "", "brolga", append([]string{"restore", "cluster", n.Config(t)}, args...)...); r.Code != 0 {
			t.Fatalf("brolga restore cluster: %s%s", r.Stdout, r.Stderr)
		}
	}
	for _, n := range f.Nodes {
		n.Start(t)
	}
	f.AwaitBrokers(t, len(f.Nodes))
}

// ExportClusterID sets the environment variable CLUSTER_ID for the next start of each node.
func (f *Fleet) ExportClusterID(id string) { f.Server.Env = []string{"CLUSTER_ID=" + id} }

// Set changes properties for the next start. An empty value removes the key.
func (n *Node) Set(overrides ...string) {
	for _, o := range overrides {
		key, value, _ := strings.Cut(o, "=")
		if n.props[key] = value; value == "" {
			delete(n.props, key)
		}
	}
}

// Get returns the value of a property, "" if it is not set.
func (n *Node) Get(key string) string { return n.props[key] }

// Config writes the node's server.properties and returns its path.
func (n *Node) Config(t testing.TB) string {
	t.Helper()
	path := filepath.Join(n.Dir, "server.properties")
	if err := proctest.WriteConfig(path, proctest.Lines(n.props)); err != nil {
		t.Fatal(err)
	}
	return path
}

// Format runs kafka-storage format for a node, with optional additional arguments.
func (f *Fleet) Format(t testing.TB, n *Node, args ...string) {
	t.Helper()
	args = append([]string{"--cluster-id", f.ClusterID, "--config", n.Config(t)}, args...)
	if f.Kafka != "" {
		f.Kafka.Format(t, args...)
		return
	}
	args = append([]string{"format"}, args...)
	if r := harness.BrolgaTools().Run(t, "", "kafka-storage", args...); r.Code != 0 {
		t.Fatalf("kafka-storage: %s%s", r.Stdout, r.Stderr)
	}
}

// Start starts the node's process without waiting for it.
func (n *Node) Start(t testing.TB) {
	t.Helper()
	if n.process != nil {
		n.log = n.Log()
	} else {
		t.Cleanup(func() {
			if t.Failed() {
				t.Logf("the log of node %d:\n%s", n.ID, tail(n.Log()))
			}
		})
	}
	if n.fleet.Kafka != "" {
		n.process = n.fleet.Kafka.Run(t, n.Config(t))
	} else {
		n.process = n.fleet.Server.Run(t, n.Dir, n.Config(t))
	}
}

func tail(s string) string { return s[max(0, len(s)-8<<10):] }

// Log returns the output of all processes of the node so far.
func (n *Node) Log() string { return n.log + n.process.Stdout.String() + n.process.Stderr.String() }

// Pid returns the ID of the process.
func (n *Node) Pid() int { return n.process.Pid() }

// Kill kills the process with SIGKILL.
func (n *Node) Kill() { n.process.Kill() }

// Signal sends a signal to the process.
func (n *Node) Signal(s syscall.Signal) { n.process.Signal(s) }

// Freeze suspends the process with SIGSTOP and waits until it has stopped. Signal(SIGCONT) resumes it.
func (n *Node) Freeze(t testing.TB) {
	t.Helper()
	n.process.Signal(syscall.SIGSTOP)
	threads := fmt.Sprintf("/proc/%d/task", n.process.Pid())
	waittest.Eventually(t, func() error {
		entries, err := os.ReadDir(threads)
		for _, e := range entries {
			stat, err := os.ReadFile(filepath.Join(threads, e.Name(), "stat"))
			if err == nil && !strings.Contains(string(stat), ") T ") {
				return fmt.Errorf("thread %s of node %d is still running", e.Name(), n.ID)
			}
		}
		return err
	})
}

// Wait waits for the process to exit and returns its exit code.
func (n *Node) Wait(t testing.TB, limit time.Duration) int {
	t.Helper()
	return n.process.Wait(t, limit)
}

// Stop stops the process with SIGTERM and fails the test unless it exits cleanly.
func (n *Node) Stop(t testing.TB) {
	t.Helper()
	want := 143 // exit code of a JVM after SIGTERM
	if n.fleet.Kafka == "" {
		want = 0
		// SIGTERM kills a process that has not installed its signal handler yet, which brolga does before it logs anything.
		waittest.Until(t, "the first log line", func() bool { return n.process.Stdout.String() != "" || n.Ended() })
	}
	n.process.Signal(syscall.SIGTERM)
	if code := n.process.Wait(t, 20*time.Second); code != want {
		t.Fatalf("node %d exited with code %d", n.ID, code)
	}
}

// Addresses returns the addresses of all brokers, running or not.
func (f *Fleet) Addresses() []string {
	var all []string
	for _, n := range f.Nodes {
		if n.Address != "" {
			all = append(all, n.Address)
		}
	}
	return all
}

// Bootstrap returns all brokers in the format of bootstrap.servers.
func (f *Fleet) Bootstrap() string { return strings.Join(f.Addresses(), ",") }

// Client returns a client that is closed at the end of the test. Options may select other seed
// brokers.
func (f *Fleet) Client(t testing.TB, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(f.Addresses()...), kgo.MetadataMinAge(50 * time.Millisecond)}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// Admin returns an admin client.
func (f *Fleet) Admin(t testing.TB, opts ...kgo.Opt) *kadm.Client {
	t.Helper()
	return kadm.NewClient(f.Client(t, opts...))
}

// AwaitBrokers waits until every running broker reports the given number of brokers.
func (f *Fleet) AwaitBrokers(t testing.TB, want int) {
	t.Helper()
	for _, n := range f.Nodes {
		if n.Address == "" || n.process == nil || n.Ended() {
			continue
		}
		client := f.Client(t, kgo.SeedBrokers(n.Address), kgo.RequestRetries(0))
		waittest.Eventually(t, func() error {
			if n.Ended() {
				return nil // the caller reports the unexpected exit
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			meta, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client) // do not use a cached response
			if err == nil && meta.ControllerID < 0 {
				meta.Brokers = nil // all are fenced
			}
			if err == nil && len(meta.Brokers) != want {
				err = fmt.Errorf("node %d shows %d brokers, want %d", n.ID, len(meta.Brokers), want)
			}
			return err
		})
		client.Close()
	}
}

// Ended reports whether the node's last process has exited.
func (n *Node) Ended() bool { return !n.process.Running() }

// Node returns the node with this ID.
func (f *Fleet) Node(id int32) *Node { return f.Nodes[id-1] }
