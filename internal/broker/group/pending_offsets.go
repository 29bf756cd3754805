package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Offsets committed in a transaction are pending until the transaction's marker arrives, and take effect only if it
// commits (KIP-98). Of two offsets for one partition, the one whose record is later in the log wins, regardless of
// which took effect later, because that is the record that compaction retains.

// pendingOffset is an offset of an open transaction.
type pendingOffset struct {
	producerID   int64
	recordOffset int64
	committedOffset
}

// pendingOffsets holds the pending offsets of one group, by topic and partition.
type pendingOffsets map[string]map[int32][]pendingOffset

// has reports whether an open transaction may change the partition's offset.
func (p pendingOffsets) has(topic string, partition int32) bool { return len(p[topic][partition]) > 0 }

// set replaces the list of a partition, and removes the entry if it is empty.
func (p pendingOffsets) set(topic string, partition int32, list []pendingOffset) {
	if len(list) > 0 {
		if p[topic] == nil {
			p[topic] = map[int32][]pendingOffset{}
		}
		p[topic][partition] = list
		return
	}
	delete(p[topic], partition)
	if len(p[topic]) == 0 {
		delete(p, topic)
	}
}

// addPending adds an offset of an open transaction.
func (s *state) addPending(key *wire.OffsetCommitKey, offset pendingOffset) {
	stored := s.ensure(key.Group)
	if stored.pending == nil {
		stored.pending = pendingOffsets{}
	}

	// A producer has at most one pending offset per partition: its latest.
	list := slices.DeleteFunc(slices.Clone(stored.pending[key.Topic][key.Partition]), func(old pendingOffset) bool {
		return old.producerID == offset.producerID
	})
	stored.pending.set(key.Topic, key.Partition, append(list, offset))

	if s.transactions[offset.producerID] == nil {
		s.transactions[offset.producerID] = map[string]struct{}{}
	}
	s.transactions[offset.producerID][key.Group] = struct{}{}
}

// dropOlderPending drops the pending offsets of a partition that are older than a committed record.
func (gs *groupState) dropOlderPending(topic string, partition int32, recordOffset int64) {
	list := gs.pending[topic][partition]
	if len(list) == 0 {
		return
	}
	gs.pending.set(topic, partition, slices.DeleteFunc(slices.Clone(list), func(p pendingOffset) bool {
		return p.recordOffset < recordOffset
	}))
}

// endTransaction commits or drops the producer's pending offsets.
func (s *state) endTransaction(marker *shard.Txn) {
	groups := s.transactions[marker.ProducerID]
	delete(s.transactions, marker.ProducerID)

	for id := range groups {
		stored := s.groups[id]
		if stored == nil {
			continue
		}

		for topic, partitions := range stored.pending {
			for partition, list := range partitions {
				i := slices.IndexFunc(list, func(p pendingOffset) bool { return p.producerID == marker.ProducerID })
				if i < 0 {
					continue
				}

				ended := list[i]
				stored.pending.set(topic, partition, slices.Delete(slices.Clone(list), i, i+1))
				// Had a later record taken effect, it would have dropped this pending offset.
				if marker.Kind == shard.Commits {
					s.setOffset(stored, topic, partition, ended.recordOffset, ended.committedOffset)
				}
			}
		}

		s.forgetIfEmpty(id, stored)
	}
}

// eachPartition calls fn for every partition with a committed or pending offset, until it returns
// false.
func (gs *groupState) eachPartition(fn func(topic string, partition int32) bool) {
	for topic, partitions := range gs.offsets {
		for partition := range partitions {
			if !fn(topic, partition) {
				return
			}
		}
	}

	for topic, partitions := range gs.pending {
		for partition := range partitions {
			if _, committed := gs.offsets.find(topic, partition); !committed && !fn(topic, partition) {
				return
			}
		}
	}
}
