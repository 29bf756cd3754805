//go:build integration

package backup

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// withOneReplica adds the settings with which a single broker can create the coordinators' topics.
func withOneReplica(settings ...string) []string {
	return append(settings, "offsets.topic.replication.factor=1", "transaction.state.log.replication.factor=1",
		"transaction.state.log.min.isr=1", "share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1")
}

// reports returns whether brolga doctor has a finding.
func (c cluster) reports(finding string) bool {
	return strings.Contains(harness.BrolgaTools().Run(c, "", "brolga", c.args("doctor --json")...).Stdout, `"`+finding+`"`)
}

func (c cluster) backupStatus() *adminapi.BackupStatus {
	c.Helper()
	client := c.Client(c, adminapi.ClientOptions()...)
	defer client.Close()
	status, err := adminapi.Call[adminapi.BackupStatus](c.Context(), client.SeedBrokers()[0], adminapi.BackupStatusOperation, nil)
	if err != nil {
		c.Fatal(err)
	}
	return status
}

// work accepts the next n jobs of the share group "workers", and returns their offsets.
func (c cluster) work(topic string, n int) (offsets []int64) {
	c.Helper()
	worker := c.Client(c, kgo.ShareGroup("workers"), kgo.ConsumeTopics(topic))
	defer worker.Close()
	for _, r := range poll(c, worker, n) {
		r.Ack(kgo.AckAccept)
		offsets = append(offsets, r.Offset)
	}
	if err := worker.FlushAcks(c.Context()); err != nil {
		c.Fatal(err)
	}
	return offsets
}

func TestDrillResumesTheScheduleBesideItsSource(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	source := start(t, 1, "storage.url="+store, "backup.interval.ms=3600000")
	source.create("orders", 1)
	source.produce("orders", 10, 10)
	source.run("configs --alter --entity-type brokers --entity-default --add-config backup.retention.ms=60000")
	source.run("backup create")
	before := source.backupStatus()

	drill := restore(t, 1, []string{"storage.url=" + store}, "--from", store)
	drill.awaitDownload()
	if got := drill.backupStatus().IntervalMs; got != 0 {
		t.Errorf("before the restore is finished, the interval is %d, want 0", got)
	}

	drill.run("restore finish --yes")
	drill.await("configs --describe --entity-type brokers --entity-default", "backup.interval.ms=3600000|backup.retention.ms=60000")
	waittest.Until(t, "the drill has a scheduled backup", func() bool { return drill.backupStatus().LastGood() != nil })
	if got := drill.backupStatus().StorageID; got == before.StorageID {
		t.Errorf("the drill uses the source's storage ID %s", got)
	}
	brolga(t, 0, "", "backup", "verify", "--all", "--from", store, "--storage-id="+before.StorageID)
}

func TestRestoreWithoutTopicsCanBeFinished(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	c := start(t, 1, "storage.url="+store, "backup.interval.ms=3600000", "backup.retention.ms=60000")
	c.run("backup create")
	c.kill()

	c = restore(t, 1, []string{"storage.url=" + store, "backup.retention.ms=120000"}, "--from", store)
	waittest.Until(t, "the schedule is a finding", func() bool { return c.reports("restore_unfinished") })
	c.run("restore finish --yes")
	c.await("configs --describe --entity-type brokers --entity-name 1 --all", "backup.interval.ms=3600000|backup.retention.ms=120000")
	waittest.Until(t, "the finding has ended", func() bool { return !c.reports("restore_unfinished") })
}

func TestTablesAwaitADecisionAfterARestore(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	c := start(t, 1, "storage.url="+store, "tables.url=file://"+t.TempDir(), "tables.listener=none")
	c.create("declined", 1, "table.enable=true")
	c.create("deleted", 1, "table.enable=true")
	c.run("backup create")
	c.kill()

	c = restore(t, 1, []string{"storage.url=" + store}, "--from", store)
	c.run("restore finish --yes")
	c.run("topic delete deleted --yes")
	c.create("deleted", 1)
	waittest.Until(t, "the table is a finding", func() bool { return c.reports("tables_not_resumed") })
	c.run("topic alter declined --set table.enable=false")
	waittest.Until(t, "the finding has ended", func() bool { return !c.reports("tables_not_resumed") })
}

func TestQueueContinuesAfterEitherRestore(t *testing.T) {
	t.Parallel()
	const deadLetters = "errors.deadletterqueue.group.enable=true"
	store := "file://" + t.TempDir()
	c := start(t, 1, withOneReplica("storage.url="+store)...)
	c.create("jobs", 1, "deletion.protection.enable=true", deadLetters)
	c.run("group alter workers --set share.auto.offset.reset=earliest")
	c.produce("jobs", 3, 10)
	c.work("jobs", 3)
	c.produce("jobs", 2, 10)
	c.run("backup create")
	check := func(topic string) {
		t.Helper()
		c.await("topics --describe --topic "+topic, "deletion.protection.enable=true|"+deadLetters)
		if got := c.work(topic, 2); !slices.Equal(got, []int64{3, 4}) {
			t.Errorf("the workers got the offsets %v of %s, want 3 and 4", got, topic)
		}
	}

	c.run("group alter workers --set share.auto.offset.reset=latest")
	member := c.Client(t, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	poll(t, member, 2)
	c.await("restore topic jobs --as copy --with-offsets", "No group's offsets were restored|has members|skip 2 jobs")
	member.Close()
	c.await("restore topic jobs --as copy --with-offsets", "Restored the offsets of 1 group: workers")
	c.await("configs --describe --entity-type groups --entity-name workers", "share.auto.offset.reset=latest")
	check("copy")

	c.kill()
	c = restore(t, 1, withOneReplica("storage.url="+store), "--from", store)
	check("jobs")
}

func TestRestoreDoesNotRaiseTheLag(t *testing.T) {
	t.Parallel()
	c := start(t, 1, withOneReplica("storage.url=file://"+t.TempDir())...)
	c.create("orders", 1)
	c.produce("orders", 300, 10)
	c.run("consumer-groups --group done --topic orders --reset-offsets --to-offset 300 --execute")
	c.run("consumer-groups --group behind --topic orders --reset-offsets --to-offset 298 --execute")
	c.run("share-groups --group workers --topic orders --reset-offsets --to-offset 210 --execute")
	c.run("backup create")
	c.run("topic delete orders --yes")
	c.run("restore topic orders --deleted --with-offsets")
	c.awaitDownload()

	c.await("group describe done --json", `"committedOffset": 300,|"lag": 0,`)
	c.await("group describe behind --json", `"lag": 2,`)
	c.await("group describe workers --json", `"lag": 90,`)
}

func TestTransactionMarkerIsNoLag(t *testing.T) {
	t.Parallel()
	c := start(t, 1, withOneReplica()...)
	c.create("orders", 1)
	producer := c.Client(t, kgo.TransactionalID("shop"), kgo.DefaultProduceTopic("orders"))
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	c.run("consumer-groups --group done --topic orders --reset-offsets --to-offset 1 --execute")
	c.await("group describe done --json", `"endOffset": 2,|"lag": 0,`)
}
