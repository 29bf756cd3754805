//go:build integration

package compat

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// Package inprocess has the same test for franz-go.
func TestDepartingShareConsumerDelaysOnlyItsFailedRecords(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no retry backoff")
	}
	t.Parallel()
	b := harness.Start(t, "group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300")
	for _, test := range []struct {
		name         string // of the group and the topic
		java, killed bool
	}{
		{name: "java-closes", java: true},
		{name: "librdkafka-closes"},
		{name: "librdkafka-is-killed", killed: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			harness.CreateTopic(t, b.Address, test.name, 1)
			alterGroup(t, b.Address, test.name, "share.retry.backoff.ms=1h")
			var worker *harness.Process
			if test.java {
				worker = harness.JavaProgram(t, "broker", "ShareWorker", b.Address, test.name, test.name)
			} else {
				worker = harness.PythonProgram(t, "share_closing.py", b.Address, test.name, test.name)
			}

			// The worker has committed the release by the time that it receives the second record.
			sendTexts(t, b, test.name, "release")
			awaitLines(t, worker, "record\t0\t0\t1\trelease")
			sendTexts(t, b, test.name, "hold")
			awaitLines(t, worker, "record\t0\t0\t1\trelease", "record\t0\t1\t1\thold")
			if test.killed {
				worker.Kill()
			} else {
				worker.Stdin.Close()
				worker.Wait(t, waittest.Timeout)
			}

			ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
			defer cancel()
			next := harness.NewFranz(t, b.Address, kgo.ShareGroup(test.name), kgo.ConsumeTopics(test.name))
			records := next.PollFetches(ctx).Records()
			if len(records) != 1 {
				t.Fatalf("the next worker got %d records, want 1", len(records))
			}
			if got := string(records[0].Value); got != "hold" {
				t.Errorf("the next worker got the record %q, want the one that was held", got)
			}
		})
	}
}
