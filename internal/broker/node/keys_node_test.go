package node

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// nodeKeys are the keys for a node's identity, listeners and connections.
var nodeKeys = []keyCheck{
	// The node's identity and addresses.
	{"process.roles", rejects("ruler", "String must be one of: broker, controller")},
	{"process.roles", withNode("controller", hasNoBroker, append(singleVoter, "listeners=C://127.0.0.1:0")...)},
	{"node.id", withNode("7", nodeIs(7))},
	{"broker.rack", withNode("r7", func(t *testing.T, n *testNode) { mustEqual(t, *n.Image().Broker(1).Rack, "r7") })},
	{"listeners", withNode("INNER://127.0.0.1:0", listenerIs("INNER"), "listener.security.protocol.map=INNER:PLAINTEXT",
		"inter.broker.listener.name=INNER")},
	{"advertised.listeners", withNode("PLAINTEXT://elsewhere:77", advertises("elsewhere:77"))},
	{"listener.security.protocol.map",
		withNode("INNER:PLAINTEXT", listenerIs("INNER"), "listeners=INNER://127.0.0.1:0", "inter.broker.listener.name=INNER")},
	{"inter.broker.listener.name", rejects("OTHER", "inter.broker.listener.name must be a listener name defined in advertised.listeners")},
	{"inter.broker.listener.name", withNode("B", reachesBrokersAt("b:2"), "listeners=PLAINTEXT://127.0.0.1:0,B://127.0.0.1:0",
		"advertised.listeners=PLAINTEXT://a:1,B://b:2", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,B:PLAINTEXT")},
	{"security.inter.broker.protocol",
		rejects("SSL", "inter.broker.listener.name must be a listener name defined in advertised.listeners")},
	{"security.inter.broker.protocol", withNode("SASL_PLAINTEXT", reachesBrokersAt("b:2"), withLogins(
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "advertised.listeners=PLAINTEXT://a:1,SASL_PLAINTEXT://b:2")...)},
	{"controller.listener.names",
		rejects("OTHER", "controller.listener.names must contain at least one value appearing in the 'listeners' configuration")},
	{"controller.listener.names", withNode("C", func(t *testing.T, n *testNode) {
		mustEqual(t, n.controllerListeners[0].Name, "C")
		mustEqual(t, n.Address("C"), "")
	}, singleVoter...)},
	{"controller.quorum.voters", dialsController("2@controller.example:9093")},
	{"controller.quorum.bootstrap.servers", dialsController("controller.example:9093")},
	{"controller.quorum.auto.join.enable", passesAutoJoin},

	// Java classes, only some of which have a built-in equivalent.
	{"alter.config.policy.class.name", rejects("com.vendor.Policy", "Class com.vendor.Policy could not be found.")},
	{"create.topic.policy.class.name", rejects("com.vendor.Policy", "Class com.vendor.Policy could not be found.")},
	{"client.quota.callback.class", rejects("com.vendor.Quota", "Class com.vendor.Quota could not be found.")},
	{"principal.builder.class", rejects("com.vendor.Builder", "Class com.vendor.Builder could not be found.")},
	{"replica.selector.class", passes(rackAwareSelector, "replicas.opts.Replication.RackAware", "true", singleVoter...)},

	// Connections.
	{"max.connections", passes("7", "server.limits.MaxConnections", "7")},
	{"max.connections", forListener(passes("7", "server.limits.PerListener", "map[PLAINTEXT:{7 0}]"))},
	{"max.connections.per.ip", passes("7", "server.limits.MaxConnectionsPerIP", "7")},
	{"max.connections.per.ip.overrides", withNode("127.0.0.1:1", closesSecondConnection)},
	{"max.connections.per.ip.overrides", withDynamic("127.0.0.1:0", closesNewConnection)},
	{"max.connection.creation.rate", passes("700", "server.limits.MaxCreationRate", "700")},
	{"max.connection.creation.rate", forListener(passes("700", "server.limits.PerListener", "map[PLAINTEXT:{0 700}]"))},
	{"connections.max.idle.ms", withNode("50", closesIdle, "connection.failed.authentication.delay.ms=1")},
	{"socket.request.max.bytes", withNode("100", closesLarge)},
	{"queued.max.request.bytes", passes("200000000", "accounts.limits.Requests", "200000000")},
	{"socket.send.buffer.bytes", passes("7000", "server.cfg.SendBufferBytes", "7000")},
	{"socket.receive.buffer.bytes", passes("7000", "server.cfg.ReceiveBufferBytes", "7000")},
	{"socket.listen.backlog.size", withNode("7", backlogIs(7))},

	// Fetching.
	{"fetch.max.bytes", withNode("2000", fetchesAtMost(2000))},
	{"fetch.max.bytes", passes("2000", "shares.opts.MaxBytes", "2000")},
	{"max.incremental.fetch.session.cache.slots", withNode("0", func(t *testing.T, n *testNode) {
		resp := roundTrip(n, &wire.FetchRequest{ReplicaId: -1, MaxBytes: 1, SessionEpoch: 0}, 12, &wire.FetchResponse{})
		mustEqual(t, resp.SessionId, 0)
	})},
	{"max.incremental.fetch.session.cache.slots", passes("7", "replicas.opts.MaxSessions", "7")},

	// Keys that Kafka does not have.
	{"metrics.listener", withNode("none", fieldIs("metricsHTTP", "<nil>"))},
	{"metrics.listener", withNode("http://127.0.0.1:0", func(t *testing.T, n *testNode) {
		code, _ := n.get("/healthz")
		mustEqual(t, code, 200)
	})},
}

func nodeIs(id int32) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		mustEqual(t, roundTrip(n, &wire.MetadataRequest{}, 9, &wire.MetadataResponse{}).Brokers[0].NodeId, id)
	}
}

func listenerIs(name string) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		mustEqual(t, n.Image().Broker(1).Endpoints[0].Name, name)
		nodeIs(1)(t, n)
	}
}

func advertises(address string) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		b := roundTrip(n, &wire.MetadataRequest{}, 9, &wire.MetadataResponse{}).Brokers[0]
		mustEqual(t, fmt.Sprintf("%s:%d", b.Host, b.Port), address)
	}
}

func hasNoBroker(t *testing.T, n *testNode) {
	mustEqual(t, n.controller != nil, true)
	mustEqual(t, n.broker == nil, true)
}

// reachesBrokersAt checks the address at which other brokers would connect to this one.
func reachesBrokersAt(want string) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		got, _ := n.brokerAddress(1)
		mustEqual(t, got, want)
	}
}

// forListener runs a check with the key prefixed for the listener PLAINTEXT.
func forListener(c check) check {
	return func(t *testing.T, key string) { c(t, "listener.name.plaintext."+key) }
}

func closesSecondConnection(t *testing.T, n *testNode) {
	n.raw().roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	closesNewConnection(t, n)
}

func closesNewConnection(_ *testing.T, n *testNode) {
	// Send ApiVersions, because a silent connection is closed in any case. The write fails if the connection is already
	// closed.
	c := n.raw()
	_, _ = c.c.Write([]byte("\x00\x00\x00\x0a\x00\x12\x00\x00\x00\x00\x00\x01\xff\xff"))
	c.mustBeClosed("a connection above the limit")
}

// fetchesAtMost checks the size of the response to a fetch that requests more than bytes.
func fetchesAtMost(bytes int) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		n.create("t")
		for range 8 {
			mustEqual(t, n.produceRaw("t", recordsAt(batch.None, bytes/4, time.Now().UnixMilli())).ErrorCode, wire.None)
		}
		if got := len(n.fetchRaw("t", 0).Records); got <= bytes/2 || got > bytes {
			t.Errorf("fetched %d bytes, want more than %d and at most %d", got, bytes/2, bytes)
		}
	}
}

// closesIdle checks that the server closes an idle connection long before the test's timeout.
func closesIdle(t *testing.T, n *testNode) {
	c := n.raw()
	c.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	if _, err := c.c.Read(make([]byte, 1)); err == nil || isTimeout(err) {
		t.Errorf("reading an idle connection: %v", err)
	}
}

func closesLarge(_ *testing.T, n *testNode) {
	name := strings.Repeat("t", 100)
	c := n.raw()
	c.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	c.send(&wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{{Name: &name}}}, 9)
	c.mustBeClosed("a request that is too large")
}

func isTimeout(err error) bool {
	e, ok := err.(net.Error)
	return ok && e.Timeout()
}

// backlogIs reads the backlog of a listening socket from the operating system.
func backlogIs(want uint32) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		raw := must(n.listeners[0].socket.(*net.TCPListener).SyscallConn())(t)
		if err := raw.Control(func(fd uintptr) {
			mustEqual(t, must(unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO))(t).Sacked, want)
		}); err != nil {
			t.Fatal(err)
		}
	}
}
