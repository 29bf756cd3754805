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

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// reconfigure updates the effective configuration. It is the first publisher step, so that later steps see the new
// values.
func (n *Node) reconfigure(image *metadata.Image, _ *metadata.Delta) {
	defer n.applyJournal(image) // also depends on the feature level
	stored := n.brokerConfigsIn(image)
	effective := &stored.effective
	if effective == n.effective.Load() {
		return // brokerConfigsIn returns the same value as long as the stored configs are unchanged
	}

	n.applyDurability(image, effective)
	if cleaner := cleanerConfig(n.cfg, effective); cleaner != cleanerConfig(n.cfg, n.effective.Load()) {
		n.dirs.SetCleaner(cleaner)
	}

	before := n.effective.Swap(effective)
	// Only the keys that are new or have changed are logged.
	for _, level := range []struct{ now, was map[string]string }{
		{effective.Cluster, before.Cluster},
		{effective.PerBroker, before.PerBroker},
	} {
		n.logIneffective("Dynamic configuration", func(yield func(string) bool) {
			for name, value := range level.now {
				if was, set := level.was[name]; (!set || was != value) && !yield(name) {
					return
				}
			}
		})
	}

	n.logIgnored(stored.ignored)
	n.logOverridden(image, effective, before)

	n.cordon(effective)
	if text, ok := effective.Lookup("producer.id.expiration.ms"); ok {
		if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
			n.dirs.SetProducerIDExpiration(ms)
		}
	}
	n.security.Reload()
	if n.broker != nil {
		n.broker.applyConfig(effective)
	}
	n.dirs.SetMoveRate(throttledRate(effective, "replica.alter.log.dirs.io.max.bytes.per.second"))
}

// applyConfig passes a changed configuration to the components of the broker.
func (b *brokerPart) applyConfig(effective *config.Effective) {
	b.cachedBufferBytes.Store(cachedBufferBytes(effective, groupBufferKey))
	b.cachedShareBufferBytes.Store(cachedBufferBytes(effective, shareBufferKey))
	b.server.SetLimits(connectionLimits(effective))
	b.throttled.leader.Store(throttledRate(effective, "leader.replication.throttled.rate"))
	b.throttled.follower.Store(throttledRate(effective, "follower.replication.throttled.rate"))
	if fetchers, ok := effective.Lookup("num.replica.fetchers"); ok {
		if count, err := strconv.Atoi(fetchers); err == nil {
			b.replicas.SetFetchers(count)
		}
	}
}

// cordon applies cordoned.log.dirs and reports any change to the controller (KIP-1066).
func (n *Node) cordon(e *config.Effective) {
	list, _ := e.Lookup("cordoned.log.dirs")
	if n.dirs.SetCordoned(config.SplitList(list)) {
		n.heartbeatNow()
	}
}

// throttledRates are the current replication throttles (KIP-73), in bytes per second.
type throttledRates struct {
	leader, follower atomic.Int64
}

func (r *throttledRates) both() (leader, follower int64) { return r.leader.Load(), r.follower.Load() }

// throttledRate returns the value of a dynamic-only throttle, or math.MaxInt64 if it is not set.
func throttledRate(cfg *config.Effective, key string) int64 {
	if value, ok := cfg.Lookup(key); ok {
		if rate, err := strconv.ParseInt(value, 10, 64); err == nil {
			return rate
		}
	}
	return math.MaxInt64
}

// validatedInt parses the value of a config that package config has already validated.
func validatedInt(name, text string) int64 {
	value, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic("BUG: " + name + " is not a number: " + text)
	}
	return value
}

// brokerConfigs caches the effective configuration for the stored dynamic configs, because it
// is needed for every topic of every image.
type brokerConfigs struct {
	cluster, broker map[string]string // as stored
	effective       config.Effective
	ignored         []config.Ignored
}

// effectiveIn returns this node's effective configuration in an image. It may be newer than n.effective, which reconfigure updates.
func (n *Node) effectiveIn(image *metadata.Image) *config.Effective {
	return &n.brokerConfigsIn(image).effective
}

// brokerConfigsIn returns this node's dynamic configs in an image, from the cache if they are the same as in the previous call.
func (n *Node) brokerConfigsIn(image *metadata.Image) *brokerConfigs {
	cluster := image.Config(metadata.BrokerResource, "")
	broker := image.Config(metadata.BrokerResource, strconv.Itoa(int(n.cfg.NodeID())))
	if last := n.brokerConfigs.Load(); last != nil && maps.Equal(last.cluster, cluster) && maps.Equal(last.broker, broker) {
		return last
	}

	c := &brokerConfigs{cluster: cluster, broker: broker}
	c.effective, c.ignored = config.ResolveEffective(n.cfg, withDurability(cluster), broker)
	n.brokerConfigs.Store(c)
	return c
}

// ignoredConfigs returns the sorted keys of the dynamic configs that are stored for this node, but not applied.
func (n *Node) ignoredConfigs(image *metadata.Image) (keys []string) {
	stored := n.brokerConfigsIn(image)
	for _, entry := range stored.ignored {
		keys = append(keys, entry.Name)
	}
	for key := range stored.effective.PerBroker {
		if n.security.IsUnusedStoreKey(key) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// logOverridden warns about the keys of this node's file that a new cluster-wide value overrides.
func (n *Node) logOverridden(image *metadata.Image, effective, before *config.Effective) {
	for _, name := range effective.Overridden() {
		value := effective.Cluster[name]
		if value == before.Cluster[name] || image.FollowsFiles(name) {
			continue
		}

		advice := fmt.Sprintf("To change it for all nodes, run: %s --add-config %s=%s", alterDefaults, name, n.cfg.String(name))
		if slices.Contains(config.StoredKeys, name) {
			advice = fmt.Sprintf("To replace that with the value of the nodes' files, run: %s --delete-config %s", alterDefaults, name)
		}
		n.log.Warn(fmt.Sprintf("Ignoring %s=%s in this node's configuration because the cluster uses %s. %s",
			name, n.cfg.String(name), value, advice))
	}
}

// alterDefaults begins the command that changes a cluster-wide value.
const alterDefaults = "kafka-configs --alter --entity-type brokers --entity-default"

// logIgnored logs which stored configs are ignored, and how to delete them.
func (n *Node) logIgnored(ignored []config.Ignored) {
	for _, entry := range ignored {
		entity := "--entity-default"
		if entry.PerBroker {
			entity = fmt.Sprintf("--entity-name %d", n.cfg.NodeID())
		}
		fallback := "It is treated as unset."

		if effective, set := n.effective.Load().Lookup(entry.Name); set && entry.Value == "" {
			fallback = "The previous value applies." // the value may be sensitive
		} else if set {
			fallback = "The effective value is " + effective + "."
		}

		n.log.Error(fmt.Sprintf("Ignoring stored dynamic config %s=%s: %s %s To remove it, run: "+
			"kafka-configs --alter --entity-type brokers %s --delete-config %s",
			entry.Name, entry.Value, errorSentence(entry.Reason), fallback, entity, entry.Name))
	}
}

// keysPerLine keeps log lines readable.
const keysPerLine = 20

// logIneffective logs which of the given configs have no effect, with one line per reason.
func (n *Node) logIneffective(source string, keys iter.Seq[string]) {
	n.logByReason(source, config.WithoutEffect(slices.Collect(keys)))
}

// logIneffectiveConfigs is a publisher step. It logs newly set group configs without an effect. Each key is logged once
// per change, regardless of how many groups set it.
func (n *Node) logIneffectiveConfigs(image *metadata.Image, delta *metadata.Delta) {
	namesByReason := map[string][]string{}
	for _, resource := range delta.Configs {
		before := delta.From.Config(resource.Type, resource.Name)
		for name, value := range image.Config(resource.Type, resource.Name) {
			if was, set := before[name]; (set && was == value) || resource.Type != metadata.GroupResource {
				continue
			}
			if reason, ok := config.NoEffect("group." + name); ok && !slices.Contains(namesByReason[reason], name) {
				namesByReason[reason] = append(namesByReason[reason], name)
				slices.Sort(namesByReason[reason])
			}
		}
	}
	n.logByReason("Group configuration", namesByReason)
}

// logByReason logs the names of configs that have no effect.
func (n *Node) logByReason(source string, namesByReason map[string][]string) {
	for _, reason := range slices.Sorted(maps.Keys(namesByReason)) {
		for names := range slices.Chunk(namesByReason[reason], keysPerLine) {
			n.log.Info(fmt.Sprintf("%s contains keys that have no effect because %s: %s", source, reason, strings.Join(names, ", ")))
		}
	}
}

// errorSentence returns the text of err with a trailing period.
func errorSentence(err error) string { return strings.TrimSuffix(err.Error(), ".") + "." }

// topicSettings returns the effective settings of a topic on this broker.
func (n *Node) topicSettings(image *metadata.Image, topic string) config.TopicSettings {
	return config.ResolveTopic(image.Config(metadata.TopicResource, topic), n.effectiveIn(image).Lookup)
}

// minISR returns a topic's min.insync.replicas. Unlike topicSettings, it is cheap enough to call for every topic.
func (n *Node) minISR(image *metadata.Image, topic string) int {
	replicas, _ := config.ElectionSettings(image.Config(metadata.TopicResource, topic), n.effectiveIn(image).Lookup)
	return replicas
}

// offsetsMaxMessageBytes returns the maximum batch size of __consumer_offsets.
func (b *brokerPart) offsetsMaxMessageBytes() int {
	return int(b.topicSettings(b.Image(), metadata.OffsetsTopic).MaxMessageBytes)
}

// watermark returns a partition's current high watermark.
func (b *brokerPart) watermark(tp commitlog.TopicPartition) (int64, bool) {
	p, err := b.replicas.Find(b.Image(), tp.Topic, tp.Partition)
	if err != nil || p.Log() == nil { // the replica has failed to open its log
		return 0, false
	}
	return p.HighWatermark(), true
}
