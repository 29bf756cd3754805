package config

import (
	"slices"
	"strconv"
	"strings"
)

// ValidateTopic validates all overrides of a topic; CreateTopics and AlterConfigs call it before they store anything.
// Keys without an override use the broker's value. The error is an *InvalidError with the code INVALID_CONFIG.
func ValidateTopic(overrides map[string]string, broker Lookup) error {
	if err := checkAll(overrides, Topic, "Unknown topic config name: "); err != nil {
		return err
	}
	r := resolver{overrides, broker}
	if lo, hi := r.long("min.compaction.lag.ms"), r.long("max.compaction.lag.ms"); lo > hi {
		return invalid("conflict topic config setting min.compaction.lag.ms (", strconv.FormatInt(lo, 10),
			") > max.compaction.lag.ms (", strconv.FormatInt(hi, 10), ")")
	}
	if r.bool("remote.storage.enable") {
		return invalid("Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.")
	}
	return nil
}

// checkAll validates the name and value of each config, in name order.
func checkAll(configs map[string]string, lookup func(string) (Def, bool), unknown string) error {
	for _, name := range sortedKeys(configs) {
		if _, ok := lookup(name); !ok {
			return invalid(unknown, name)
		}
	}
	for _, name := range sortedKeys(configs) {
		d, _ := lookup(name)
		if _, err := d.Parse(configs[name]); err != nil {
			return err
		}
	}
	return nil
}

func sortedKeys(m map[string]string) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

// toLong parses a value that has already been validated.
func toLong(s string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(s), 10, 64)
	if err != nil {
		return 0
	}
	return n
}
