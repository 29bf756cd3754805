package topicrestore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/share"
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

func (f *fixture) storeCompleted(original share.Progress) (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.progressErrors) > 0 {
		err, f.progressErrors = f.progressErrors[0], f.progressErrors[1:]
		return err
	}
	f.progress = append(f.progress, original)
	return nil
}

func accepted(offset int64) share.StoredRange {
	return share.StoredRange{FirstOffset: offset, LastOffset: offset, DeliveryState: 2, DeliveryCount: 1}
}

// snapshotRecord and updateRecord return records about partition 0 of a topic, with the start offset 0 and some accepted offsets.
func snapshotRecord(name string, topic wire.UUID, offsets ...int64) (key, value []byte) {
	var snapshot wire.ShareSnapshotValue
	for _, offset := range offsets {
		snapshot.StateBatches = append(snapshot.StateBatches, wire.ShareSnapshotValueStateBatch(accepted(offset)))
	}
	key = wire.AppendCoordinatorKey(nil, &wire.ShareSnapshotKey{GroupId: name, TopicId: topic})
	return key, wire.AppendCoordinatorValue(nil, &snapshot, 0)
}

func updateRecord(name string, topic wire.UUID, offset int64) (key, value []byte) {
	update := wire.ShareUpdateValue{StateBatches: []wire.ShareUpdateValueStateBatch{wire.ShareUpdateValueStateBatch(accepted(offset))}}
	return wire.AppendCoordinatorKey(nil, &wire.ShareUpdateKey{GroupId: name, TopicId: topic}), wire.AppendCoordinatorValue(nil, &update, 0)
}

func TestShareGroupsGetTheirFinishedJobsAtTheCheckpoint(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id := f.topic("t", 1)
	f.topic(metadata.ShareStateTopic, 1)
	for range 5 {
		f.append("t", 0, record(0, nil, []byte("job")))
	}

	log := func(key, value []byte) { f.append(metadata.ShareStateTopic, 0, record(0, key, value)) }
	log(snapshotRecord("workers", id, 1))
	log(snapshotRecord("workers", id, 2)) // the offsets were reset
	log(updateRecord("workers", id, 4))
	log(updateRecord("workers", wire.UUID{99}, 1))
	log(snapshotRecord("secret", id, 1))
	f.backup("")
	log(updateRecord("workers", id, 3))

	f.progressErrors = []error{wire.CoordinatorNotAvailable}
	result, err := f.r.Restore(adminapi.RestoreTopic{Topic: "t", As: "new", WithOffsets: true}, func(g string) bool { return g != "secret" })
	must(t, err)
	want := []share.Progress{
		{Group: "workers", Topic: f.image().TopicByName("new").ID, End: 5, Ranges: []share.StoredRange{accepted(2), accepted(4)}},
	}
	if diff := cmp.Diff(want, f.progress); diff != "" {
		t.Errorf("the progress differs (-want +got):\n%s", diff)
	}
	if want := []string{"workers"}; !slices.Equal(result.Groups, want) {
		t.Errorf("got the groups %v, want %v", result.Groups, want)
	}
}

// With only its later ranges, a key would repeat a job without its successors.
func TestSharePartitionWithoutRoomKeepsNoRanges(t *testing.T) {
	t.Parallel()
	id := wire.UUID{1}
	replay := newShareReplay(id, new(int), 3)
	apply := func(key, value []byte) { must(t, replay.apply(0, key, value)) }
	apply(snapshotRecord("small", id, 1))
	apply(snapshotRecord("small", id, 1))
	apply(snapshotRecord("large", id, 1, 3))
	apply(updateRecord("large", id, 5))
	apply(updateRecord("large", id, 7))
	apply(updateRecord("small", id, 3))

	want := map[offsetKey][]share.StoredRange{{group: "small"}: {accepted(1), accepted(3)}}
	if diff := cmp.Diff(want, replay.ranges); diff != "" {
		t.Errorf("the ranges differ (-want +got):\n%s", diff)
	}
	if len(replay.values) != 2 {
		t.Errorf("got the start offsets %v, want those of both groups", replay.values)
	}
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
