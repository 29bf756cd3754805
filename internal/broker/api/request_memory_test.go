package api

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRepeatedPartitionsAreDescribedOnce(t *testing.T) {
	topic := func(partitions ...int32) []wire.OffsetFetchRequestTopics {
		return []wire.OffsetFetchRequestTopics{{Name: "t", PartitionIndexes: partitions}}
	}
	req := &wire.OffsetFetchRequest{Groups: []wire.OffsetFetchRequestGroup{
		{GroupId: "g", Topics: topic(0, 0, 1)}, {GroupId: "g", MemberEpoch: 1, Topics: topic(1, 2)}, {GroupId: "h", Topics: topic(0)},
		{GroupId: "g"}, {GroupId: "g", MemberEpoch: 1},
	}}
	dropRepeatedPartitions(req)
	if len(req.Groups) != 4 {
		t.Fatalf("got %d groups, want 4", len(req.Groups))
	}
	for i, want := range []int{2, 1, 1} {
		if got := req.Groups[i].Topics[0].PartitionIndexes; len(got) != want {
			t.Errorf("group %d has the partitions %v, want %d", i, got, want)
		}
	}
}
