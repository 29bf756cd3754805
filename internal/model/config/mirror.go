package config

import (
	"maps"
	"math"
	"strconv"
	"strings"
)

// MirroredTopicConfig reports whether a mirror copies a topic config from its source. Replication, throttle, tiering and vendor
// settings stay local, and unknown ones are not copied.
func MirroredTopicConfig(name string) bool {
	def, known := Topic(name)
	if !known || def.Own || name == "min.insync.replicas" || name == "unclean.leader.election.enable" {
		return false
	}

	for _, prefix := range []string{"remote.", "local.retention.", "leader.replication.", "follower.replication.", "internal."} {
		if strings.HasPrefix(name, prefix) {
			return false
		}
	}
	return true
}

// MirroredDefaults returns the values that a broker gives to the mirrored configs of a topic without overrides, and its RetentionDefaults.
func MirroredDefaults(broker Lookup) map[string]string {
	defaults := map[string]string{}
	for _, def := range topicKeys {
		if value, ok := TopicValue(def, nil, broker); ok && MirroredTopicConfig(def.Name) {
			defaults[def.Name] = value
		}
	}
	maps.Copy(defaults, RetentionDefaults(broker))
	return defaults
}

// MirroredValues returns the configs of a copy, given the effective configs of its source.
func MirroredValues(source map[string]string) map[string]string {
	values := maps.Clone(source)

	// Kafka 3.6 split this config in two, which take precedence unless they have their default.
	if both, ok := source["message.timestamp.difference.max.ms"]; ok {
		for _, key := range []string{"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"} {
			if values[key] == "" || values[key] == strconv.FormatInt(math.MaxInt64, 10) {
				values[key] = both
			}
		}
	}

	maps.DeleteFunc(values, func(key, _ string) bool { return !MirroredTopicConfig(key) })
	return values
}
