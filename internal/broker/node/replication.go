package node

import (
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// buildReplicas creates the set of replicas, and connects the data directories to it.
func (b *brokerPart) buildReplicas() {
	opts := replica.Options{
		BrokerID:       b.cfg.NodeID(),
		Logs:           replicaLogs{b.dirs},
		Rebuilder:      b.dirs,
		Settings:       b.topicSettings,
		RandomInt32:    rand.Int32,
		MaxSessions:    b.cfg.Int("max.incremental.fetch.session.cache.slots"),
		FetchLimits:    replica.FetchLimits{MaxBytes: b.cfg.Int("fetch.max.bytes")},
		ReplicaMetrics: &b.metrics.Replica,
		Metrics:        &b.metrics.Topics,
		Log:            b.logger(logging.Replica),
		Admit:          b.space.Admit,
		FreeBytes:      b.space.FreeBytes,
		RemoteConfig:   func() replica.RemoteConfig { return replica.RemoteConfigOf(b.effective.Load()) },
	}
	if !b.cfg.IsStandalone() {
		opts.Connect = b.connectLeader
		opts.AlterPartition = b.channel.AlterPartition
		opts.BrokerEpoch = b.brokerEpoch
		opts.Alive, opts.Fenced = b.registrar.Alive, b.registrar.KnowsFenced
		opts.Replication = replicationConfig(b.cfg)
		opts.Replication.SessionTimeout = millis(b.cfg, "broker.session.timeout.ms") // the same timeout as the registrar's
		opts.ThrottledRates = b.throttled.both
	}
	b.remote.Connect(&opts)

	b.replicas = replica.NewSet(opts)
	b.dirs.SetHighWatermarks(b.watermark)
	b.dirs.SetReplicas(b.replicas)
	b.dirs.SetOnMoved(b.replicaMoved)
	b.dirs.SetOnShortened(b.replicas.LogShortened)
}

// leaderConn is a fetcher's connection to a leader broker.
type leaderConn struct {
	*peer.Conn
}

// Fetch implements replica.Leader.
func (l leaderConn) Fetch(req *wire.FetchRequest, resp *wire.FetchResponse) error {
	return l.RoundTrip(req, membership.NewestVersion(req), resp)
}

// OffsetForLeaderEpoch implements replica.Leader.
func (l leaderConn) OffsetForLeaderEpoch(req *wire.OffsetForLeaderEpochRequest, resp *wire.OffsetForLeaderEpochResponse) error {
	return l.RoundTrip(req, membership.NewestVersion(req), resp)
}

// connectLeader is replica.Options.Connect. The address is looked up in the newest image for
// each connection.
func (n *Node) connectLeader(brokerID int32) replica.Leader {
	opts := n.peerOptions("fetcher", millis(n.cfg, "replica.socket.timeout.ms"))
	dial := n.opts.Dial
	opts.MaxResponseBytes = n.cfg.Int("socket.request.max.bytes")
	opts.Repeatable = true

	if n.cfg.IsSet("replica.socket.receive.buffer.bytes") {
		if bytes := n.cfg.Int("replica.socket.receive.buffer.bytes"); bytes > 0 {
			dial = withReceiveBuffer(dial, bytes)
		}
	}
	opts.Dial = n.security.DialBroker(dial)
	return leaderConn{peer.NewConn(opts, func() (string, bool) { return n.brokerAddress(brokerID) })}
}

// brokerAddress returns the address of a broker's inter-broker listener.
func (n *Node) brokerAddress(id int32) (string, bool) {
	b := n.Image().Broker(id)
	if b == nil {
		return "", false
	}
	e, ok := b.Endpoint(n.cfg.InterBrokerListener())
	return hostPort(e.Host, int(e.Port)), ok
}

// brokerEpoch returns this process's broker epoch, -1 before its registration. The metadata
// may contain it before the response to the registration arrives.
func (b *brokerPart) brokerEpoch() int64 {
	epoch := b.registrar.Epoch.Load()
	if image := b.Image(); epoch < 0 && b.registrar.Registered(image) {
		return image.Broker(b.cfg.NodeID()).Epoch
	}
	return epoch
}

// replicationConfig returns the replication settings.
func replicationConfig(cfg *config.Static) replica.ReplicationConfig {
	return replica.ReplicationConfig{
		ThrottleWindow:   quotaWindow(cfg, "replication.quota.window"),
		Fetchers:         cfg.Int("num.replica.fetchers"),
		FetchMaxBytes:    int32(cfg.Int("replica.fetch.max.bytes")),
		FetchMinBytes:    int32(cfg.Int("replica.fetch.min.bytes")),
		ResponseMaxBytes: int32(cfg.Int("replica.fetch.response.max.bytes")),
		WaitMax:          millis(cfg, "replica.fetch.wait.max.ms"),
		BackoffMax:       millis(cfg, "replica.fetch.backoff.ms"),
		LagTimeMax:       millis(cfg, "replica.lag.time.max.ms"),
		RackAware:        cfg.String("replica.selector.class") == rackAwareSelector,
	}
}

// quotaWindow returns the period over which replication traffic is measured, or 0 if it is not
// configured. Kafka's default allows bursts of ten seconds of traffic; ours is shorter to
// avoid them.
func quotaWindow(cfg *config.Static, prefix string) time.Duration {
	samples, sample := prefix+".num", prefix+".size.seconds"
	if !cfg.IsSet(samples) && !cfg.IsSet(sample) {
		return 0
	}
	return time.Duration(cfg.Int(samples)) * time.Duration(cfg.Int(sample)) * time.Second
}

// rackAwareSelector is Kafka's only replica selector with an effect (KIP-392).
const rackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
