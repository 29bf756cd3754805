//go:build integration

package commands

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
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
	const describe, header = "brolga group describe workers", "READY IN-FLIGHT WAITING BLOCKED DEAD-LETTERED DROPPED "
	s.soonExits(0, describe, header+"jobs 0 0 2 1 0 0 1 CONFIG .* share.retry.backoff.ms 3600000")
	member.Close()
	s.soonExits(0, describe, header+"jobs 0 2 0 1 0 0 1 ")
	s.run("brolga group alter workers --unset share.retry.backoff.ms")
	s.soonExits(0, describe, header+"jobs 0 3 0 0 0 0 1 ")
	s.prints("brolga group list --json | grep -c finding || true", "0") // the member meant to drop the record
}

// failAll runs a member of a share group that gives each record of the topic jobs the same acknowledgement.
func (s shell) failAll(group string, status kgo.AckStatus, deliveries int) {
	member := harness.NewFranz(s.T, s.address, kgo.ShareGroup(group), kgo.ConsumeTopics("jobs"))
	defer member.Close()
	for deliveries > 0 {
		fetches := member.PollFetches(s.Context())
		s.check(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { r.Ack(status) })
		deliveries -= fetches.NumRecords()
		s.check(member.FlushAcks(s.Context()))
	}
}

// startQueue starts a broker whose topic jobs has three records, of which the group workers tries each twice.
func startQueue(t *testing.T) shell {
	if harness.Kafka() {
		t.Skip("Kafka does not count dropped records")
	}
	t.Parallel()
	s := start(t, func(t testing.TB, settings ...string) *harness.Broker {
		return harness.Start(t, append(settings, "group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=100")...)
	})
	s.run("brolga topic create jobs; seq 3 | brolga produce jobs")
	s.run("brolga group alter workers --set share.auto.offset.reset=earliest --set share.delivery.count.limit=2")
	return s
}

func TestQueueThatDropsRecords(t *testing.T) {
	s := startQueue(t)
	s.failAll("workers", kgo.AckRelease, 6)
	s.soonExits(0, "brolga group describe workers", "The group is dropping records.* DEAD-LETTERED DROPPED jobs 0 0 0 0 0 0 3 ")
	s.exits(0, "brolga group describe workers --json", `"deadLettered": 0, "dropped": 3,`)
	s.exits(0, "brolga group list", "workers share .* dropping records")
	s.soonExits(0, "brolga doctor || true", "Group workers dropped records of topic jobs, because their delivery attempts ran out.")
}

func TestStuckKeyCanBeSeen(t *testing.T) {
	s := startQueue(t)
	const alter = "brolga group alter workers --set share.delivery.order=key "
	s.exits(0, alter+"--dry-run", "no dead-letter topic, so a failing key's records would be dropped one after another.* no retry backoff")
	s.run("brolga group alter workers --set share.retry.backoff.ms=1h --set share.partition.max.record.locks=100")
	s.prints(alter+"--dead-letter-topic dlq.jobs 2>&1 | grep -c Warning || true", "0")

	s.failAll("workers", kgo.AckAccept, 3)
	s.run("seq 150 | brolga produce jobs --key stuck")
	s.failAll("workers", kgo.AckRelease, 1)
	s.soonExits(0, "brolga group describe workers", "WAITING BLOCKED .* jobs 0 0 0 1 149 0 0 Offset 3 blocks the most records.")
	s.exits(0, "brolga group describe workers --json", `"blocked": 149, "blockingOffset": 3,`)
	s.soonExits(0, "brolga doctor || true", "Group workers receives no new records .* The most wait for offset 3 of partition 0.")
}

func TestDeadLetterTopicThatCannotWork(t *testing.T) {
	s := startQueue(t)
	const alter, use = "brolga group alter workers ", "--set errors.deadletterqueue.topic.name="
	s.run("brolga topic create jobs-dlq; brolga topic create dlq.plain; " +
		"brolga topic create dlq.compact --config cleanup.policy=compact --config errors.deadletterqueue.group.enable=true")
	s.exits(0, alter+use+"dlq.missing", "Warning: .* would be dropped, because it does not exist")
	s.exits(0, alter+use+"dlq.compact", "Warning: .* it is compacted")
	s.exits(0, alter+use+"dlq.plain", "Warning: .* it lacks errors.deadletterqueue.group.enable=true")
	s.exits(0, alter+use+"jobs-dlq", `Warning: .* its name does not start with "dlq."`)
	s.exits(2, alter+use+"dlq.a --dead-letter-topic dlq.b", "already sets")
	s.exits(1, alter+"--dead-letter-topic jobs-dlq", `its name does not start with "dlq.".* Nothing was changed`)
	s.exits(1, alter+"--dead-letter-topic dlq.compact", `it is compacted.* Nothing was changed`)

	s.failAll("workers", kgo.AckReject, 3)
	s.soonExits(0, "brolga group describe workers", "Warning: Group workers: .* jobs-dlq would be dropped.* DROPPED jobs 0 0 0 0 0 0 3 ")
	s.soonExits(0, "brolga doctor || true", "because their dead letters could not be written")

	const done = "were changed.$" // without a warning
	s.exits(0, alter+"--dead-letter-topic dlq.plain", "1 config of dlq.plain changed.* "+done)
	s.exits(0, alter+"--dead-letter-topic dlq.jobs --dry-run", "Topic dlq.jobs will be created")
	s.exits(1, "brolga topic describe dlq.jobs", "")
	s.exits(0, alter+"--dead-letter-topic dlq.jobs", "Topic dlq.jobs was created.* "+done)
	s.exits(0, alter+"--dead-letter-topic dlq.jobs --json", `"changed": false`)
	s.run("echo 4 | brolga produce jobs")
	s.failAll("workers", kgo.AckReject, 1)
	s.soonExits(0, "brolga group describe workers", "^GROUP .* DROPPED jobs 0 0 0 0 0 1 3 ")
	s.prints("brolga consume dlq.jobs", "4")
	s.exits(0, "brolga redrive dlq.jobs --yes", "Warning: Every group that reads a destination topic receives these records")

	s.run("echo 'configs: {errors.deadletterqueue.topic.name.prefix: dead., errors.deadletterqueue.auto.create.topics.enable: true}' | " +
		"brolga apply - --yes")
	s.soonExits(0, "brolga group describe workers", `its name does not start with "dead."`)
	s.exits(0, alter+use+"dead.missing", done)
}

func TestDeadLetterTopicWithFewPermissions(t *testing.T) {
	s := startQueue(t)
	s.run(`brolga group alter workers --dead-letter-topic dlq.jobs
		brolga acl create --principal app --operation all --group workers
		brolga acl create --principal app --operation all --topic dlq.own
		BROLGA_USER_PASSWORD=secret brolga user create app`)
	const alter = "as app group alter workers "
	s.soonExits(0, alter+"--set share.retry.backoff.ms=1s", "Warning: Dead-letter topic dlq.jobs could not be checked")
	s.exits(1, alter+"--set errors.deadletterqueue.topic.name=dlq.other", "WRITE on topic dlq.other")
	s.exits(0, alter+"--set errors.deadletterqueue.topic.name=dlq.own", "it does not exist. This assumes the brokers' defaults")
	s.exits(0, alter+"--dead-letter-topic dlq.own", "Topic dlq.own was created.* were changed.$")
}
