package metadata_test

import (
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestPointersSurviveSnapshotsAndAreRemovedWithTheirTopic(t *testing.T) {
	records := []wire.Record{&wire.StorageRecord{StorageId: wire.UUID{9}, Generation: 2, Version: 3, Tokens: []wire.UUID{{8}}}}
	var keys []metadata.PartitionID
	for i, name := range []string{"a", "b", "c"} {
		id := wire.UUID{byte(i + 1)}
		keys = append(keys, metadata.PartitionID{TopicID: id})
		records = append(records, &wire.TopicRecord{Name: name, TopicId: id},
			&wire.PartitionRecord{TopicId: id, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
			&wire.RemoteLogRecord{TopicId: id, StartOffset: 4, EndOffset: 4, Version: 1})
	}
	image, _, err := metadata.Empty().Apply(records, 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	editor := metadata.NewEditor(metadata.Empty())
	for r := range image.Records() {
		if err := editor.Apply(r); err != nil {
			t.Fatal(err)
		}
	}
	restored, _ := editor.Publish(1, 0)
	if d := metadata.Diff(image, restored); !d.Empty() {
		t.Errorf("a snapshot changed the image: %+v", d)
	}
	if d := metadata.Diff(metadata.Empty(), restored); !d.Storage || !slices.Equal(d.RemoteLogs, keys) {
		t.Errorf("difference from the empty image: %+v", d)
	}

	next, delta, err := image.Apply([]wire.Record{
		&wire.RemoveTopicRecord{TopicId: keys[0].TopicID}, &wire.RemoveRemoteLogsRecord{TopicId: keys[1].TopicID},
	}, 2, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := next.RemoteLog(keys[2].TopicID, 0); !ok {
		t.Error("the remote log of the untouched topic was removed")
	}
	if n := next.RemoteLogCount(); n != 1 {
		t.Errorf("the new image has %d remote logs, want 1", n)
	}
	if n := image.RemoteLogCount(); n != 3 {
		t.Errorf("the old image has %d remote logs, want 3", n)
	}
	if !slices.Equal(delta.RemoteLogs, keys[:2]) || len(delta.ChangedTopics) > 0 {
		t.Errorf("delta %+v", delta)
	}
	if _, _, err := next.Apply([]wire.Record{&wire.RemoteLogRecord{TopicId: keys[0].TopicID}}, 3, 0); err == nil {
		t.Error("a pointer for a deleted topic was applied")
	}
}
