package config

import (
	"slices"
	"strconv"
	"strings"
)

// groupBounds lists the group defaults with bounds, by prefix. The keys of the bounds are
// <prefix>min.<name> and <prefix>max.<name>; either may be missing.
var groupBounds = []struct {
	prefix, name string
	min, max     bool
}{
	{"group.consumer.", "heartbeat.interval.ms", true, true},
	{"group.consumer.", "session.timeout.ms", true, true},
	{"group.consumer.", "assignment.interval.ms", true, true},
	{"group.share.", "heartbeat.interval.ms", true, true},
	{"group.share.", "session.timeout.ms", true, true},
	{"group.share.", "assignment.interval.ms", true, true},
	{"group.share.", "record.lock.duration.ms", true, true},
	{"group.share.", "delivery.count.limit", true, true},
	{"group.share.", "partition.max.record.locks", true, true},
	{"group.streams.", "heartbeat.interval.ms", true, true},
	{"group.streams.", "session.timeout.ms", true, true},
	{"group.streams.", "assignment.interval.ms", true, true},
	{"group.streams.", "num.standby.replicas", false, true},
	{"group.streams.", "num.warmup.replicas", false, true},
	{"group.streams.", "task.offset.interval.ms", true, false},
}

// boundName returns the key that holds the minimum or maximum of a group default. The bounds of the num.* keys omit
// "num.".
func boundName(prefix, which, name string) string {
	switch name {
	case "num.standby.replicas":
		return prefix + which + "standby.replicas"
	case "num.warmup.replicas":
		return prefix + which + "warmup.replicas"
	}
	return prefix + which + name
}

// checkGroups checks that the group defaults are within their bounds.
func (s *Static) checkGroups() error {
	for _, b := range groupBounds {
		if err := s.checkBounds(b.prefix, b.name, b.min, b.max); err != nil {
			return err
		}
	}

	for _, prefix := range []string{"group.consumer.", "group.share.", "group.streams."} {
		heartbeat, session := prefix+"heartbeat.interval.ms", prefix+"session.timeout.ms"
		if s.Long(heartbeat) >= s.Long(session) {
			return invalid(heartbeat, " must be less than ", session)
		}
	}

	if s.Long("group.share.max.share.sessions") < s.Long("group.share.max.size") {
		return invalid("group.share.max.share.sessions must be greater than or equal to group.share.max.size")
	}

	for _, name := range s.List("group.consumer.assignors") {
		if _, ok := ConsumerAssignor(name); !ok {
			return invalid("Invalid value ", name,
				" for configuration group.consumer.assignors: supported values are uniform and range; Java classes cannot be loaded")
		}
	}

	shareAssignors := s.List("group.share.assignors")
	for _, name := range shareAssignors {
		if name != "simple" && name != "org.apache.kafka.coordinator.group.assignor.SimpleAssignor" {
			return invalid("Invalid value ", name, " for configuration group.share.assignors: Class cannot be found")
		}
	}
	if len(shareAssignors) != 1 {
		return invalid("group.share.assignors must contain exactly one assignor, but found ", strconv.Itoa(len(shareAssignors)))
	}

	for _, name := range s.List("group.streams.assignors") {
		if name != "sticky" && name != "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor" {
			return invalid("Invalid value ", name, " for configuration group.streams.assignors: Class cannot be found")
		}
	}
	if class := s.String("group.streams.topology.description.plugin.class"); class != "" && class != inMemoryDescriptions {
		return invalid("Invalid value ", class, " for configuration group.streams.topology.description.plugin.class: ",
			"the only supported value is ", inMemoryDescriptions, "; Java classes cannot be loaded")
	}

	if !slices.Contains(s.List("group.coordinator.rebalance.protocols"), "classic") {
		return invalid("Disabling the 'classic' protocol is not supported.")
	}
	return nil
}

// ConsumerAssignor returns the short name of a consumer group assignor, given its short name or its Kafka class name.
// ok is false if the assignor is unknown.
func ConsumerAssignor(text string) (name string, ok bool) {
	switch strings.TrimPrefix(text, "org.apache.kafka.coordinator.group.assignor.") {
	case "uniform", "UniformAssignor":
		return "uniform", true
	case "range", "RangeAssignor":
		return "range", true
	}
	return "", false
}

// checkBounds checks that min ≤ max and that the default is between them.
func (s *Static) checkBounds(prefix, name string, hasMin, hasMax bool) error {
	key := prefix + name
	minKey, maxKey := boundName(prefix, "min.", name), boundName(prefix, "max.", name)
	// For these two keys, Kafka's error message names the bound rather than the default.
	boundFirst := name == "delivery.count.limit" || name == "partition.max.record.locks"

	if hasMin && hasMax && s.Long(maxKey) < s.Long(minKey) {
		return invalid(maxKey, " must be greater than or equal to ", minKey)
	}
	if hasMin && s.Long(key) < s.Long(minKey) {
		return invalid(key, " must be greater than or equal to ", minKey)
	}
	if hasMax && s.Long(key) > s.Long(maxKey) {
		if boundFirst {
			return invalid(maxKey, " must be greater than or equal to ", key)
		}
		return invalid(key, " must be less than or equal to ", maxKey)
	}
	return nil
}
