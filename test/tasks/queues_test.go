//go:build integration

package tasks

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/harness"
)

func TestQueueStates(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no retry backoff")
	}
	t.Parallel()
	s := start(t, harness.Start)
	s.run("brolga topic create jobs; seq 4 | brolga produce jobs")
	const alter = "brolga group alter workers --set share.retry.backoff.ms=1h --set share.auto.offset.reset=earliest"
	s.exits(0, alter+" --dry-run", `share.retry.backoff.ms \(default\) 3600000`)
	s.exits(0, alter, `share.retry.backoff.ms \(default\) 3600000`)
	s.exits(1, "brolga group alter workers --set share.retry.backoff.ms=-1", "share.retry.backoff.ms")
	s.exits(1, "brolga group alter workers --unset share.backoff.ms", "has no config")

	member := harness.NewFranz(t, s.address, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"), kgo.ShareMaxRecordsStrict())
	for got := 0; got < 4; {
		member.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
			got++
			if status, ok := map[int64]kgo.AckStatus{0: kgo.AckReject, 1: kgo.AckRelease}[r.Offset]; ok {
				r.Ack(status)
			}
		})
	}
	s.check(member.FlushAcks(t.Context()))
	const describe, header = "brolga group describe workers", "READY IN-FLIGHT WAITING DEAD-LETTERED "
	s.soonExits(0, describe, header+"jobs 0 0 2 1 1 CONFIG .* share.retry.backoff.ms 3600000")
	member.Close()
	s.soonExits(0, describe, header+"jobs 0 2 0 1 1 ")
	s.run("brolga group alter workers --unset share.retry.backoff.ms")
	s.soonExits(0, describe, header+"jobs 0 3 0 0 1 ")
}
