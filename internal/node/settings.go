package node

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/metadata"
)

// reconfigure updates the current configuration. It is a publisher's step before those of the
// rooms that use it.
func (n *Node) reconfigure(image *metadata.Image, _ *metadata.Delta) {
	stored := n.brokerConfigsIn(image)
	e := &stored.inForce
	if e == n.effective.Load() {
		return
	}
	n.applyDurability(image, e)
	if cleaner := cleanerConfig(n.cfg, e); cleaner != cleanerConfig(n.cfg, n.effective.Load()) {
		n.dirs.SetCleaner(cleaner)
	}
	n.keptBuffer.Store(keptBuffer(e, groupBufferKey))
	n.keptShareBuffer.Store(keptBuffer(e, shareBufferKey))
	before := n.effective.Swap(e)
	for _, level := range []struct{ now, was map[string]string }{{e.Cluster, before.Cluster}, {e.PerBroker, before.PerBroker}} {
		n.logIneffective("Dynamic configs set", func(yield func(string) bool) {
			for name, value := range level.now {
				if was, set := level.was[name]; (!set || was != value) && !yield(name) {
					return
				}
			}
		})
	}
	n.logIgnored(stored.ignored)
	n.cordon(e)
	if ms, ok := e.Lookup("producer.id.expiration.ms"); ok {
		if ms, err := strconv.ParseInt(ms, 10, 64); err == nil {
			n.dirs.SetProducerIDExpiration(ms)
		}
	}
	n.server.SetLimits(connectionLimits(e))
	n.security.Reload()
	n.throttled.leader.Store(throttledRate(e, "leader.replication.throttled.rate"))
	n.throttled.follower.Store(throttledRate(e, "follower.replication.throttled.rate"))
	if fetchers, ok := e.Lookup("num.replica.fetchers"); ok {
		if count, err := strconv.Atoi(fetchers); err == nil {
			n.replicas.SetFetchers(count)
		}
	}
	n.dirs.SetMoveRate(throttledRate(e, "replica.alter.log.dirs.io.max.bytes.per.second"))
}

// cordon keeps new partitions out of directories, and notifies the controller soon (KIP-1066).
func (n *Node) cordon(e *config.Effective) {
	list, _ := e.Lookup("cordoned.log.dirs")
	if n.dirs.SetCordoned(config.SplitList(list)) {
		n.heartbeatNow()
	}
}

// throttledRates are the current limits of replication (KIP-73), in bytes per second.
type throttledRates struct {
	leader, follower atomic.Int64
}

func (r *throttledRates) both() (leader, follower int64) { return r.leader.Load(), r.follower.Load() }

// throttledRate returns a limit that only dynamic configs set.
func throttledRate(cfg *config.Effective, key string) int64 {
	if value, ok := cfg.Lookup(key); ok {
		if rate, err := strconv.ParseInt(value, 10, 64); err == nil {
			return rate
		}
	}
	return math.MaxInt64
}

// brokerConfigs caches the effective configuration for the stored dynamic configs, because it
// is needed for every topic of every image.
type brokerConfigs struct {
	cluster, broker map[string]string // as stored
	inForce         config.Effective
	ignored         []config.Ignored
}

func (n *Node) effectiveIn(image *metadata.Image) *config.Effective {
	return &n.brokerConfigsIn(image).inForce
}

func (n *Node) brokerConfigsIn(image *metadata.Image) *brokerConfigs {
	cluster, broker := image.Config(metadata.BrokerResource, ""), image.Config(metadata.BrokerResource, strconv.Itoa(int(n.cfg.NodeID())))
	if last := n.brokerConfigs.Load(); last != nil && maps.Equal(last.cluster, cluster) && maps.Equal(last.broker, broker) {
		return last
	}
	c := &brokerConfigs{cluster: cluster, broker: broker}
	c.inForce, c.ignored = config.InForce(n.cfg, cluster, broker)
	n.brokerConfigs.Store(c)
	return c
}

// logIgnored logs which stored configs are ignored, and how to delete them.
func (n *Node) logIgnored(ignored []config.Ignored) {
	for _, i := range ignored {
		entity := "--entity-default"
		if i.PerBroker {
			entity = fmt.Sprintf("--entity-name %d", n.cfg.NodeID())
		}
		stays := "It counts as not set."
		if inForce, set := n.effective.Load().Lookup(i.Name); set && i.Value == "" {
			stays = "The previous value applies." // it may be secret
		} else if set {
			stays = "It stays at " + inForce + "."
		}
		n.log.Error(fmt.Sprintf("The dynamic config %s=%s is stored and not followed: %s %s To remove it: "+
			"kafka-configs --alter --entity-type brokers %s --delete-config %s",
			i.Name, i.Value, sentence(i.Why), stays, entity, i.Name))
	}
}

// keysPerLine keeps log lines readable.
const keysPerLine = 20

// logIneffective logs which of the given configs have no effect, with one line per reason.
func (n *Node) logIneffective(who string, keys iter.Seq[string]) {
	n.logByReason(who, config.WithoutEffect(slices.Collect(keys)))
}

// logIneffectiveConfigs is a publisher's step. It logs the topic configs for tiered storage and the group configs for
// streams groups that a change sets. Each key is named once, however many topics or groups have it.
func (n *Node) logIneffectiveConfigs(image *metadata.Image, d *metadata.Delta) {
	idle := map[string][]string{}
	for _, r := range d.Configs {
		before := d.From.Config(r.Type, r.Name)
		for name, value := range image.Config(r.Type, r.Name) {
			var brokerKey string // the name under which config.NoEffect knows the feature
			switch was, set := before[name]; {
			case set && was == value:
				continue
			case r.Type == metadata.TopicResource && strings.HasPrefix(name, "remote."):
				brokerKey = name
			case r.Type == metadata.TopicResource && strings.HasPrefix(name, "local.retention."):
				brokerKey = "log." + name
			case r.Type == metadata.GroupResource && strings.HasPrefix(name, "streams."):
				brokerKey = "group." + name
			default:
				continue
			}
			if why, ok := config.NoEffect(brokerKey); ok && !slices.Contains(idle[why], name) {
				idle[why] = append(idle[why], name)
				slices.Sort(idle[why])
			}
		}
	}
	n.logByReason("Topic or group configs set", idle)
}

// logByReason logs the names of configs without effect, which idle groups by the reason.
func (n *Node) logByReason(who string, idle map[string][]string) {
	for _, why := range slices.Sorted(maps.Keys(idle)) {
		for names := range slices.Chunk(idle[why], keysPerLine) {
			n.log.Info(fmt.Sprintf("%s keys without effect, because %s: %s", who, why, strings.Join(names, ", ")))
		}
	}
}

// sentence ends a text with a full stop.
func sentence(err error) string { return strings.TrimSuffix(err.Error(), ".") + "." }

// topicSettings returns the effective settings of a topic on this broker.
func (n *Node) topicSettings(image *metadata.Image, topic string) config.TopicSettings {
	return config.ResolveTopic(image.Config(metadata.TopicResource, topic), n.effectiveIn(image).Lookup)
}

// offsetsMaxMessageBytes returns the maximum batch size of __consumer_offsets.
func (n *Node) offsetsMaxMessageBytes() int {
	return int(n.topicSettings(n.publisher.Image(), metadata.OffsetsTopic).MaxMessageBytes)
}

// watermark returns a partition's current high watermark.
func (n *Node) watermark(tp commitlog.TopicPartition) (int64, bool) {
	p, err := n.replicas.Find(n.publisher.Image(), tp.Topic, tp.Partition)
	if err != nil {
		return 0, false
	}
	return p.HighWatermark(), true
}
