package config

import "strings"

// DeliveryOrderKey is the group config that makes a share group keep each key in order.
const DeliveryOrderKey = "share.delivery.order"

// RetryDurationKey is the group config that limits how long a failing key is retried.
const RetryDurationKey = "share.retry.duration.ms"

// maxRetryDurationMs is one year.
const maxRetryDurationMs = 365 * 86_400_000

// Group configs that decide which records a share group receives.
const (
	ShareIsolationKey   = "share.isolation.level"
	ShareOffsetResetKey = "share.auto.offset.reset"
)

// KeepsKeyOrder reports whether a group's configs set DeliveryOrderKey to key.
func KeepsKeyOrder(configs map[string]string) bool {
	return strings.TrimSpace(configs[DeliveryOrderKey]) == "key"
}

// ValidateGroup checks all configs of a group against their types and the limits in the
// broker's configuration. The error code is INVALID_CONFIG.
func ValidateGroup(configs map[string]string, broker Lookup) error {
	if err := checkNamesAndValues(configs, Group, "Unknown group config name: "); err != nil {
		return err
	}

	for _, name := range sortedKeys(configs) {
		if err := checkGroupBounds(name, configs[name], broker); err != nil {
			return err
		}
	}
	for _, kind := range []string{"consumer.", "share.", "streams."} {
		if err := checkGroupHeartbeat(kind, configs, broker); err != nil {
			return err
		}
	}

	if strings.HasPrefix(configs["errors.deadletterqueue.topic.name"], "__") {
		return invalid("errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'")
	}
	if tags := SplitList(configs["streams.rack.aware.assignment.tags"]); len(withoutDuplicates(tags)) < len(tags) {
		return invalid("streams.rack.aware.assignment.tags must not contain duplicate tag keys.")
	}
	if a, set := configs["streams.assignor.name"]; set && a != "sticky" {
		return invalid("streams.assignor.name '", a, "' is not a registered task assignor. Registered assignors are: [sticky].")
	}
	return nil
}

// checkGroupBounds checks that a group config is within the broker's limits.
func checkGroupBounds(name, value string, broker Lookup) error {
	for _, bounds := range groupBounds {
		// groupBounds has the broker's keys, which are those of a group with the prefix "group.".
		if "group."+name != bounds.prefix+bounds.name {
			continue
		}

		minKey, maxKey := boundName(bounds.prefix, "min.", bounds.name), boundName(bounds.prefix, "max.", bounds.name)
		lo, _ := broker(minKey)
		hi, _ := broker(maxKey)
		n := toLong(value)
		below, above := bounds.min && n < toLong(lo), bounds.max && n > toLong(hi)

		// The first sentence is Kafka's.
		advice := ". To widen the range, raise " + maxKey + " on every node."
		if below {
			advice = ". To widen the range, lower " + minKey + " on every node."
		}
		switch {
		case (below || above) && bounds.min && bounds.max:
			return invalid(name, " must be in the range ", lo, " to ", hi, " inclusive", advice)
		case below:
			return invalid(name, " must be greater than or equal to ", lo, advice)
		case above:
			return invalid(name, " must be less than or equal to ", hi, advice)
		}
	}
	return nil
}

// checkGroupHeartbeat checks that the heartbeat interval is shorter than the session timeout. kind is a key prefix such as "consumer.".
func checkGroupHeartbeat(kind string, configs map[string]string, broker Lookup) error {
	value := func(name string) int64 {
		if v, ok := configs[kind+name]; ok {
			return toLong(v)
		}
		v, _ := broker("group." + kind + name)
		return toLong(v)
	}

	if value("session.timeout.ms") <= value("heartbeat.interval.ms") {
		return invalid(kind, "session.timeout.ms must be greater than ", kind, "heartbeat.interval.ms")
	}
	return nil
}
