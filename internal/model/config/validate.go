package config

import (
	"slices"
	"strconv"
	"strings"
)

// ValidateTopic validates all overrides of a topic; CreateTopics and AlterConfigs call it before they store anything.
// Keys without an override use the broker's value. The error is an *InvalidError with the code INVALID_CONFIG.
// The controller checks whether tiered storage is available.
func ValidateTopic(overrides map[string]string, broker Lookup) error {
	if err := checkNamesAndValues(overrides, Topic, "Unknown topic config name: "); err != nil {
		return err
	}

	r := resolver{overrides, broker}
	if lo, hi := r.long("min.compaction.lag.ms"), r.long("max.compaction.lag.ms"); lo > hi {
		return invalid("conflict topic config setting min.compaction.lag.ms (", strconv.FormatInt(lo, 10),
			") > max.compaction.lag.ms (", strconv.FormatInt(hi, 10), ")")
	}

	if r.bool("remote.storage.enable") {
		return validateTiered(ResolveTopic(overrides, broker), r)
	}
	return nil
}

// validateTiered applies the rules of Kafka's LogConfig for topics with remote.storage.enable=true.
func validateTiered(t TopicSettings, r resolver) error {
	if t.Compact {
		return invalid("Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.")
	}

	if err := checkLocalRetention(t, ""); err != nil {
		return err
	}
	if !t.RemoteCopyDisable {
		return nil
	}

	for _, unit := range []string{"bytes", "ms"} {
		if local := r.long("local.retention." + unit); local != localAsTotal && local != r.long("retention."+unit) {
			return invalid("When `remote.log.copy.disable` is set to true, the `local.retention.", unit, "` and `retention.", unit,
				"` must be set to the identical value because there will be no more logs copied to the remote storage.")
		}
	}
	return nil
}

// IsTiered reports whether a topic's overrides enable tiered storage. No broker config provides a default.
func IsTiered(overrides map[string]string) bool { return IsTrue(overrides["remote.storage.enable"]) }

// IsTrue reports whether value is true for a boolean config. As in Kafka, case and surrounding spaces are ignored.
func IsTrue(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }

// ValidateTieringChange rejects a change of a topic's overrides that disables tiered storage without confirming that the
// remote records are to be deleted (KIP-950). The error is an *InvalidError with the code INVALID_CONFIG.
func ValidateTieringChange(before, after map[string]string) error {
	if !IsTiered(before) || IsTiered(after) || IsTrue(after["remote.log.delete.on.disable"]) {
		return nil
	}
	return invalid("It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and turn ",
		"to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote storage and ",
		"delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`.")
}

// checkNamesAndValues validates the names of all configs and then their values, in name order.
// unknownMessage begins the error for an unknown name.
func checkNamesAndValues(configs map[string]string, lookup func(string) (Def, bool), unknownMessage string) error {
	for _, name := range sortedKeys(configs) {
		if _, ok := lookup(name); !ok {
			return invalid(unknownMessage, name)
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
