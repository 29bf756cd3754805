package config

import (
	"maps"
	"slices"
	"strings"
)

// retentionKeys returns the topic keys that determine how long records are kept.
func retentionKeys(compacted, tiered bool) []string {
	keys := []string{"cleanup.policy", "retention.ms", "retention.bytes"}
	if compacted {
		keys = append(keys, "delete.retention.ms", "min.compaction.lag.ms", "max.compaction.lag.ms")
	}
	if tiered {
		keys = append(keys, "local.retention.ms", "local.retention.bytes")
	}
	return keys
}

// RetentionDefaults returns the cleanup policy and the retention settings that topics inherit from a broker, by topic key.
func RetentionDefaults(broker Lookup) map[string]string {
	defaults := map[string]string{}
	for _, key := range retentionKeys(true, true) {
		d, _ := Topic(key)
		value, _ := TopicValue(d, nil, broker)
		if _, err := d.Parse(value); err != nil && strings.HasPrefix(value, "-") {
			value = "-1" // as from log.retention.hours=-1
		}
		defaults[key] = value
	}
	return defaults
}

// InheritedRetention returns the entries of RetentionDefaults that affect a topic with the given overrides.
func InheritedRetention(overrides, defaults map[string]string) map[string]string {
	policy, own := overrides["cleanup.policy"]
	if !own {
		policy = defaults["cleanup.policy"]
	}
	compacted := slices.Contains(SplitList(policy), "compact")

	inherited := map[string]string{}
	for _, key := range retentionKeys(compacted, IsTiered(overrides)) {
		_, own := overrides[key]
		if value, known := defaults[key]; known && !own {
			inherited[key] = value
		}
	}
	return inherited
}

// JoinSettings returns key=value pairs, sorted and separated by commas.
func JoinSettings(settings map[string]string) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		pairs = append(pairs, key+"="+settings[key])
	}
	return strings.Join(pairs, ", ")
}
