package messages

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// consumerConfig is a set of Java consumer properties, converted to client options and to the
// settings that the tools handle themselves.
type consumerConfig struct {
	opts           []kgo.Opt
	reset          kgo.Offset
	isolation      int8 // as in the protocol: 0 is read_uncommitted, 1 is read_committed
	autoCommit     bool
	commitInterval time.Duration
	autoCreate     bool
	// pollRecords is the maximum number of records per poll.
	pollRecords int
}

// newConsumerConfig converts Java's consumer properties.
func newConsumerConfig(env *process.Env, props connection.Props) (*consumerConfig, error) {
	conf := &consumerConfig{}
	isolation, err := props.OneOf("isolation.level", "read_uncommitted", "read_committed", "read_uncommitted")
	if err != nil {
		return nil, err
	}
	level := kgo.ReadUncommitted()
	if isolation == "read_committed" {
		level, conf.isolation = kgo.ReadCommitted(), 1
	}

	if conf.reset, err = resetOffset(env, props["auto.offset.reset"]); err != nil {
		return nil, err
	}

	numbers := connection.Numbers{Props: props}
	conf.autoCommit = numbers.Boolean("enable.auto.commit", true)
	conf.commitInterval = numbers.Millis("auto.commit.interval.ms", 5000)
	conf.autoCreate = numbers.Boolean("allow.auto.create.topics", true)
	minBytes := numbers.Int("fetch.min.bytes", 1, 0)
	maxBytes := numbers.Int("fetch.max.bytes", 50<<20, 0)
	partitionBytes := numbers.Int("max.partition.fetch.bytes", 1<<20, 0)
	conf.pollRecords = int(numbers.Int("max.poll.records", 500, 1))
	checkCRCs := numbers.Boolean("check.crcs", true)
	maxWait := numbers.Millis("fetch.max.wait.ms", 500)
	metadataAge := numbers.Millis("metadata.max.age.ms", 300_000)
	if numbers.Err != nil {
		return nil, numbers.Err
	}

	conf.opts = []kgo.Opt{
		kgo.FetchIsolationLevel(level),
		kgo.ConsumeResetOffset(conf.reset),
		kgo.FetchMinBytes(int32(minBytes)),
		kgo.FetchMaxBytes(int32(min(maxBytes, math.MaxInt32))),
		kgo.FetchMaxPartitionBytes(int32(min(partitionBytes, maxBytes, math.MaxInt32))),
		kgo.FetchMaxWait(maxWait),
		kgo.MetadataMaxAge(max(metadataAge, time.Second)),
	}
	if rack := props["client.rack"]; rack != "" {
		conf.opts = append(conf.opts, kgo.Rack(rack))
	}
	if conf.autoCreate {
		conf.opts = append(conf.opts, kgo.AllowAutoTopicCreation())
	}
	if !checkCRCs {
		conf.opts = append(conf.opts, kgo.DisableFetchCRCValidation())
	}
	return conf, nil
}

// resetOffset returns the start position for partitions that have no valid committed offset.
func resetOffset(env *process.Env, policy string) (kgo.Offset, error) {
	switch policy {
	case "earliest":
		return kgo.NewOffset().AtStart(), nil
	case "latest":
		return kgo.NewOffset().AtEnd(), nil
	case "none":
		return kgo.NoResetOffset(), nil
	}

	if text, ok := strings.CutPrefix(policy, "by_duration:"); ok {
		if d, err := java.ParseDuration(text); err == nil && d >= 0 {
			return kgo.NewOffset().AfterMilli(env.Now().Add(-d).UnixMilli()), nil
		}
	}

	return kgo.Offset{}, connection.ConfigError("Invalid value " + policy + " for configuration auto.offset.reset: Invalid value `" + policy +
		"` for configuration auto.offset.reset. The value must be either 'earliest', 'latest', 'none' or of the " +
		"format 'by_duration:<PnDTnHnMn.nS.>'.")
}

// groupOptions returns the client options for members of a group. The caller must commit offsets itself, and call AllowRebalance
// after each poll.
func groupOptions(props connection.Props) ([]kgo.Opt, error) {
	protocol, err := props.OneOf("group.protocol", "classic", "classic", "consumer", "CLASSIC", "CONSUMER")
	if err != nil {
		return nil, err
	}

	numbers := connection.Numbers{Props: props}
	opts := []kgo.Opt{
		kgo.ConsumerGroup(props["group.id"]),
		kgo.RebalanceTimeout(numbers.Millis("max.poll.interval.ms", 300_000)),
		kgo.DisableAutoCommit(),
		kgo.BlockRebalanceOnPoll(),
	}

	if strings.EqualFold(protocol, "consumer") {
		opts = append(opts, kgo.ServerSideBalancer(), kgo.Balancers(serverAssignor(props["group.remote.assignor"])))
	} else {
		assignors, err := balancers(props["partition.assignment.strategy"])
		if err != nil {
			return nil, err
		}
		opts = append(opts, kgo.Balancers(assignors...),
			kgo.SessionTimeout(numbers.Millis("session.timeout.ms", 45_000)),
			kgo.HeartbeatInterval(numbers.Millis("heartbeat.interval.ms", 3000)))
	}

	if id := props["group.instance.id"]; id != "" {
		opts = append(opts, kgo.InstanceID(id))
	}
	if props["auto.offset.reset"] == "none" {
		opts = append(opts, kgo.AdjustFetchOffsetsFn(requireCommitted))
	}
	return opts, numbers.Err
}

// requireCommitted rejects an assignment if a partition has no committed offset, for auto.offset.reset=none. The library's
// NoResetOffset only concerns offsets that are out of range, and would start such a partition at its end. The error reaches the
// tool with a poll.
func requireCommitted(_ context.Context, offsets map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
	var missing []string
	for topic, partitions := range offsets {
		for id, at := range partitions {
			if at == kgo.NoResetOffset() {
				missing = append(missing, clusterinfo.TopicPartition{Topic: topic, Partition: id}.String())
			}
		}
	}
	if len(missing) == 0 {
		return offsets, nil
	}

	slices.Sort(missing)
	return nil, &java.Exception{
		Class: "org.apache.kafka.clients.consumer.NoOffsetForPartitionException",
		Text:  "Undefined offset with no reset policy for partitions: [" + strings.Join(missing, ", ") + "]",
	}
}

// serverAssignor maps the name of a server-side assignor to the library's. Without a name the
// broker uses its default, uniform.
func serverAssignor(name string) kgo.GroupBalancer {
	if name == "range" {
		return kgo.RangeBalancer()
	}
	return kgo.StickyBalancer()
}

// balancers converts a list of Java assignor classes. The default is the same as Java's.
func balancers(classes string) ([]kgo.GroupBalancer, error) {
	if classes == "" {
		return []kgo.GroupBalancer{kgo.RangeBalancer(), kgo.CooperativeStickyBalancer()}, nil
	}

	var list []kgo.GroupBalancer
	for _, class := range strings.Split(classes, ",") {
		class = strings.TrimSpace(class)
		switch class[strings.LastIndexByte(class, '.')+1:] {
		case "RangeAssignor", "range":
			list = append(list, kgo.RangeBalancer())
		case "RoundRobinAssignor", "roundrobin":
			list = append(list, kgo.RoundRobinBalancer())
		case "StickyAssignor", "sticky":
			list = append(list, kgo.StickyBalancer())
		case "CooperativeStickyAssignor", "cooperative-sticky":
			list = append(list, kgo.CooperativeStickyBalancer())
		default:
			return nil, connection.ConfigError("Invalid value " + class + " for configuration partition.assignment.strategy: Class " +
				class + " could not be found.")
		}
	}
	return list, nil
}
