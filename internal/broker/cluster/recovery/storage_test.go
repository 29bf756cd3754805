package recovery

import (
	"testing"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRecoveryDistrustsTheStorageState(t *testing.T) {
	topic := wire.UUID{1}
	image, _, err := metadata.Empty().Apply([]wire.Record{
		&wire.TopicRecord{Name: "t", TopicId: topic},
		&wire.PartitionRecord{TopicId: topic, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
		&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "t", Name: "remote.storage.enable", Value: new("true")},
		&wire.StorageRecord{StorageId: wire.UUID{2}, Generation: 7, Tokens: []wire.UUID{{3}}, StoreId: wire.UUID{4}},
		&wire.RemoteLogRecord{TopicId: topic, Version: 1},
	}, 5, 1)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // a second recovery must not narrow the search
		r := newReplay()
		read := func(each func([]byte) error) error { return writeRecovered(image, nil, 0, each) }
		if err := r.Snapshot(quorum.SnapshotID{EndOffset: 9}, read); err != nil {
			t.Fatal(err)
		}
		image = r.image
		p, _ := image.RemoteLog(topic, 0)
		if p.StaleGeneration != 8 {
			t.Errorf("the stale generation is %d, want 8", p.StaleGeneration)
		}
		s := image.Storage()
		if len(s.Tokens) > 0 {
			t.Errorf("got the tokens %v, want none", s.Tokens)
		}
		if s.Generation < generationGap {
			t.Errorf("the generation is %d, want at least %d", s.Generation, generationGap)
		}
		if want := (wire.UUID{4}); s.StoreID != want {
			t.Errorf("the store ID is %v, want %v", s.StoreID, want)
		}
	}
}
