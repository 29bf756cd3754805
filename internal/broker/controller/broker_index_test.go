package controller

import (
	"fmt"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// enableIndex enables the broker index for small clusters.
func (f *fixture) enableIndex(from int) {
	f.t.Helper()
	_, err := decide(f.c, func(d *decision) (int, error) {
		d.indexFrom = from
		return 0, nil
	})
	if err != nil {
		f.t.Fatal(err)
	}
}

// brokerIndex returns the partitions of a broker in the same way as decisions find them.
func (f *fixture) brokerIndex(broker int32) []string {
	f.t.Helper()
	all, err := decide(f.c, func(d *decision) (all []string, err error) {
		d.partitionsOf(broker, func(t *metadata.Topic, id int32, p *metadata.Partition) bool {
			all = append(all, fmt.Sprintf("%s-%d %p", t.Name, id, p))
			return true
		})
		return all, nil
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return all
}

// checkIndex compares the index with a scan of all partitions.
func (f *fixture) checkIndex(brokers int32) {
	f.t.Helper()
	for id := int32(1); id <= brokers; id++ {
		var all []string
		for t := range f.image().Topics() {
			for n, p := range t.Partitions() {
				if slices.Contains(p.Replicas, id) {
					all = append(all, fmt.Sprintf("%s-%d %p", t.Name, n, p))
				}
			}
		}
		if found := f.brokerIndex(id); !slices.Equal(found, all) {
			f.t.Fatalf("broker %d: got %v, want %v", id, found, all)
		}
	}
}

func TestBrokerIndex(t *testing.T) {
	f := newFixture(t)
	f.start(4)
	f.enableIndex(0)
	index := func() *brokerIndex {
		h, err := decide(f.c, func(d *decision) (*brokerIndex, error) { return d.brokerIndex, nil })
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	for _, name := range []string{"b", "a", "c"} {
		f.create(name, 3, 2)
		f.checkIndex(4)
	}
	made := index()
	move := func(to ...int32) {
		t.Helper()
		resp, err := f.c.AlterPartitionReassignments(Caller{}, &wire.AlterPartitionReassignmentsRequest{
			AllowReplicationFactorChange: true,
			Topics: []wire.AlterPartitionReassignmentsRequestReassignableTopic{{Name: "a",
				Partitions: []wire.AlterPartitionReassignmentsRequestReassignablePartition{{PartitionIndex: 1, Replicas: to}}}},
		})
		if err != nil || resp.Responses[0].Partitions[0].ErrorCode != wire.None {
			t.Fatalf("%+v, %v", resp, err)
		}
		f.checkIndex(4)
	}
	p := f.image().TopicByName("a").Partition(1)
	old := slices.Clone(p.Replicas)
	move(append(slices.Clone(old), free(p, 1, 4))...)
	move(old...)
	move(append(slices.Clone(old), free(p, 1, 4))...) // adds the same replica again
	if _, err := f.c.DeleteTopics(Caller{Version: 5}, &wire.DeleteTopicsRequest{TopicNames: []string{"b"}}); err != nil {
		t.Fatal(err)
	}
	f.checkIndex(4)
	f.create("b", 5, 3) // recreates the topic
	f.checkIndex(4)
	if index() != made {
		t.Error("the index was made again")
	}
}

// Repeatedly creating and deleting topics must not make the index grow.
func TestBrokerIndexDropsStaleEntries(t *testing.T) {
	f := newFixture(t, "broker.session.timeout.ms=86400000") // the brokers send no heartbeats
	f.start(3)
	f.enableIndex(0)
	f.create("stays", 1, 3)
	f.brokerIndex(1)
	for i := range 20 {
		name := fmt.Sprint("t", i)
		f.create(name, 1000, 3)
		if _, err := f.c.DeleteTopics(Caller{Version: 5}, &wire.DeleteTopicsRequest{TopicNames: []string{name}}); err != nil {
			t.Fatal(err)
		}
		f.checkIndex(1) // entries for broker 1 are removed on lookup; brokers 2 and 3 are never looked up
	}
	entries, err := decide(f.c, func(d *decision) (int, error) { return d.brokerIndex.entries, nil })
	if err != nil {
		t.Fatal(err)
	}
	if entries > indexFromPartitions+3000 {
		t.Errorf("%d entries for 1 partition", entries)
	}
}

// Small clusters do not build an index.
func TestBrokerIndexThreshold(t *testing.T) {
	f := newFixture(t)
	f.start(3)
	f.create("t", 1000, 3)
	f.brokerIndex(1)
	if h, err := decide(f.c, func(d *decision) (*brokerIndex, error) { return d.brokerIndex, nil }); err != nil || h != nil {
		t.Errorf("an index is kept: %v, %v", h, err)
	}
}
