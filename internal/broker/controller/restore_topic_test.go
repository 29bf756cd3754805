package controller

import (
	"errors"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newTopicRestore returns a cluster in generation 3 with one backup, and a valid request.
func newTopicRestore(t *testing.T) (*tieredFixture, func() TopicRestore) {
	f := newTieredFixture(t)
	f.commit(0, 0)
	for range 3 {
		f.updateStorage(func(s *wire.StorageRecord) { s.Generation++ })
	}
	backup := metadata.Backup{ID: wire.UUID{7}, Complete: true}
	if _, err := decide(f.c, func(d *decision) (bool, error) { d.add(new(backup.Record())); return true, nil }); err != nil {
		t.Fatal(err)
	}
	return f, func() TopicRestore {
		return TopicRestore{
			BackupID: backup.ID, Name: "new", TopicID: wire.UUID{8}, Configs: map[string]string{"cleanup.policy": "compact"},
			ReplicationFactor: 3, LeaderEpoch: 9, Logs: []RemoteLogDocument{
				{StartOffset: 5, EndOffset: 5, LastEpoch: -1},
				{Manifest: ManifestDocument{Object: wire.UUID{9}, Generation: 2, Length: 1}, EndOffset: 10, LastEpoch: 8},
			},
		}
	}
}

func (f *tieredFixture) restoreTopic(r TopicRestore) (result TopicRestored, err error) {
	client := StorageClient{BrokerID: 1, BrokerEpoch: func() int64 { return f.epochs[1] },
		Send: func(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
			return f.c.ChangeStorage(Caller{}, req)
		}}
	err = client.Call(CreateRestoredTopic, r, &result)
	return result, err
}

func TestRestoredTopicIsCreatedWithItsPointers(t *testing.T) {
	f, valid := newTopicRestore(t)
	r := valid()
	r.ValidateOnly = true
	if _, err := f.restoreTopic(r); err != nil || f.image().TopicByName("new") != nil {
		t.Fatalf("validation: %v", err)
	}
	for range 2 { // the second request is a retry
		if result, err := f.restoreTopic(valid()); err != nil || result.ReplicationFactor != 2 {
			t.Fatalf("got %+v, %v", result, err)
		}
	}
	image := f.image()
	for i, want := range r.Logs {
		got, _ := image.RemoteLog(r.TopicID, int32(i))
		p := image.TopicByName("new").Partition(int32(i))
		if want.Version = got.Version; got != want.RemoteLog() {
			t.Errorf("partition %d has the pointer %+v, want %+v", i, got, want.RemoteLog())
		}
		if got.Version <= 0 {
			t.Errorf("partition %d has a pointer of version %d, want more than 0", i, got.Version)
		}
		if p.LeaderEpoch != 9 {
			t.Errorf("partition %d has the leader epoch %d, want 9", i, p.LeaderEpoch)
		}
		if len(p.Replicas) != 2 {
			t.Errorf("partition %d has %d replicas, want 2", i, len(p.Replicas))
		}
	}
	if !image.RetentionSuspended(r.TopicID) || image.Config(metadata.TopicResource, "new")["cleanup.policy"] != "compact" {
		t.Error("retention is not suspended, or the config is missing")
	}
	f.check()
}

func TestUnsafeTopicRestoresAreRejected(t *testing.T) {
	f, valid := newTopicRestore(t)
	for name, c := range map[string]struct {
		change func(*TopicRestore)
		want   wire.ErrorCode
	}{
		"deleted backup":      {func(r *TopicRestore) { r.BackupID[0]++ }, wire.InvalidUpdateVersion},
		"collectable segment": {func(r *TopicRestore) { r.Logs[1].Manifest.Generation = 1 }, wire.InvalidUpdateVersion},
		"future generation":   {func(r *TopicRestore) { r.Logs[1].Manifest.Generation = 4 }, wire.InvalidRequest},
		"invalid pointer":     {func(r *TopicRestore) { r.Logs[0].EndOffset++ }, wire.InvalidRequest},
		"old leader epoch":    {func(r *TopicRestore) { r.LeaderEpoch = 8 }, wire.InvalidRequest},
		"existing name":       {func(r *TopicRestore) { r.Name = "t" }, wire.TopicAlreadyExists},
		"existing ID":         {func(r *TopicRestore) { r.TopicID = f.key.TopicID }, wire.InvalidRequest},
		"internal topic":      {func(r *TopicRestore) { r.Name = metadata.OffsetsTopic }, wire.InvalidTopicException},
		"invalid name":        {func(r *TopicRestore) { r.Name = "a/b" }, wire.InvalidTopicException},
		"invalid config":      {func(r *TopicRestore) { r.Configs["remote.storage.enable"] = "true" }, wire.InvalidConfig},
		"no partitions":       {func(r *TopicRestore) { r.Logs = nil }, wire.InvalidPartitions},
		"too many partitions": {func(r *TopicRestore) { r.Logs = slices.Repeat(r.Logs, maxRecords/2) }, wire.PolicyViolation},
	} {
		r, end := valid(), f.log.End()
		c.change(&r)
		if _, err := f.restoreTopic(r); !errors.Is(err, c.want) || f.log.End() != end {
			t.Fatalf("%s: %v, want %s", name, err, c.want.Name())
		}
	}
	f.join(3, false)
	if _, err := f.restoreTopic(valid()); !errors.Is(err, wire.InvalidConfig) {
		t.Errorf("a broker without a store: %v", err)
	}
}

func TestLargestTopicCanBeRestored(t *testing.T) {
	f, valid := newTopicRestore(t)
	r := valid()
	r.Logs = slices.Repeat(r.Logs[1:], maxRecords-2)
	if _, err := f.restoreTopic(r); err != nil || f.image().RemoteLogCount() != 1+len(r.Logs) {
		t.Errorf("%d pointers, %v", f.image().RemoteLogCount(), err)
	}
}
