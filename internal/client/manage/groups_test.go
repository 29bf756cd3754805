package manage

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
)

func TestMemberLagIsUnknownWithoutOffsets(t *testing.T) {
	partition := func(n int32) clusterinfo.TopicPartition { return clusterinfo.TopicPartition{Topic: "t", Partition: n} }
	uncommitted, behind, current, offline := partition(0), partition(1), partition(2), partition(3)
	ends := &sampler.Ends{Topics: map[string][]sampler.PartitionEnds{"t": {{End: 10}, {End: 10}, {End: 10}, {End: -1}}}}
	commits := map[clusterinfo.TopicPartition]sampler.Commit{behind: {Offset: 3}, current: {Offset: 10}, offline: {Offset: 3}}
	for want, assigned := range map[int64][]clusterinfo.TopicPartition{
		-1: {uncommitted, offline}, 0: {current}, 7: {uncommitted, behind, current},
	} {
		group := &sampler.Group{Members: []sampler.Member{{Assigned: assigned}}, Commits: commits}
		if got := Members(group, ends)[0].Lag; int64(got) != want {
			t.Errorf("the lag of a member with %v is %d, want %d", assigned, got, want)
		}
	}
}

// The end offsets are sampled before the committed ones, so a healthy group can seem to be ahead of the log.
func TestOnlyAGroupAtRestIsBeyondTheEnd(t *testing.T) {
	ends := &sampler.Ends{Topics: map[string][]sampler.PartitionEnds{"t": {{End: 10}}}}
	for rate, warned := range map[float64]bool{0: true, 2: false} {
		commits := map[clusterinfo.TopicPartition]sampler.Commit{{Topic: "t"}: {Offset: 12, Out: rate}}
		row := OffsetRows(&sampler.Group{At: time.Unix(1, 0), Commits: commits}, ends)[0]
		if (row.Problem != "") != warned {
			t.Errorf("at %v records/s: %+v", rate, row)
		}
	}
}
