package group

import (
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// StreamsGroupConfig holds the settings of one streams group.
type StreamsGroupConfig struct {
	ConsumerGroupConfig
	// MaxSize is the maximum number of members (group.streams.max.size).
	MaxSize int
	// InitialRebalanceDelayMs is how long the first assignment of an empty group waits for more members.
	InitialRebalanceDelayMs int64
	// StandbyReplicas is the number of standby tasks for each stateful task.
	StandbyReplicas int
	// RackAwareTags are the client tags in which the copies of a task should differ.
	RackAwareTags []string
	// TaskOffsetIntervalMs and AcceptableRecoveryLag are passed on to the members, and determine when they report their
	// task offsets.
	TaskOffsetIntervalMs  int32
	AcceptableRecoveryLag int64
	// KeepDescription enables topology descriptions (group.streams.topology.description.plugin.class).
	KeepDescription bool
}

// StreamsConfigs returns a function for Options.StreamsGroup. It caches the settings of groups without overrides, because
// it is called for every heartbeat.
func StreamsConfigs(broker func() *config.Effective, image func() *metadata.Image) func(id string) *StreamsGroupConfig {
	type cached struct {
		of     *config.Effective
		config *StreamsGroupConfig
	}
	var defaults atomic.Pointer[cached]
	return func(id string) *StreamsGroupConfig {
		effective := broker()
		if overrides := image().Config(metadata.GroupResource, id); len(overrides) > 0 {
			return resolveStreamsConfig(effective, overrides)
		}

		// The cache is valid for as long as the broker's configuration is the same object.
		d := defaults.Load()
		if d == nil || d.of != effective {
			d = &cached{effective, resolveStreamsConfig(effective, nil)}
			defaults.Store(d)
		}
		return d.config
	}
}

// resolveStreamsConfig applies a group's overrides to the broker's configuration.
func resolveStreamsConfig(effective *config.Effective, overrides map[string]string) *StreamsGroupConfig {
	number := func(name string) int64 {
		text, _, _ := effective.GroupValue(name, overrides)
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			panic("BUG: " + name + " is not a number: " + text)
		}
		return n
	}

	tags, _, _ := effective.GroupValue("streams.rack.aware.assignment.tags", overrides)
	return &StreamsGroupConfig{
		ConsumerGroupConfig: ConsumerGroupConfig{
			SessionTimeoutMs:     int32(number("streams.session.timeout.ms")),
			HeartbeatIntervalMs:  int32(number("streams.heartbeat.interval.ms")),
			AssignmentIntervalMs: number("streams.assignment.interval.ms"),
		},
		MaxSize:                 effective.Static.Int("group.streams.max.size"),
		InitialRebalanceDelayMs: number("streams.initial.rebalance.delay.ms"),
		StandbyReplicas:         int(number("streams.num.standby.replicas")),
		RackAwareTags:           config.SplitList(tags),
		TaskOffsetIntervalMs:    int32(number("streams.task.offset.interval.ms")),
		AcceptableRecoveryLag:   number("streams.acceptable.recovery.lag"),
		KeepDescription:         effective.Static.String("group.streams.topology.description.plugin.class") != "",
	}
}

// assignmentConfigs returns the settings that affect the assignment, as Kafka stores them.
func (c *StreamsGroupConfig) assignmentConfigs() []assignmentConfig {
	list := []assignmentConfig{{Key: "num.standby.replicas", Value: strconv.Itoa(c.StandbyReplicas)}}
	if len(c.RackAwareTags) > 0 {
		list = append(list, assignmentConfig{Key: "rack.aware.assignment.tags", Value: strings.Join(c.RackAwareTags, ",")})
	}
	return list
}
