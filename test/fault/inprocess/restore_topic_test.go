package inprocess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// topicRestoring is a cluster with an object store.
type topicRestoring struct {
	*Cluster
	ctx    context.Context
	client *kgo.Client
}

func runTopicRestoring(t *testing.T, f func(r topicRestoring)) {
	if testing.Short() {
		t.Skip("make release-check runs this scenario")
	}
	t.Parallel()
	settings := []string{"storage.url=file://" + t.TempDir(), "transaction.state.log.num.partitions=2",
		"transaction.state.log.replication.factor=3"}
	Run(t, number(t, firstSeedVariable, 1), 3, settings, func(c *Cluster) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
		defer cancel()
		f(topicRestoring{c, ctx, c.Client(adminapi.ClientOptions()...)})
	})
}

func (r topicRestoring) coordinator() *kgo.Broker {
	id, _ := r.newestImage().StorageCoordinator()
	return r.client.Broker(int(id))
}

func (r topicRestoring) backup(name string) {
	r.T.Helper()
	_, err := adminapi.Call[adminapi.BackupJob](r.ctx, r.coordinator(), adminapi.BackupCreateOperation, adminapi.CreateBackup{Name: name})
	r.must(err)
	r.Within(time.Minute, "backup "+name, func() error {
		status, err := adminapi.Call[adminapi.BackupStatus](r.ctx, r.coordinator(), adminapi.BackupStatusOperation, nil)
		if err == nil && !slices.ContainsFunc(status.Backups, func(b adminapi.Backup) bool { return b.Name == name && b.Complete }) {
			err = fmt.Errorf("%+v", status)
		}
		return err
	})
}

func (r topicRestoring) restore(q adminapi.RestoreTopic) *adminapi.RestoredTopic {
	r.T.Helper()
	result, err := adminapi.Call[adminapi.RestoredTopic](r.ctx, r.coordinator(), adminapi.RestoreTopicOperation, q)
	r.must(err)
	r.AwaitBrokers(len(r.Members))
	r.Heal(result.Topic)
	return result
}

func (r topicRestoring) producer(opts ...kgo.Opt) *kgo.Client {
	// The client must not hide a sequence error by bumping its epoch.
	client := r.Client(append(opts, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.StopProducerOnDataLossDetected())...)
	r.Within(formTimeout, "a producer ID", func() error {
		_, _, err := client.ProducerID(r.ctx)
		return err
	})
	return client
}

// write sends each value in a batch of its own to partition 0.
func (r topicRestoring) write(client *kgo.Client, topic string, values ...string) {
	r.T.Helper()
	for _, v := range values {
		r.must(client.ProduceSync(r.ctx, &kgo.Record{Topic: topic, Key: []byte(v), Value: []byte(v)}).FirstErr())
	}
}

// expect checks all that a read_committed consumer reads from partition 0. The partition must have no open transaction.
func (r topicRestoring) expect(topic, want string) {
	r.T.Helper()
	ends, err := kadm.NewClient(r.client).ListEndOffsets(r.ctx, topic)
	r.must(errors.Join(err, ends.Error()))
	client := r.Client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer client.Close()
	ctx, cancel := context.WithTimeout(r.ctx, formTimeout)
	defer cancel()
	var got []string
	for next := int64(0); next < ends[topic][0].Offset; {
		fetches := client.PollFetches(ctx)
		r.must(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) {
			if next = record.Offset + 1; !record.Attrs.IsControl() {
				got = append(got, string(record.Value))
			}
		})
	}
	if strings.Join(got, " ") != want {
		r.T.Fatalf("%s has %q, want %q", topic, got, want)
	}
}

func (r topicRestoring) awaitDownload(topic string) {
	r.T.Helper()
	r.Within(2*time.Minute, "the download of "+topic, func() error {
		image := r.newestImage()
		t := image.TopicByName(topic)
		for number := range t.Partitions() {
			if image.Restoring(t.ID, number) {
				return fmt.Errorf("partition %d still has a pointer", number)
			}
		}
		return nil
	})
}

func TestRestoredTopicIsConsistentAndWritable(t *testing.T) {
	for name, config := range map[string]string{
		"untiered": "cleanup.policy=delete", "compacted": "cleanup.policy=compact", "tiered": "remote.storage.enable=true",
	} {
		t.Run(name, func(t *testing.T) {
			runTopicRestoring(t, func(r topicRestoring) { restoreTwice(r, config) })
		})
	}
}

func restoreTwice(r topicRestoring, config string) {
	r.CreateTopic("t", 2, config) // partition 1 stays empty
	admin, running := r.Admin(), r.producer()
	open := r.producer(kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute))
	r.must(open.BeginTransaction())
	r.write(open, "t", "committed")
	r.must(open.EndTransaction(r.ctx, kgo.TryCommit))
	r.write(running, "t", "a", "b")
	r.must(open.BeginTransaction())
	r.write(open, "t", "open")
	r.write(running, "t", "c")
	var offsets kadm.Offsets
	offsets.AddOffset("t", 0, 3, -1)
	r.Within(formTimeout, "a commit", func() error { return admin.CommitAllOffsets(r.ctx, "g", offsets) })
	r.backup("first")
	r.must(open.EndTransaction(r.ctx, kgo.TryCommit))
	r.write(running, "t", "late")

	result := r.restore(adminapi.RestoreTopic{Topic: "t", As: "copy", WithOffsets: true})
	committed, err := admin.FetchOffsets(r.ctx, "g")
	r.must(err)
	if at := committed["copy"][0].At; at != 3 {
		r.T.Errorf("the offset of the copy is %d, want 3", at)
	}
	if len(result.Groups) != 1 {
		r.T.Errorf("the restore has the groups %+v, want one", result.Groups)
	}
	if len(result.Warnings) > 0 {
		r.T.Errorf("the restore has the warnings %v, want none", result.Warnings)
	}
	r.expect("copy", "committed a b c")
	r.expect("t", "committed a b open c late")
	r.write(running, "copy", "d") // its sequence number is that of "a"
	r.awaitDownload("copy")

	// The brokers rebuild their state from their logs.
	for _, m := range r.Members {
		m.Kill()
	}
	r.Heal("copy")
	r.write(running, "copy", "e")
	r.expect("copy", "committed a b c d e")

	r.backup("second")
	_, err = admin.DeleteTopics(r.ctx, "t", "copy")
	r.must(err)
	r.Within(formTimeout, "the deleted topics", func() error {
		deleted, err := adminapi.Call[adminapi.BackupTopics](r.ctx, r.coordinator(), adminapi.BackupTopicsOperation, adminapi.BackupQuery{})
		if err == nil && len(deleted.Topics) != 2 {
			err = fmt.Errorf("%+v", deleted)
		}
		return err
	})
	r.restore(adminapi.RestoreTopic{Topic: "copy", Deleted: true})
	running.PurgeTopicsFromProducing("copy")
	r.write(running, "copy", "f", "g")
	r.awaitDownload("copy")
	r.expect("copy", "committed a b c d e f g")
}

func TestTopicRestoreLeavesActiveGroupsAlone(t *testing.T) {
	runTopicRestoring(t, func(r topicRestoring) {
		const partitions = 50
		r.CreateTopic("t", partitions)
		admin, producer := r.Admin(), r.producer()
		var offsets kadm.Offsets
		for p := range int32(partitions) {
			r.must(producer.ProduceSync(r.ctx, &kgo.Record{Topic: "t", Partition: p, Value: []byte("a")}).FirstErr())
			offsets.AddOffset("t", p, 1, 0)
		}
		r.Within(formTimeout, "a commit", func() error { return admin.CommitAllOffsets(r.ctx, "g", offsets) })
		r.backup("first")
		r.write(producer, "t", "late")
		member := r.Client(kgo.ConsumerGroup("g"), kgo.ConsumeTopics("t"), kgo.DisableAutoCommit())
		r.must(member.PollFetches(r.ctx).Err())

		q := adminapi.RestoreTopic{Topic: "t", As: "copy", At: "first", WithOffsets: true}
		if result := r.restore(q); len(result.Groups) > 0 || !strings.Contains(fmt.Sprint(result.Warnings), "has members") {
			t.Errorf("with a member: %+v", result)
		}
		r.backup("second") // the copy may still be downloading
		member.Close()
		if result := r.restore(q); len(result.Groups) != 1 {
			t.Errorf("without members: %+v", result)
		}

		// The group continues after the restored records, without noticing a truncation.
		r.write(producer, "copy", "b")
		member = r.Client(kgo.ConsumerGroup("g"), kgo.ConsumeTopics("copy"), kgo.DisableAutoCommit())
		defer member.Close()
		fetches := member.PollFetches(r.ctx)
		if r.must(fetches.Err()); fetches.NumRecords() != 1 || string(fetches.Records()[0].Value) != "b" {
			t.Errorf("the group read %d records", fetches.NumRecords())
		}
		r.restore(adminapi.RestoreTopic{Topic: "copy", As: "again"})
		r.expect("again", "a")
	})
}
