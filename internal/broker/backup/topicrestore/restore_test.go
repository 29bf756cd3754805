package topicrestore

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

func (f *fixture) produce(topic string, values ...string) {
	for _, v := range values {
		f.append(topic, 0, record(0, nil, []byte(v)))
	}
}

func TestRestoreCopiesRecordsAndConfigs(t *testing.T) {
	f := newFixture(t)
	id := f.topic("t", 2)
	for key, value := range map[string]string{
		"retention.ms": "5", "leader.replication.throttled.replicas": "0:1", "removed.key": "x", "table.enable": "true",
		"deletion.protection.enable": "true",
	} {
		f.apply(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "t", Name: key, Value: &value})
	}
	f.produce("t", "a", "b")
	f.backup("first")
	f.produce("t", "c")
	f.backup("second")
	f.apply(&wire.PartitionRecord{TopicId: id, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1, LeaderEpoch: 5000})

	result := f.restore(adminapi.RestoreTopic{Topic: "t", As: "newest"})
	if got, want := f.content(0), "a b c reset"; got != want {
		t.Errorf("partition 0 has %q, want %q", got, want)
	}
	if got := f.content(1); got != "" {
		t.Errorf("partition 1 has %q, want nothing", got)
	}
	if result.Partitions != 2 {
		t.Errorf("got %d partitions, want 2", result.Partitions)
	}
	if result.Backup.Name != "second" {
		t.Errorf(`restored the backup %q, want "second"`, result.Backup.Name)
	}
	r := f.created[0]
	if want := map[string]string{"retention.ms": "5", "deletion.protection.enable": "true"}; !maps.Equal(r.Configs, want) {
		t.Errorf("got the configs %v, want %v", r.Configs, want)
	}
	if len(result.Warnings) != 2 {
		t.Errorf("got the warnings %q, want 2", result.Warnings)
	}
	if r.LeaderEpoch <= 5000 {
		t.Errorf("got the leader epoch %d, want one above 5000", r.LeaderEpoch)
	}
	if r.TopicID == id {
		t.Errorf("the restored topic has the ID %v of the original, want a new one", id)
	}
	if f.restore(adminapi.RestoreTopic{Topic: "t", As: "older", At: "first"}); f.content(0) != "a b reset" {
		t.Errorf("from the first backup: %q", f.content(0))
	}
}

func TestOnlyPreparedCommitsAreCommitted(t *testing.T) {
	const ongoing, prepareAbort = 1, 3
	f := newFixture(t)
	f.topic("t", 2)
	for id := range int64(9) {
		f.append("t", 0, record(id+1, nil, []byte("x")))
	}
	f.transaction(1, producerEpoch, prepareCommit, 0, "t", 0)
	f.transaction(2, producerEpoch+1, prepareCommit, 2, "t", 0)
	f.transaction(3, producerEpoch, ongoing, 0, "t", 0)
	f.transaction(4, producerEpoch, prepareAbort, 0, "t", 0)
	f.transaction(5, producerEpoch, prepareCommit, 0, "t", 1)
	f.transaction(6, producerEpoch, prepareCommit, 0, "other", 0)
	f.transaction(7, producerEpoch+1, prepareCommit, 0, "t", 0) // a later incarnation of the producer
	f.transaction(8, producerEpoch, prepareCommit, 0, "t", 0)   // the previous transaction
	f.transaction(8, producerEpoch, ongoing, 0, "t", 0)
	f.backup("")
	f.restore(adminapi.RestoreTopic{Topic: "t", As: "new"})
	want := strings.Repeat("x ", 9) + "commit-1 commit-2 abort-3 abort-4 abort-5 abort-6 abort-7 abort-8 abort-9 reset"
	if got := f.content(0); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestPartialRestoresAreRejected(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.produce("t", "a", "b")
	f.append("t", 0, record(1, nil, []byte("open")))
	q := func(at string) adminapi.RestoreTopic { return adminapi.RestoreTopic{Topic: "t", As: "new", At: at} }
	f.rejects(q(""), "no backups")

	for _, topic := range []string{"t", metadata.TransactionTopic, metadata.OffsetsTopic} {
		f.backup(topic, func(d *catalog.Descriptor) { d.Complete, partitionIn(d, topic).Incomplete = false, true })
		request := q(topic)
		request.WithOffsets = topic == metadata.OffsetsTopic
		f.rejects(request, "lacks records of "+topic+"-0")
	}
	f.backup("excluded", func(d *catalog.Descriptor) {
		partitionIn(d, "t").Log, partitionIn(d, "t").Excluded = metadata.RemoteLog{}, true
	})
	f.rejects(q("excluded"), "backup.exclude.topics")

	firstObject := func(d *catalog.Descriptor) string {
		p := partitionIn(d, "t")
		for s := range f.storage.Log(storageID, p.Key, p.Log).Segments(t.Context()) {
			return s.Object.Name(storageID)
		}
		return ""
	}
	must(t, f.store.Delete(t.Context(), firstObject(f.backup("missing"))))
	f.rejects(q("missing"), "Backup missing is damaged. In t-0, offsets 0 to 0")
	salvaged := f.restore(adminapi.RestoreTopic{Topic: "t", As: "salvaged", At: "missing", AllowDamaged: true})
	if !strings.Contains(fmt.Sprint(salvaged.Warnings), "offsets 0 to 0") {
		t.Errorf("warnings: %q", salvaged.Warnings)
	}
	f.store.Object(firstObject(f.backup("corrupt", func(d *catalog.Descriptor) { d.Damaged = true })))[0]++
	f.rejects(q("corrupt"), "Backup corrupt is damaged")

	f.backup("intact")
	f.store.Inject = func(op objstoretest.Op, _ string) objstoretest.Fault {
		return objstoretest.Fault{Late: op == objstoretest.Put}
	}
	f.rejects(q("intact"), "Failed to restore t-0")
}

func TestInvalidRequestsAreRejected(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.backup("b")
	f.rejects(adminapi.RestoreTopic{Topic: "t"}, "Choose another name with --as")
	f.rejects(adminapi.RestoreTopic{Topic: "unknown"}, "Backup b has no topic unknown")
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "new", At: "unknown"}, "Failed to select a backup")
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "new", Deleted: true}, "No complete backup has a deleted topic")
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "new", Deleted: true, At: "b"}, "has not been deleted")
	f.rejects(adminapi.RestoreTopic{Topic: metadata.OffsetsTopic, As: "new"}, "internal topic")
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "a/b"}, "invalid")
	f.deleteTopic("t")
	f.topic("t", 1)
	f.rejects(adminapi.RestoreTopic{Topic: "t", Deleted: true}, "If clients have created it automatically")

	f.r.o.Controller.BrokerID = 2
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "new"}, "not the storage coordinator")
}

func TestOneRestoreRunsAtATime(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.commit(0, "g", 1)
	f.backup("")
	_, err := f.r.Restore(adminapi.RestoreTopic{Topic: "t", As: "a", WithOffsets: true}, func(string) bool {
		f.rejects(adminapi.RestoreTopic{Topic: "t", As: "b"}, "Another topic restore is running")
		return true
	})
	must(t, err)
	f.restore(adminapi.RestoreTopic{Topic: "t", As: "b"})
	f.r.Close()
	if _, err := f.r.Restore(adminapi.RestoreTopic{Topic: "t", As: "c"}, everyGroup); !errors.Is(err, wire.NotCoordinator) {
		t.Errorf("after Close: %v", err)
	}
}

func TestInterruptedRestoreIsResumed(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.topic("other", 1)
	f.produce("t", "a", "b")
	f.commit(0, "idle", 1)
	f.commit(0, "moved", 1)
	f.backup("first")
	q := adminapi.RestoreTopic{Topic: "t", As: "new", WithOffsets: true}
	f.lose = true
	if _, err := f.r.Restore(q, everyGroup); !errors.Is(err, wire.RequestTimedOut) {
		t.Fatal(err)
	}
	f.lose, f.offsets["moved 0"] = false, 2
	result := f.restore(q)
	if len(f.created) != 1 {
		t.Errorf("%d topics were created, want 1", len(f.created))
	}
	if got, want := fmt.Sprint(result.Groups, f.offsets), "[idle] map[idle 0:1 moved 0:2]"; got != want {
		t.Errorf("got the groups and offsets %s, want %s", got, want)
	}
	if len(result.Warnings) != 2 {
		t.Errorf("got the warnings %q, want 2", result.Warnings)
	}

	// The topic is not mistaken for the result of any other request.
	f.rejects(adminapi.RestoreTopic{Topic: "other", As: "new"}, "already exists")
	f.backup("second")
	f.rejects(q, "To resume that restore, use --at first")
	q.At = "first"
	f.apply(&wire.RestoredTopicRecord{TopicId: f.created[0].TopicID, Finished: true})
	f.rejects(q, "already exists")
	f.deleteTopic("new")
	if f.restore(q); f.created[1].TopicID == f.created[0].TopicID {
		t.Error("a topic ID was reused")
	}
}

func TestDeletedTopicsComeFromTheirNewestCompleteBackup(t *testing.T) {
	f := newFixture(t)
	list := func(name string) string {
		t.Helper()
		result, err := f.r.Topics(adminapi.BackupQuery{Name: name})
		must(t, err)
		var out []string
		for _, topic := range result.Topics {
			out = append(out, fmt.Sprint(topic.Topic, "@", topic.Backup.Name, ":", topic.Deleted))
		}
		return strings.Join(out, " ")
	}
	expect := func(name, want string) {
		t.Helper()
		if got := list(name); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for _, name := range []string{"early", "t", "kept"} {
		f.topic(name, 1)
	}
	f.produce("t", "first")
	f.backup("b1")
	f.deleteTopic("early")
	f.deleteTopic("t")
	f.topic("t", 1)
	f.produce("t", "second")
	f.backup("b2")
	expect("", "early@b1:true t@b1:true")
	f.produce("t", "more")
	b3 := f.backup("b3")
	f.backup("incomplete", func(d *catalog.Descriptor) { d.Complete = false })
	f.deleteTopic("t")
	f.backup("b4")
	expect("", "early@b1:true t@b3:true t@b1:true")
	expect("b2", "kept@b2:false t@b2:true")

	gets := f.store.Stats(objstoretest.Get)
	if list(""); f.store.Stats(objstoretest.Get) != gets {
		t.Error("the descriptors were read again")
	}
	if f.restore(adminapi.RestoreTopic{Topic: "t", Deleted: true, At: "b3"}); f.content(0) != "second more reset" {
		t.Errorf("restored %q", f.content(0))
	}
	f.apply(&wire.RemoveBackupRecord{Id: b3.ID})
	expect("", "early@b1:true t@b2:true t@b1:true")

	// An unreadable backup may be the newest one of the topic.
	must(t, f.store.Delete(t.Context(), catalog.DataObject(f.backup("lost").Backup).Name(storageID)))
	f.rejects(adminapi.RestoreTopic{Topic: "early", Deleted: true}, "Failed to read backup lost")
}

func TestRestoredTopicIsNoLongerListedAsDeleted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("restored", 1)
	f.topic("recreated", 1)
	f.backup("")
	f.deleteTopic("restored")
	f.deleteTopic("recreated")
	f.restore(adminapi.RestoreTopic{Topic: "restored", Deleted: true})
	f.topic("recreated", 1)

	deleted, err := f.r.Topics(adminapi.BackupQuery{})
	must(t, err)
	if len(deleted.Topics) != 1 || deleted.Topics[0].Topic != "recreated" {
		t.Errorf("got the deleted topics %+v, want only recreated", deleted.Topics)
	}
}
