package testbrokers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// controlled is a server with a control channel, which has applied a file for a production cluster.
type controlled struct {
	*server
	t        *testing.T
	commands io.Writer
}

func startControlled(t *testing.T, args ...string) controlled {
	file, err := filepath.Abs("testdata/seed/production.yaml")
	check(t, err)
	cmd := command(t, append(args, "--control", "--apply", file)...)
	commands, err := cmd.StdinPipe()
	check(t, err)
	return controlled{start(t, cmd), t, commands}
}

// expect sends a command whose reply must contain want.
func (c controlled) expect(line, want string) {
	c.t.Helper()
	fmt.Fprintln(c.commands, line)
	if got, err := c.stdout.ReadString('\n'); err != nil || !strings.Contains(got, want) {
		c.t.Fatalf("%s: got %q, %v; want %s\n%s", line, got, err, want, c.stderr)
	}
}

func (c controlled) client() *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(c.BootstrapServers, ",")...), kgo.MetadataMinAge(20*time.Millisecond))
	check(c.t, err)
	c.t.Cleanup(client.Close)
	return client
}

// produce writes a record with acks=all, which must get the given offset.
func (c controlled) produce(offset int64) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), waittest.Timeout)
	defer cancel()
	if r, err := c.client().ProduceSync(ctx, &kgo.Record{Topic: "orders"}).First(); err != nil || r.Offset != offset {
		c.t.Fatalf("produced at offset %d, %v; want %d", r.Offset, err, offset)
	}
}

// expectInSync checks without waiting that each of the nodes lists only those nodes, and all of them as in sync.
func (c controlled) expectInSync(ids ...int) {
	c.t.Helper()
	for _, id := range ids {
		client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(c.BootstrapServers, ",")[id-1]))
		check(c.t, err)
		defer client.Close()
		m, err := kmsg.NewPtrMetadataRequest().RequestWith(c.t.Context(), client.SeedBrokers()[0])
		check(c.t, err)
		for _, topic := range m.Topics {
			switch p := topic.Partitions[0]; {
			case len(m.Brokers) != len(ids):
				c.t.Fatalf("node %d lists %d brokers, want the nodes %v", id, len(m.Brokers), ids)
			case len(p.ISR) != len(ids):
				c.t.Fatalf("node %d lists the ISR %v for %s, want the nodes %v", id, p.ISR, *topic.Topic, ids)
			case p.Leader < 0:
				c.t.Fatalf("node %d lists no leader for %s", id, *topic.Topic)
			}
		}
	}
}

func TestStoppedServerKeepsItsPortsAndData(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--max-replication-factor=1", "--topic=other:1:3")
	c.produce(0)
	_, err := kadm.NewClient(c.client()).CreateTopic(t.Context(), 1, 3, nil, "created-by-a-client")
	check(t, err)
	c.expect(`{"op":"stop","id":1}`, "list the IDs")
	c.expect(`{"op":"stop","nodes":[1,2]}`, "invalid node 2: the nodes are 1 to 1")
	c.expect(`{"op":"stop"}`, "{}")
	c.expect(`{"op":"stop"}`, "node 1 is already stopped")
	for _, text := range []string{"//" + c.BootstrapServers, c.SchemaRegistryURL, c.ConsoleURL, c.MetricsURL} {
		u, err := url.Parse(text)
		check(t, err)
		address, err := net.ResolveTCPAddr("tcp", u.Host)
		check(t, err)
		if _, err := net.Dial("tcp", u.Host); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dialing %s: %v", text, err)
		}
		// Without SO_REUSEADDR, a socket conflicts with the same sockets as the kernel's search for a free port.
		if _, err := (&net.Dialer{LocalAddr: address}).Dial("tcp", "127.0.0.1:1"); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("binding %s: %v", text, err)
		}
	}
	c.expect(`{"op":"inject","fault":{"api":"SchemaRegistry","error":500}}`, `"id":1`)
	c.expect(`{"op":"start"}`, "{}")
	c.expect(`{"op":"start"}`, "{}")
	c.produce(1)
	resp, err := http.Get(c.SchemaRegistryURL + "/subjects")
	check(t, err)
	resp.Body.Close()
	if got := get(t, c.SchemaRegistryURL+"/subjects"); resp.StatusCode != 500 || !strings.Contains(got, "orders-value") {
		t.Errorf("the registry returned %s and then %s", resp.Status, got)
	}
	get(t, c.ConsoleURL)
	get(t, c.MetricsURL)
	c.expect(`{"op":"stop"}`, "{}")
	check(t, c.cmd.Process.Kill())
	c.awaitGone(t)
}

func TestClusterIsUsableWhenStartReturns(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes=3")
	c.expectInSync(1, 2, 3)
	c.produce(0)
	c.expect(`{"op":"restart","nodes":[1]}`, "{}")
	c.expectInSync(1, 2, 3)
	c.expect(`{"op":"stop","nodes":[2]}`, "{}")
	c.expect(`{"op":"inject","fault":{"api":"Produce","error":"NOT_ENOUGH_REPLICAS"}}`, `"id":1`)
	c.produce(1)
	c.expect(`{"op":"status","id":1}`, `"hits":1`)

	// Without a majority, the last node cannot hand over its partitions, and a start cannot wait.
	c.expect(`{"op":"stop"}`, "{}")
	c.expect(`{"op":"start","nodes":[1]}`, "{}")
	c.expect(`{"op":"start","nodes":[3]}`, "{}")
	c.expectInSync(1, 3)
	c.produce(2)
	c.expect(`{"op":"start"}`, "{}")
	c.expectInSync(1, 2, 3)
	for registry := range strings.SplitSeq(c.SchemaRegistryURL, ",") {
		if got := get(t, registry+"/subjects"); !strings.Contains(got, "orders-value") {
			t.Errorf("%s has the subjects %s", registry, got)
		}
	}
	check(t, c.cmd.Process.Signal(syscall.SIGTERM))
	check(t, c.cmd.Wait())
	c.awaitGone(t)
}
