//go:build integration && linux

package resourcelimits

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	// stranger has no ACLs. neighbor has a topic and a group of its name, and must be served whatever the others do.
	stranger, neighbor = "stranger", "neighbor"
	// withoutAccounts leaves only the heap backstop to protect the node.
	withoutAccounts = "client.memory.max.bytes=0"
)

// attack is what one user does with many connections at once.
type attack struct {
	user        string
	connections int
	// completes extends the attack until run has returned for every connection.
	completes bool
	// run uses one connection. It stays open, and its responses unread, until the attack ends. Then its calls fail.
	run func(conn net.Conn, number int)
}

// scenario stores what an attack needs, and returns the attack.
type scenario func(n *node) attack

// TestConcurrent runs the attacks against a node with the default settings.
func TestConcurrent(t *testing.T) {
	template := newTemplate(t)
	all := maps.Clone(scenarios)
	maps.Copy(all, floods(template))
	runScenarios(t, template, all, func(*node) {},
		"unread_Produce", "unread_ListGroups", "unfinished_large", "flood_OffsetFetch")
}

// TestConcurrentWithOnlyTheBackstop stands for memory that the accounts miss.
func TestConcurrentWithOnlyTheBackstop(t *testing.T) {
	runScenarios(t, newTemplate(t), scenarios, func(n *node) { n.overrides = append(n.overrides, withoutAccounts) },
		"unread_Produce", "unread_ListGroups")
}

// TestConcurrentInAContainer lets the kernel enforce the limit, which then also covers stacks and the page cache.
func TestConcurrentInAContainer(t *testing.T) {
	harness.FullOnly(t)
	const image = "brolga/amplification"
	script := exec.Command("scripts/docker.sh", "start")
	script.Dir, script.Env = harness.Root(t), append(os.Environ(), "IMAGE="+image)
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("scripts/docker.sh start: %v: %s", err, out)
	}
	hog := exec.Command("docker", "run", "--rm", "--network", "none", "--memory", "64m", "--memory-swap", "64m", image,
		"sh", "-c", "head -c 200m /dev/zero | tail >/dev/null")
	if out, _ := hog.CombinedOutput(); hog.ProcessState.ExitCode() != 137 {
		t.Fatalf("the engine does not enforce memory limits: %v: %s", hog.ProcessState, out)
	}
	runScenarios(t, newTemplate(t), scenarios, func(n *node) { n.image = image })
	t.Run("headers", func(t *testing.T) {
		n := newNode(t, t.TempDir())
		n.image = image
		n.withstandHeaders()
	})
	t.Run("proxy", func(t *testing.T) {
		n := newTemplate(t)
		n.image = image
		expandInProxy(t, n)
	})
}

// newTemplate returns a provisioned node that has been stopped.
func newTemplate(t *testing.T) *node {
	n := newNode(t, t.TempDir())
	n.overrides = []string{
		"listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
			`username="admin" password="pw" user_admin="pw" user_tenant="pw" user_stranger="pw" user_neighbor="pw";`,
		"auto.create.topics.enable=false",
	}
	n.start()
	const topic, group, prefixed, all, allow = 2, 3, 4, 2, 3
	var acls wire.CreateAclsRequest
	for _, resource := range []int8{topic, group} {
		acls.Creations = append(acls.Creations, wire.CreateAclsRequestAclCreation{
			ResourceType: resource, ResourceName: neighbor, ResourcePatternType: prefixed,
			Principal: "User:" + neighbor, Host: "*", Operation: all, PermissionType: allow,
		})
	}
	n.ask("admin", &acls, 1, nil)
	create := n.plain(wire.APIKeyCreateTopics).(*wire.CreateTopicsRequest)
	create.Topics[0].Name = neighbor
	n.ask("admin", create, 7, nil)
	n.provision()
	return n
}

// runScenarios gives each scenario a node of its own. Unless the run is full, it runs only the sample.
func runScenarios(t *testing.T, template *node, all map[string]scenario, configure func(*node), sample ...string) {
	duration := 4 * time.Second
	if harness.Full() {
		sample, duration = slices.Sorted(maps.Keys(all)), 10*time.Second
	}
	for _, name := range sample {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, t.TempDir())
			n.known, n.overrides = maps.Clone(template.known), slices.Clone(template.overrides)
			n.overrides = append(n.overrides, "http.proxy.listener=none") // it would reserve a quarter of the connections
			configure(n)
			if err := os.CopyFS(n.dir, os.DirFS(template.dir)); err != nil {
				t.Fatal(err)
			}
			n.doing = "before the attack"
			n.start()
			n.until("the neighbor is served", func() bool { return n.serveNeighbor(true) == nil })
			n.withstand(all[name](n), duration)
		})
	}
}

// withstand runs an attack, and serves the neighbor for the duration.
func (n *node) withstand(a attack, duration time.Duration) {
	ctx, stop := context.WithCancel(n.t.Context())
	var attackers sync.WaitGroup
	defer attackers.Wait()
	defer stop()
	// All connections log in first, so that the requests arrive together.
	var conns []net.Conn
	for len(conns) < a.connections {
		conn := must(net.Dial("tcp", n.kafka))
		context.AfterFunc(ctx, func() { conn.Close() })
		conn.SetDeadline(time.Now().Add(patience))
		if !authenticate(conn, a.user) {
			break
		}
		conn.SetDeadline(time.Time{})
		if !a.completes {
			conn.(*net.TCPConn).SetReadBuffer(4 << 10) // the responses stay in the node
		}
		conns = append(conns, conn)
	}
	if len(conns) < min(a.connections, 100) {
		n.t.Fatalf("the node accepts only %d connections", len(conns))
	}
	var finished atomic.Int32
	for i, conn := range conns {
		attackers.Go(func() {
			a.run(conn, i)
			finished.Add(1)
		})
	}
	n.doing = "during the attack"
	large := !slices.Contains(n.overrides, withoutAccounts) // the backstop may delay anyone's large requests
	pace := time.NewTicker(100 * time.Millisecond)
	defer pace.Stop()
	for end := time.Now().Add(duration); time.Now().Before(end) || (a.completes && int(finished.Load()) < len(conns)); <-pace.C {
		if err := n.serveNeighbor(large); err != nil {
			heap := n.retained()
			n.kill()
			log := n.stderr.String()
			n.t.Fatalf("%v; the live heap is %d MiB, and the log ends with:\n%s", err, heap>>20, log[max(0, len(log)-3000):])
		}
	}
	n.t.Logf("%d of %d connections have finished sending; the live heap is %d MiB", finished.Load(), len(conns), n.retained()>>20)
	stop()
	n.doing = "after the attack"
	n.until("both users are served again", func() bool {
		n.allocated() // fails if the node has ended
		return n.serveNeighbor(true) == nil && n.ask(a.user, &wire.ApiVersionsRequest{}, 0, nil)
	})
}

// serveNeighbor logs in, reads metadata, commits and produces. It fails if a step is rejected or takes longer than the patience.
func (n *node) serveNeighbor(large bool) error {
	conn, err := net.DialTimeout("tcp", n.kafka, patience)
	if err != nil {
		return err
	}
	defer conn.Close()
	produce := func(bytes int) bool {
		req, resp := n.produceRequest(bytes), new(wire.ProduceResponse)
		req.TopicData[0].Name = neighbor
		return exchange(conn, req, 9, resp) && resp.Responses[0].PartitionResponses[0].ErrorCode == wire.None
	}
	for _, step := range []struct {
		name string
		ok   func() bool
	}{
		{"login", func() bool { return authenticate(conn, neighbor) }},
		{"Metadata", func() bool {
			req, resp := &wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{{Name: new(neighbor)}}}, new(wire.MetadataResponse)
			return exchange(conn, req, 9, resp) && resp.Topics[0].ErrorCode == wire.None
		}},
		{"OffsetCommit", func() bool {
			req, resp := n.plain(wire.APIKeyOffsetCommit).(*wire.OffsetCommitRequest), new(wire.OffsetCommitResponse)
			req.GroupId, req.GenerationIdOrMemberEpoch = neighbor, -1
			req.Topics[0].Name = neighbor
			header := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: 2} // without the long client ID, the request is small
			return roundTrip(conn, header, req, resp) && resp.Topics[0].Partitions[0].ErrorCode == wire.None
		}},
		{"small Produce", func() bool { return produce(100) }},
		{"large Produce", func() bool { return !large || produce(200_000) }},
	} {
		began := time.Now()
		conn.SetDeadline(began.Add(patience))
		if !step.ok() {
			return fmt.Errorf("the neighbor's %s failed after %v", step.name, time.Since(began).Round(time.Millisecond))
		}
	}
	return nil
}

// produceRequest returns a request with one record of about the given size.
func (n *node) produceRequest(bytes int) *wire.ProduceRequest {
	g := newGenerator(shape{}, maps.Clone(n.known))
	g.known["Headers.Key"] = strings.Repeat("k", bytes)
	return g.request(wire.APIKeyProduce).(*wire.ProduceRequest)
}
