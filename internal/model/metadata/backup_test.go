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
	if got, want := loaded.Backups(), []metadata.Backup{older, newer}; !slices.Equal(got, want) {
		t.Errorf("the snapshot has backups %+v, want %+v", got, want)
	}
	if got := loaded.Restore(); got != restore {
		t.Errorf("the snapshot has restore %+v, want %+v", got, restore)
	}
	if !loaded.RetentionSuspended(topic) {
		t.Error("retention is not suspended in the snapshot")
	}
	if !loaded.Restoring(topic, 0) {
		t.Error("partition 0 is not being restored in the snapshot")
	}
	if got := maps.Collect(loaded.SuspendedTopics())[topic]; len(got) != 1 {
		t.Errorf("the suspended topic has the entries %v in the snapshot, want 1", got)
	}
	diff := metadata.Diff(metadata.Empty(), loaded)
	if !diff.Restore {
		t.Error("the difference from the empty image lacks the restore")
	}
	if len(diff.Backups) != 2 {
		t.Errorf("the difference from the empty image has backups %v, want 2", diff.Backups)
	}
	if len(diff.RestoredTopics) != 1 {
		t.Errorf("the difference from the empty image has restored topics %v, want 1", diff.RestoredTopics)
	}

	next, d, err := image.Apply([]wire.Record{&wire.RemoveBackupRecord{Id: older.ID}, &wire.RemoveRemoteLogRecord{TopicId: topic}}, 2, 0)
	if err != nil {
		t.Fatal(err)
	}
	if got := next.Backups(); len(got) != 1 {
		t.Errorf("got backups %+v after the removal, want 1", got)
	}
	if next.Restoring(topic, 0) {
		t.Error("partition 0 is still being restored after its remote log was removed")
	}
	if len(d.Backups) != 1 {
		t.Errorf("the delta has backups %v, want 1", d.Backups)
	}
	if len(d.RemoteLogs) != 1 {
		t.Errorf("the delta has remote logs %v, want 1", d.RemoteLogs)
	}
	for _, r := range []wire.Record{&wire.RestoredTopicRecord{TopicId: topic, Finished: true}, &wire.RemoveTopicRecord{TopicId: topic}} {
		if next, d, err := image.Apply([]wire.Record{r}, 2, 0); err != nil {
			t.Errorf("%T: %v", r, err)
		} else if next.RetentionSuspended(topic) {
			t.Errorf("%T did not resume retention", r)
		} else if len(d.RestoredTopics) != 1 {
			t.Errorf("%T: the delta has restored topics %v, want 1", r, d.RestoredTopics)
		}
	}
}
