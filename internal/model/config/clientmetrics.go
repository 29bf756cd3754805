package config

import (
	"slices"
	"strings"
)

// Limits of interval.ms (KIP-714).
const (
	minPushIntervalMs = 100
	maxPushIntervalMs = 3_600_000
)

// clientSelectors are the client attributes that a match pattern can use (KIP-714).
var clientSelectors = []string{
	"client_instance_id", "client_id", "client_software_name", "client_software_version",
	"client_source_address", "client_source_port",
}

// ValidateClientMetrics checks a client-metrics subscription. If badRequest is true, the error
// code is INVALID_REQUEST (unknown names, intervals out of range), otherwise INVALID_CONFIG. checkPattern validates a
// regular expression.
func ValidateClientMetrics(configs map[string]string, checkPattern func(string) error) (badRequest bool, err error) {
	for _, name := range sortedKeys(configs) {
		def, ok := ClientMetrics(name)
		if !ok {
			return true, invalid("Unknown client metrics configuration: ", name)
		}
		value, err := def.Parse(configs[name])
		if err != nil {
			return false, err
		}

		switch name {
		case "interval.ms":
			if n := toLong(value); n < minPushIntervalMs || n > maxPushIntervalMs {
				return true, invalid("Invalid value ", value, " for interval.ms, interval must be between 100 and 3600000 (1 hour)")
			}
		case "match":
			for _, entry := range SplitList(value) {
				_, expr, ok := SplitClientMatch(entry)
				if !ok || checkPattern(expr) != nil {
					return false, invalid("Illegal client matching pattern: ", entry)
				}
			}
		}
	}
	return false, nil
}

// SplitClientMatch splits an entry of a subscription's match list, selector=pattern. ok is false if the selector is unknown
// or, as in Kafka's ClientMetricsConfigs, if the pattern is missing or contains an equals sign.
func SplitClientMatch(entry string) (selector, pattern string, ok bool) {
	selector, pattern, found := strings.Cut(strings.TrimRight(entry, "="), "=")
	selector, pattern = strings.TrimSpace(selector), strings.TrimSpace(pattern)
	return selector, pattern, found && slices.Contains(clientSelectors, selector) && !strings.Contains(pattern, "=")
}
