package controller

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Large clusters maintain an index from brokers to their partitions. Each broker then hosts only a small fraction of
// all partitions, and a full scan on every broker state change would dominate the controller's work. Below these
// thresholds the index has no benefit.
const (
	indexFromPartitions = 10_000
	indexFromBrokers    = 10
)

// brokerIndex maps a broker to the partitions that have a replica on it. It may contain stale entries, which are
// removed on lookup.
type brokerIndex struct {
	byBroker map[int32][]metadata.PartitionID
	entries  int
	// maxEntries is the size above which the index holds too many stale entries and is rebuilt on its next use.
	maxEntries int
}

// brokerPartition identifies a partition that has a replica on a given broker.
type brokerPartition struct {
	topic     *metadata.Topic
	partition int32
}

// record updates the index with an applied record.
func (h *brokerIndex) record(r wire.Record) {
	switch r := r.(type) {
	case *wire.PartitionRecord:
		h.add(metadata.PartitionID{TopicID: r.TopicId, Partition: r.PartitionId}, r.Replicas)
	case *wire.PartitionChangeRecord:
		h.add(metadata.PartitionID{TopicID: r.TopicId, Partition: r.PartitionId}, r.Replicas)
	}
}

func (h *brokerIndex) add(key metadata.PartitionID, replicas []int32) {
	for _, b := range replicas {
		h.byBroker[b] = append(h.byBroker[b], key)
	}
	h.entries += len(replicas)
}

// newBrokerIndex builds the index from all partitions.
func newBrokerIndex(image *metadata.Image) *brokerIndex {
	h := &brokerIndex{byBroker: make(map[int32][]metadata.PartitionID, image.BrokerCount())}
	for t := range image.Topics() {
		for id, p := range t.Partitions() {
			h.add(metadata.PartitionID{TopicID: t.ID, Partition: id}, p.Replicas)
		}
	}
	h.maxEntries = 2*h.entries + indexFromPartitions
	return h
}

// of returns the partitions that have a replica on the broker, in the order of the image, and
// removes stale entries.
func (h *brokerIndex) of(image *metadata.Image, broker int32) []brokerPartition {
	var found []brokerPartition
	for _, key := range h.byBroker[broker] {
		t := image.TopicByID(key.TopicID)
		if t == nil {
			continue
		}
		if p := t.Partition(key.Partition); p != nil && slices.Contains(p.Replicas, broker) {
			found = append(found, brokerPartition{t, key.Partition})
		}
	}

	slices.SortFunc(found, func(a, b brokerPartition) int {
		if a.topic != b.topic {
			return strings.Compare(a.topic.Name, b.topic.Name)
		}
		return cmp.Compare(a.partition, b.partition)
	})
	found = slices.Compact(found) // a replica that was removed and added again appears twice

	// The broker's entries are rewritten in place, without the stale ones.
	h.entries -= len(h.byBroker[broker]) - len(found)
	keys := h.byBroker[broker][:0]
	for _, f := range found {
		keys = append(keys, metadata.PartitionID{TopicID: f.topic.ID, Partition: f.partition})
	}
	h.byBroker[broker] = keys
	return found
}

// partitionsOf visits the partitions that have a replica on the broker, until visit returns false.
func (d *decision) partitionsOf(broker int32, visit func(t *metadata.Topic, id int32, p *metadata.Partition) (keepGoing bool)) {
	if d.image.PartitionCount() >= d.indexFrom && d.image.BrokerCount() >= min(indexFromBrokers, d.indexFrom) {
		if d.brokerIndex == nil || d.brokerIndex.entries > d.brokerIndex.maxEntries {
			d.brokerIndex = newBrokerIndex(d.image)
		}
		for _, h := range d.brokerIndex.of(d.image, broker) {
			if !visit(h.topic, h.partition, h.topic.Partition(h.partition)) {
				return
			}
		}
		return
	}

	for t := range d.image.Topics() {
		for id, p := range t.Partitions() {
			if slices.Contains(p.Replicas, broker) && !visit(t, id, p) {
				return
			}
		}
	}
}
