package controller

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestPartitionsMustFitIntoMemory(t *testing.T) {
	f := newFixtureWith(t, func(o *Options) { o.Stored = fair.NewStateBudget(12 * replicaBytes) })
	f.start(1)
	f.create("t", 4, 1)
	created, err := f.c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{
		{Name: "fits", NumPartitions: 6, ReplicationFactor: 1}, {Name: "extra", NumPartitions: 1, ReplicationFactor: 1},
	}})
	if err != nil {
		t.Fatal(err)
	}
	f.expectCode("the topic that fits", created.Topics[0].ErrorCode, wire.None)
	f.expectCode("the extra topic", created.Topics[1].ErrorCode, wire.PolicyViolation)
	grown, err := f.c.CreatePartitions(Caller{}, &wire.CreatePartitionsRequest{
		Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: "t", Count: 5}},
	})
	if err != nil || grown.Results[0].ErrorCode != wire.PolicyViolation {
		t.Errorf("adding a partition: %s, %v", describe(grown), err)
	}
	f.create(metadata.OffsetsTopic, 50, 1)
}

func TestConfigsMustFitIntoMemory(t *testing.T) {
	f := newFixtureWith(t, func(o *Options) { o.Stored = fair.NewStateBudget(46_000) })
	f.start(1)
	create := func(name string, entries int, want wire.ErrorCode) {
		t.Helper()
		created, err := f.c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{{
			Name: name, NumPartitions: 1, ReplicationFactor: 1, Configs: []wire.CreateTopicsRequestCreatableTopicConfig{
				{Name: "leader.replication.throttled.replicas", Value: new(strings.Repeat("0:1,", entries) + "0:1")},
			},
		}}})
		if err != nil || created.Topics[0].ErrorCode != want {
			t.Fatalf("%s: %s, %v", name, describe(created), err)
		}
	}
	create("large", 1200, wire.None)
	create("second", 1000, wire.PolicyViolation)
	create("usual", 100, wire.None)
	if _, err := f.c.DeleteTopics(Caller{}, &wire.DeleteTopicsRequest{TopicNames: []string{"large"}}); err != nil {
		t.Fatal(err)
	}
	create("second", 1000, wire.None)
}
