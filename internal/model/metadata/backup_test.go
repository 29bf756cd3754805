package metadata_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestBackupsAndRestoresSurviveSnapshots(t *testing.T) {
	topic := wire.UUID{1}
	// The clock was set back between the two backups.
	older := metadata.Backup{ID: wire.UUID{3}, Generation: 1, Length: 2, Name: "a", TimeMs: 90, Complete: true}
	newer := metadata.Backup{ID: wire.UUID{2}, Generation: 2, Length: 3, TimeMs: 10, Damaged: true}
	restore := metadata.Restore{BackupID: wire.UUID{4}, BackupTimeMs: 5, SourceURL: "file:///x", SourceID: wire.UUID{6}, SourceGeneration: 7,
		HoldID: wire.UUID{8}, LeaderEpoch: 9, Lazy: true}
	image, _, err := metadata.Empty().Apply([]wire.Record{
		&wire.TopicRecord{Name: "t", TopicId: topic}, &wire.PartitionRecord{TopicId: topic, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
		&wire.RemoteLogRecord{TopicId: topic, Version: 1}, &wire.RestoredTopicRecord{TopicId: topic, Inherited: []string{"k"}},
		new(older.Record()), new(newer.Record()), new(restore.Record()),
	}, 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	editor := metadata.NewEditor(metadata.Empty())
	for r := range image.Records() {
		if err := editor.Apply(r); err != nil {
			t.Fatal(err)
		}
	}
	loaded, _ := editor.Publish(1, 0)
	if !slices.Equal(loaded.Backups(), []metadata.Backup{older, newer}) || loaded.Restore() != restore ||
		!loaded.RetentionSuspended(topic) || !loaded.Restoring(topic, 0) || len(maps.Collect(loaded.SuspendedTopics())[topic]) != 1 {
		t.Errorf("the snapshot has backups %+v and restore %+v", loaded.Backups(), loaded.Restore())
	}
	if d := metadata.Diff(metadata.Empty(), loaded); !d.Restore || len(d.Backups) != 2 || len(d.RestoredTopics) != 1 {
		t.Errorf("difference from the empty image: %+v", d)
	}

	next, d, err := image.Apply([]wire.Record{&wire.RemoveBackupRecord{Id: older.ID}, &wire.RemoveRemoteLogRecord{TopicId: topic}}, 2, 0)
	if err != nil || len(next.Backups()) != 1 || next.Restoring(topic, 0) || len(d.Backups) != 1 || len(d.RemoteLogs) != 1 {
		t.Errorf("delta %+v, %v", d, err)
	}
	for _, r := range []wire.Record{&wire.RestoredTopicRecord{TopicId: topic, Finished: true}, &wire.RemoveTopicRecord{TopicId: topic}} {
		if next, d, err := image.Apply([]wire.Record{r}, 2, 0); err != nil || next.RetentionSuspended(topic) || len(d.RestoredTopics) != 1 {
			t.Errorf("%T did not resume retention: %v", r, err)
		}
	}
}
