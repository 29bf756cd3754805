package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

func TestPartitionsMustFitIntoMemory(t *testing.T) {
	f := newFixtureWith(t, func(o *Options) { o.ReplicaCapacity = 10 * replicaBytes })
	f.start(1)
	f.create("t", 4, 1)
	created, err := f.c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{
		{Name: "fits", NumPartitions: 6, ReplicationFactor: 1}, {Name: "extra", NumPartitions: 1, ReplicationFactor: 1},
	}})
	if err != nil || created.Topics[0].ErrorCode != wire.None || created.Topics[1].ErrorCode != wire.PolicyViolation {
		t.Errorf("creating topics: %s, %v", describe(created), err)
	}
	grown, err := f.c.CreatePartitions(Caller{}, &wire.CreatePartitionsRequest{
		Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: "t", Count: 5}},
	})
	if err != nil || grown.Results[0].ErrorCode != wire.PolicyViolation {
		t.Errorf("adding a partition: %s, %v", describe(grown), err)
	}
	f.create(metadata.OffsetsTopic, 50, 1)
}
