package topicrestore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (f *fixture) storeStarts(_ int32, req group.MirroredOffsets) (skipped string, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if req.Group == "active" {
		return "the share group has members", nil
	}
	for _, o := range req.Offsets {
		f.offsets[fmt.Sprint(req.Group, " ", o.Partition)] = o.Offset
	}
	return "", nil
}

func TestShareGroupsGetTheirStartOffsetsAtTheCheckpoint(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id := f.topic("t", 1)
	f.topic(metadata.ShareStateTopic, 1)
	for range 5 {
		f.append("t", 0, record(0, nil, []byte("job")))
	}

	log := func(key wire.Record, value []byte) {
		f.append(metadata.ShareStateTopic, 0, record(0, wire.AppendCoordinatorKey(nil, key), value))
	}
	snapshot := func(name string, topic wire.UUID, partition int32, start int64) {
		log(&wire.ShareSnapshotKey{GroupId: name, TopicId: topic, Partition: partition},
			wire.AppendCoordinatorValue(nil, &wire.ShareSnapshotValue{StartOffset: start}, 0))
	}
	update := func(name string, start int64) {
		log(&wire.ShareUpdateKey{GroupId: name, TopicId: id}, wire.AppendCoordinatorValue(nil, &wire.ShareUpdateValue{StartOffset: start}, 0))
	}
	for _, name := range []string{"updated", "rewound", "deleted", "active", "secret"} {
		snapshot(name, id, 0, 1)
		update(name, 3)
	}
	update("updated", -1) // leaves the start offset as it is
	snapshot("updated", id, 1, 4)
	snapshot("updated", wire.UUID{99}, 0, 4)
	snapshot("rewound", id, 0, 2)
	log(&wire.ShareSnapshotKey{GroupId: "deleted", TopicId: id}, nil)
	update("deleted", 4)
	snapshot("unread", id, 0, -1)
	snapshot("ahead", id, 0, 9)
	f.backup("")
	update("updated", 5)

	result, err := f.r.Restore(adminapi.RestoreTopic{Topic: "t", As: "new", WithOffsets: true}, func(g string) bool { return g != "secret" })
	must(t, err)
	if got, want := fmt.Sprint(f.offsets), "map[ahead 0:5 rewound 0:2 updated 0:3]"; got != want {
		t.Errorf("start offsets:\ngot  %s\nwant %s", got, want)
	}
	if want := []string{"ahead", "rewound", "updated"}; !slices.Equal(result.Groups, want) {
		t.Errorf("got the groups %v, want %v", result.Groups, want)
	}
	if want := "Group active: the share group has members."; !slices.Contains(result.Warnings, want) {
		t.Errorf("got the warnings %q, want %q among them", result.Warnings, want)
	}
}
