package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// clusterKeys are the keys for replication, membership and the metadata quorum.
var clusterKeys = []keyCheck{
	// Replication keys.
	{"mirror.discovery.interval.ms", passes("70", "mirrors.o.Config.DiscoveryInterval", "70ms")},
	{"mirror.fetch.memory.bytes", passes("7000000", "mirrors.o.Config.MemoryBytes", "7000000")},
	{"mirror.offsets.interval.ms", passes("70", "mirrors.o.Config.OffsetsInterval", "70ms")},
	{"mirror.promote.quiet.ms", passes("70", "mirrors.o.Config.Quiet", "70ms")},
	{"num.replica.fetchers", passes("2", "replicas.opts.Replication.Fetchers", "2", singleVoter...)},
	{"replica.fetch.backoff.ms", passes("7", "replicas.opts.Replication.BackoffMax", "7ms", singleVoter...)},
	{"replica.fetch.max.bytes", passes("7", "replicas.opts.Replication.FetchMaxBytes", "7", singleVoter...)},
	{"replica.fetch.min.bytes", passes("7", "replicas.opts.Replication.FetchMinBytes", "7", singleVoter...)},
	{"replica.fetch.response.max.bytes", passes("7", "replicas.opts.Replication.ResponseMaxBytes", "7", singleVoter...)},
	{"replica.fetch.wait.max.ms", passes("7", "replicas.opts.Replication.WaitMax", "7ms", singleVoter...)},
	{"replica.lag.time.max.ms", passes("7000", "replicas.opts.Replication.LagTimeMax", "7s", singleVoter...)},
	{"replica.socket.timeout.ms", rejects("7", "replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms")},
	{"replica.socket.timeout.ms", withNode("7000", func(t *testing.T, n *testNode) {
		mustEqual(t, field(t, n.connectLeader(2), "Conn.opts.RequestTimeout"), "7s")
	})},
	{"replica.socket.receive.buffer.bytes", withNode("7000", fetcherReceiveBufferIs(7000))},
	{"quota.window.num", passes("7", "quotas.opts.Samples", "7")},
	{"quota.window.size.seconds", passes("2", "quotas.opts.Sample", "2s")},
	{"controller.quota.window.num", passes("7", "quotas.opts.MutationSamples", "7")},
	{"controller.quota.window.size.seconds", passes("2", "quotas.opts.MutationSample", "2s")},
	{"replication.quota.window.num", passes("7", "replicas.opts.Replication.ThrottleWindow", "7s", singleVoter...)},
	{"replication.quota.window.size.seconds", passes("2", "replicas.opts.Replication.ThrottleWindow", "22s", singleVoter...)},
	{"leader.replication.throttled.rate", passes("7", "throttled.leader.v", "7")},
	{"follower.replication.throttled.rate", passes("7", "throttled.follower.v", "7")},

	// Cluster membership and quorum keys.
	{"broker.heartbeat.interval.ms", passes("700", "registrar.Interval", "700ms", singleVoter...)},
	{"broker.session.timeout.ms", passes("7000", "registrar.Session", "7s", singleVoter...)},
	{"broker.session.timeout.ms", passes("7000", "replicas.opts.Replication.SessionTimeout", "7s", singleVoter...)},
	{"broker.session.timeout.ms", passes("7000", "hanging.Session", "7s", singleVoter...)},
	{"initial.broker.registration.timeout.ms", limitsStartup},
	{"server.max.startup.time.ms", limitsStartup},
	{"socket.connection.setup.timeout.ms", passes("7000", "channel.Requests.opts.ConnectTimeout", "7s", singleVoter...)},
	{"socket.connection.setup.timeout.max.ms", passes("7000", "channel.Requests.opts.ConnectTimeout", "7s", singleVoter...)},
	{"controller.quorum.fetch.timeout.ms", passes("7000", "quorum.opts.ElectionTicks", fmt.Sprint(7000/quorum.DefaultTickMs))},
	{"controller.quorum.election.timeout.ms", passes("7000", "quorum.opts.ElectionTicks", fmt.Sprint(7000/quorum.DefaultTickMs))},
	{"controller.quorum.first.start.voters", passes("majority", "quorum.opts.AwaitAllVoters", "false")},
	{"controller.quorum.fetch.max.bytes", passes("70000", "quorum.opts.MaxMessageBytes", "70000")},
	{"controller.quorum.fetch.snapshot.max.bytes", passes("70000", "quorum.opts.MaxSnapshotPart", "70000")},
	{"controller.quorum.append.linger.ms", passes("7", "quorum.opts.Linger", "7ms")},
	{"controller.quorum.election.backoff.max.ms", passes("7", "quorum.opts.ElectionBackoff", "7ms")},
	{"controller.quorum.retry.backoff.ms", passes("7", "quorum.opts.RetryBackoff", "7ms")},
	{"controller.quorum.retry.backoff.ms", passes("7", "network.opts.RetryBackoff", "7ms", singleVoter...)},
	{"internal.metadata.max.batch.size.in.bytes", passes("70000", "quorum.opts.MaxBatchBytes", "70000")},
	{"internal.metadata.delete.delay.millis", passes("7", "quorum.opts.DeleteDelayMs", "7")},
	{"metadata.max.retention.bytes", passes("7", "quorum.opts.Retention.Bytes", "7")},
	{"metadata.max.retention.ms", passes("7", "quorum.opts.Retention.Ms", "7")},
	{"controller.quorum.request.timeout.ms", passes("7000", "network.opts.Peer.RequestTimeout", "7s", singleVoter...)},
	{"controller.socket.timeout.ms", passes("7000", "channel.Requests.opts.RequestTimeout", "7s", singleVoter...)},
	{"metadata.log.segment.bytes", passes("9000000", "quorum.opts.Log.SegmentBytes", "9000000")},
	{"internal.metadata.log.segment.bytes", passes("7000", "quorum.opts.Log.SegmentBytes", "7000")},
	{"metadata.log.segment.ms", passes("7000", "quorum.opts.Log.SegmentMs", "7000")},
	{"metadata.log.max.record.bytes.between.snapshots", passes("7000", "snapshots.maxBytes", "7000")},
	{"metadata.log.max.snapshot.interval.ms", passes("7", "snapshots.intervalMs", "7")},
	{"controlled.shutdown.enable", controlsShutdown},
}

// singleVoter are the settings of a node that is the only voter of a cluster. Unlike a standalone
// node, it has the components that talk to other nodes.
var singleVoter = []string{
	"controller.quorum.voters=1@127.0.0.1:1", "controller.listener.names=C", "listeners=PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0",
	"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT",
}

const someClusterID = "MkU3OEVBNTcwNTJENDM2Qg"

// startIsolated starts a broker that cannot connect to any controller, and reports each attempt to
// dialed. It returns the error of Start.
func startIsolated(ctx context.Context, t *testing.T, clusterID string, dialed func(address string), more ...string) (*Node, error) {
	t.Helper()
	all := append(settings(t.TempDir(), "process.roles=broker", "controller.listener.names=C",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT"), more...)
	n, err := Start(ctx, must(config.Load(config.Standalone(), all))(t), Options{
		Log: slog.New(slog.DiscardHandler), ClusterID: clusterID, Space: diskspace.Fake,
		Dial: func(address string, _ time.Duration) (net.Conn, error) {
			dialed(address)
			return nil, syscall.ECONNREFUSED
		},
	})
	if err == nil {
		t.Cleanup(func() { mustEqual(t, n.Close(), nil) })
	}
	return n, err
}

// dialsController checks which address a broker dials to discover its cluster ID and, once it has one, to fetch
// metadata.
func dialsController(value string) check {
	return func(t *testing.T, key string) {
		for _, clusterID := range []string{"", someClusterID} {
			ctx, cancel := context.WithCancelCause(limit(t))
			_, err := startIsolated(ctx, t, clusterID, func(address string) { cancel(errors.New("dialed " + address)) }, key+"="+value)
			cancel(err)
			mustEqual(t, context.Cause(ctx).Error(), "dialed controller.example:9093")
		}
	}
}

func limitsStartup(t *testing.T, key string) {
	_, err := startIsolated(limit(t), t, someClusterID, func(string) {}, "controller.quorum.voters=2@127.0.0.1:2", key+"=70")
	if want := "failed to join the cluster within 70ms"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Start() = %v, want %q", err, want)
	}
}

func passesAutoJoin(t *testing.T, key string) {
	for _, want := range []bool{false, true} {
		n := must(startIsolated(limit(t), t, someClusterID, func(string) {}, "process.roles=controller", "listeners=C://127.0.0.1:0",
			"controller.quorum.bootstrap.servers=127.0.0.1:2", fmt.Sprint(key, "=", want)))(t)
		mustEqual(t, n.endpoint.voter.AutoJoin, want)
	}
}

// controlsShutdown checks whether a stopping broker requests a controlled shutdown.
func controlsShutdown(t *testing.T, key string) {
	for _, want := range []bool{false, true} {
		n := start(t, t.TempDir(), slices.Concat(singleVoter, []string{fmt.Sprint(key, "=", want)})...)
		n.stop()
		log := n.text.String() // on a slow machine the controller may not respond in time
		got := strings.Contains(log, "Controlled shutdown approved") || strings.Contains(log, "Controlled shutdown did not complete")
		mustEqual(t, got, want)
	}
}

// fetcherReceiveBufferIs checks the socket of a fetcher's connection.
func fetcherReceiveBufferIs(bytes int) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		var socket *net.TCPConn
		n.opts.Dial = func(address string, _ time.Duration) (net.Conn, error) {
			c, err := net.Dial("tcp", address)
			socket, _ = c.(*net.TCPConn)
			return c, err
		}
		leader := n.connectLeader(1)
		defer leader.Close()
		if err := leader.OffsetForLeaderEpoch(&wire.OffsetForLeaderEpochRequest{}, &wire.OffsetForLeaderEpochResponse{}); err != nil {
			t.Fatal(err)
		}
		if err := must(socket.SyscallConn())(t).Control(func(fd uintptr) {
			// Linux doubles the requested size.
			mustEqual(t, must(unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF))(t), 2*bytes)
		}); err != nil {
			t.Fatal(err)
		}
	}
}
