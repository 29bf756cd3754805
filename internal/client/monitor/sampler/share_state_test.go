package sampler

import (
	"testing"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// A group's offsets and the metadata are sampled separately, so they can disagree about the number of partitions.
func TestReturnedOmitsPartitionsThatTheMetadataLacks(t *testing.T) {
	f := newGroupFixture(t)
	meta := *f.Meta.Newest.Load()
	meta.Topics = map[string]*clusterinfo.Topic{"jobs": {Name: "jobs", Partitions: make([]clusterinfo.Partition, 1)}}
	f.Meta.Newest.Store(&meta)

	returned, err := f.Returned(t.Context(), "a", []clusterinfo.TopicPartition{{Topic: "jobs", Partition: 1}})
	if err != nil || len(returned) != 0 {
		t.Errorf("got %v, %v; want no counts and no error", returned, err)
	}
}
