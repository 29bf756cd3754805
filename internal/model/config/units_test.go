package config

import (
	"reflect"
	"strings"
	"testing"
)

func TestUnitsAreExpandedByTheUnitOfTheKey(t *testing.T) {
	for setting, want := range map[string]string{
		"retention.ms=7d": "604800000", "retention.ms=7 days": "604800000", "segment.ms=1.5h": "5400000", "flush.ms=15m": "900000",
		"retention.ms=010s": "10000", "retention.bytes=10GiB": "10737418240", "max.message.bytes=0.5mib": "524288",
		"log.retention.hours=7d": "168", "offsets.retention.minutes=2h": "120", "log.cleaner.dedupe.buffer.size=1KiB": "1024",
		"retention.bytes=8388607TiB": "9223370937343148032",
		// These are left to the broker.
		"retention.ms=-1": "-1", "retention.ms=1000": "1000", "retention.ms=-1d": "-1d", "retention.ms=": "",
		"min.insync.replicas=2d": "2d", "compression.type=7d": "7d", "unknown.ms=7d": "7d",
	} {
		key, value, _ := strings.Cut(setting, "=")
		if got, err := ExpandUnits(key, value); got != want || err != nil {
			t.Errorf("%s: got %q, %v, want %q", setting, got, err, want)
		}
	}
}

func TestWrongUnitsAreRejected(t *testing.T) {
	for setting, want := range map[string]string{
		"retention.ms=1GiB": "expected a time", "retention.ms=6M": "expected a time", "retention.ms=1y": "expected a time",
		"retention.ms=1h30m": "expected a time", "retention.ms=1e3": "expected a time",
		"retention.bytes=7d": "expected a size", "retention.bytes=10GB": "GiB", "retention.bytes=10m": "expected a size",
		"segment.bytes=2GiB": "maximum is 2147483647 bytes", "retention.bytes=8388608TiB": "maximum",
		"retention.ms=99999999999999999999d": "maximum", "retention.ms=0.5ms": "whole number", "log.retention.hours=90min": "of hours",
	} {
		key, value, _ := strings.Cut(setting, "=")
		if got, err := ExpandUnits(key, value); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %q, %v, want an error with %q", setting, got, err, want)
		}
	}
}

func TestBrokersRejectUnits(t *testing.T) {
	def, _ := Topic("retention.ms")
	if got, err := def.Parse("7d"); err == nil {
		t.Errorf("got %s, want Kafka's error", got)
	}
}

func TestTopicSpecs(t *testing.T) {
	for text, want := range map[string]TopicSpec{
		"a":                               {"a", 0, 0, map[string]string{}},
		"a:3:2:compact+delete":            {"a", 3, 2, map[string]string{"cleanup.policy": "compact,delete"}},
		"a:3:retention.ms=7d":             {"a", 3, 0, map[string]string{"retention.ms": "604800000"}},
		"a:preallocate=True:partitions=2": {"a", 2, 0, map[string]string{"preallocate": "true"}},
	} {
		if got, err := ParseTopicSpec(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "a:", "a:1:1:", "a:partitions=0", "a:retention=7d", "a:retention.ms=7GiB", "a:partitions=2:3"} {
		if got, err := ParseTopicSpec(text); err == nil {
			t.Errorf("%s: got %v, want an error", text, got)
		}
	}
}
