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
	s.soonExits(0, describe, header+"jobs 0 0 2 1 0 1 0 CONFIG .* share.retry.backoff.ms 3600000")
	member.Close()
	s.soonExits(0, describe, header+"jobs 0 2 0 1 0 1 0 ")
	s.run("brolga group alter workers --unset share.retry.backoff.ms")
	s.soonExits(0, describe, header+"jobs 0 3 0 0 0 1 0 ")
	s.prints("brolga group list --json | grep -c finding || true", "0") // the member meant to reject the record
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
	s.run("brolga group alter workers --set share.failed.records=drop --set share.retry.backoff.ms=0")
	s.failAll("workers", kgo.AckRelease, 6)
	s.soonExits(0, "brolga group describe workers", "The group is dropping records.* DEAD-LETTERED DROPPED jobs 0 0 0 0 0 0 3 ")
	s.exits(0, "brolga group describe workers --json", `"deadLettered": 0, "dropped": 3,`)
	s.exits(0, "brolga group list", "workers share .* dropping records")
	s.soonExits(0, "brolga doctor || true", "Group workers dropped records of topic jobs, because their delivery attempts ran out.")
}

func TestDeletedJobsCountAsDropped(t *testing.T) {
	harness.NotInProfile(t, "a leader change would reset the counts")
	s := startQueue(t)
	s.failAll("workers", kgo.AckAccept, 3)
	s.run("seq 10 | brolga produce jobs; brolga topic delete-records jobs --all --yes")
	s.soonExits(0, "brolga group describe workers", "DROPPED NOTE jobs 0 0 0 0 0 0 up to 10 delete-records removed up to 10")
	s.exits(0, "brolga group describe workers --json", `"dropped": 10, "expired": 0, "deleted": 10,`)
	s.prints("brolga group list --json | grep -c finding || true", "0")

	// A position among the deleted records does not make them count again.
	s.run("brolga group reset-offsets workers --topic jobs --to-offset 0 --yes")
	s.soonExits(0, "brolga group describe workers", "COMMITTED .* jobs 0 13 13 0 ")
}

func TestDelayMustNotReachTheRetention(t *testing.T) {
	s := startQueue(t)
	s.run("brolga topic alter jobs --set retention.ms=1h --yes")
	s.failAll("workers", kgo.AckAccept, 3)

	const refusal = "retention time of topic jobs.* Raise the topic's retention.ms"
	const group = "groups: [{name: workers, configs: {share.delivery.delay.ms: 1h}}]"
	s.soonExits(1, "brolga group alter workers --set share.delivery.delay.ms=1h --dry-run", refusal)
	s.exits(1, "brolga group alter workers --set share.delivery.delay.ms=1h", refusal)
	s.exits(1, "echo '"+group+"' | brolga apply -", refusal)
	s.prints("brolga group describe workers | grep -c share.delivery.delay.ms || true", "0")

	s.run("brolga group alter workers --set share.delivery.delay.ms=59min")
	s.exits(0, "echo '{"+group+", topics: [{name: jobs, configs: {retention.ms: 1d}}]}' | brolga apply -", "Applied 2 changes")
}

func TestStuckKeyCanBeSeen(t *testing.T) {
	s := startQueue(t)
	const alter = "brolga group alter workers --set share.delivery.order=key "
	s.prints(alter+"--dry-run 2>&1 | grep -c Warning || true", "0")
	s.exits(0, alter+"--set share.failed.records=drop --set share.retry.backoff.ms=0 --set share.retry.duration.ms=0 --dry-run",
		"a failing key's records would be dropped one after another.* no retry backoff")
	s.exits(0, "brolga group alter workers --set share.retry.duration.ms=1h --dry-run", "no effect, because the group does not keep keys")
	s.run("brolga group alter workers --set share.retry.backoff.ms=1h")
	s.prints(alter+"--dead-letter-topic dlq.jobs 2>&1 | grep -c Warning || true", "0")

	s.failAll("workers", kgo.AckAccept, 3)
	s.run("seq 70000 | brolga produce jobs --key stuck")
	s.failAll("workers", kgo.AckRelease, 1)
	s.soonExits(0, "brolga group describe workers", "WAITING BLOCKED .* jobs 0 0 0 1 69999 0 0 Offset 3 blocks the most records.")
	s.exits(0, "brolga group describe workers --json", `"blocked": 69999, "blockingOffset": 3,`)
	s.soonExits(0, "brolga doctor || true",
		"In group workers, so many records of topic jobs wait .* The most wait for offset 3 of partition 0.")
}

func TestDeadLetterTopicThatCannotWork(t *testing.T) {
	s := startQueue(t)
	const alter, use = "brolga group alter workers ", "--set errors.deadletterqueue.topic.name="
	s.run("brolga topic create jobs-dlq; brolga topic create dlq.plain; " +
		"brolga topic create dlq.compact --config cleanup.policy=compact --config errors.deadletterqueue.group.enable=true")
	s.exits(0, alter+use+"dlq.missing", "Warning: .* cannot be stored in topic dlq.missing, because it does not exist")
	s.exits(0, alter+use+"dlq.compact", "Warning: .* it is compacted")
	s.exits(0, alter+use+"dlq.plain", "Warning: .* it lacks errors.deadletterqueue.group.enable=true")
	s.exits(0, alter+use+"jobs-dlq", `Warning: .* its name does not start with "dlq."`)
	s.exits(2, alter+use+"dlq.a --dead-letter-topic dlq.b", "already sets")
	s.exits(1, alter+"--dead-letter-topic jobs-dlq", `its name does not start with "dlq.".* Nothing was changed`)
	s.exits(1, alter+"--dead-letter-topic dlq.compact", `it is compacted.* Nothing was changed`)

	s.failAll("workers", kgo.AckReject, 3)
	s.soonExits(0, "brolga group describe workers",
		"Warning: Group workers: .* in topic jobs-dlq.* DROPPED NOTE jobs 0 0 0 0 0 0 0 Failed records that wait for their dead letters: 3")
	s.exits(0, "brolga group describe workers --json", `"deadLetterTopic": "jobs-dlq".* "archiving": 3`)
	s.soonExits(0, "brolga doctor || true", "wait for dead-letter topic jobs-dlq")

	const done = "were changed.$" // without a warning
	s.exits(0, alter+"--dead-letter-topic dlq.plain", "1 config of dlq.plain changed.* "+done)
	s.soonExits(0, "brolga consume dlq.plain", "^1 2 3$")
	s.exits(0, alter+"--dead-letter-topic dlq.jobs --dry-run", "Topic dlq.jobs will be created")
	s.exits(1, "brolga topic describe dlq.jobs", "")
	s.exits(0, alter+"--dead-letter-topic dlq.jobs", "Topic dlq.jobs was created.* "+done)
	s.exits(0, alter+"--dead-letter-topic dlq.jobs --json", `"changed": false`)
	s.exits(0, "brolga topic describe dlq.jobs", "max.message.bytes 100000000 .*retention.ms 1209600000")
	s.run("echo 4 | brolga produce jobs")
	s.failAll("workers", kgo.AckReject, 1)
	s.soonExits(0, "brolga group describe workers", "^GROUP .* DROPPED jobs 0 0 0 0 0 4 0 ")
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
		brolga acl create --principal app --operation DescribeConfigs --topic dlq.seen
		BROLGA_USER_PASSWORD=secret brolga user create app`)
	const alter = "as app group alter workers "
	s.soonExits(0, alter+"--set share.retry.backoff.ms=1s", "Warning: .* Dead-letter topic dlq.jobs could not be checked")
	s.exits(1, alter+"--dead-letter-topic dlq.seen", "CREATE on topic dlq.seen")
	s.exits(1, alter+"--set errors.deadletterqueue.topic.name=dlq.other", "WRITE on topic dlq.other")
	s.exits(0, alter+"--set errors.deadletterqueue.topic.name=dlq.own", "it does not exist. This assumes the brokers' defaults")
	s.exits(0, alter+"--dead-letter-topic dlq.own", "Topic dlq.own was created.* were changed.$")
}

func TestSettingsWithoutEffect(t *testing.T) {
	s := startQueue(t)
	s.run("brolga consume jobs -g readers; brolga topic alter jobs --set retention.ms=1h --yes")
	s.failAll("workers", kgo.AckAccept, 3)
	const copies = "errors.deadletterqueue.copy.record.enable=true"
	for arguments, warning := range map[string]string{
		"readers --set share.retry.backoff.ms=5s":          "applies only to share groups, and this is a classic group",
		"readers --dead-letter-topic dlq.readers":          "topic.name has no effect, because it applies only to share groups",
		"workers --set consumer.session.timeout.ms=50s":    "applies only to consumer groups, and this is a share group",
		"workers --set share.auto.offset.reset=latest":     "already has a position.* brolga group reset-offsets",
		"workers --set share.retry.backoff.max.ms=500":     "it is below share.retry.backoff.ms",
		"workers --set share.assignor.offload.enable=true": "always computed outside",
		"new --set share.delivery.delay.ms=8d":             "retention time of any topic with the default retention.ms",

		"workers --set share.retry.backoff.ms=0 --set share.retry.backoff.max.ms=1h": "the group has no retry backoff",
		"workers --set share.failed.records=drop --set " + copies:                    "the group has no dead-letter topic",
	} {
		s.soonExits(0, "brolga group alter --dry-run "+arguments, "Warning: Group .*"+warning)
	}

	for _, arguments := range []string{
		"readers --set lag.warning.ms=1h", "workers --set share.delivery.delay.ms=30min --set share.retry.backoff.ms=1h",
		"new --set share.auto.offset.reset=earliest --set consumer.session.timeout.ms=50s", "workers --dead-letter-topic dlq.jobs",
		"workers --set " + copies,
	} {
		s.prints("brolga group alter --dry-run "+arguments+" 2>&1 | grep Warning || true", "")
	}
	s.exits(1, "brolga group alter workers --set share.delivery.count.limit=20", "2 to 10 .* raise group.share.max.delivery.count.limit")

	s.run("brolga kafka-features --bootstrap-server $BROLGA_BOOTSTRAP_SERVER downgrade --feature share.version=1")
	for _, setting := range []string{copies, "share.failed.records=keep", "errors.deadletterqueue.topic.name=dlq.jobs"} {
		s.soonExits(0, "brolga group alter workers --dry-run --set "+setting, "Warning: .* share.version is below 2. Raise it with")
	}
}

func TestDeadLettersHaveCopiesUnlessAnACLExposesThem(t *testing.T) {
	s := startQueue(t)
	s.run(`brolga acl create --principal app --consumer --topic jobs --group workers
		brolga acl create --principal app --operation read --topic dlq. --prefixed
		brolga acl create --principal console --operation describe,describe-configs --topic '*'`)
	s.failAll("workers", kgo.AckReject, 3)
	s.soonExits(0, "brolga consume dlq.workers", "^1 2 3$")
	s.run("brolga topic delete-records jobs --before-offset 3 --yes; brolga redrive dlq.workers --yes")
	s.prints("brolga consume jobs", "1 2 3")

	s.run("brolga acl create --principal intern --operation read --topic dlq.workers")
	s.soonExits(0, "brolga acl list", "intern")
	s.failAll("workers", kgo.AckReject, 3)
	s.soonExits(0, "brolga doctor || true", "without copies .* no match on topic jobs: .*resourceName=dlq.workers.*principal=User:intern")
	s.prints("brolga consume dlq.workers", "1 2 3 null null null")
}

func TestRedriveReadsOriginalsWithTheCallersPermissions(t *testing.T) {
	s := startQueue(t)
	s.run("brolga group alter workers --set errors.deadletterqueue.copy.record.enable=false")
	s.failAll("workers", kgo.AckReject, 3)
	s.soonExits(0, "brolga group describe workers", "Dead-letter topic: dlq.workers .* DROPPED jobs 0 0 0 0 0 3 0 ")
	s.run(`brolga topic create loot
		brolga acl create --principal app --operation read --topic dlq.workers --group sent-back.dlq.workers
		brolga acl create --principal app --operation write --topic loot --topic jobs
		BROLGA_USER_PASSWORD=secret brolga user create app`)
	s.soonExits(1, "as app redrive dlq.workers --to loot --yes", "3 records: You need READ on topic jobs")
	s.prints("brolga consume loot", "")

	s.run("brolga topic delete-records jobs --before-offset 1 --yes; brolga acl create --principal app --operation read --topic jobs")
	s.soonExits(1, "as app redrive dlq.workers --dry-run", "2 records from dlq.workers will be redriven")
	s.exits(1, "as app redrive dlq.workers --yes", "2 records from dlq.workers redriven.* the original record no longer exists")
	s.prints("brolga consume jobs", "2 3 2 3")

	s.run(`brolga consume jobs -g readers --count 1
		brolga group reset-offsets readers --topic jobs:0 --skip-through 2 --dead-letter-topic dlq.workers --yes`)
	s.prints("brolga consume dlq.workers --tail 1", "3")
}

func TestLargeDeadLettersAreRedriven(t *testing.T) {
	for name, topic := range map[string]struct{ configs, compression string }{
		"small only if compressed":  {"", "zstd"},
		"in a topic that allows it": {"--config max.message.bytes=10MiB", "none"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startQueue(t)
			s.run(`brolga group alter large --set share.auto.offset.reset=earliest --dead-letter-topic dlq.large
				brolga topic delete jobs --yes; brolga topic create jobs ` + topic.configs + `
				seq -f '{"item":%g,"state":"ordered"}' 70000 | tr -d '\n' > value; echo >> value
				brolga produce jobs --compression ` + topic.compression + " < value")
			s.failAll("large", kgo.AckReject, 1)
			s.soonExits(0, "brolga consume dlq.large | cmp - value", "")
			s.run("brolga redrive dlq.large --yes; brolga consume jobs --offset 1 | cmp - value")
		})
	}
}
