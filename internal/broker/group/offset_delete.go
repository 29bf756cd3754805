package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// OffsetDelete deletes committed offsets (version 0). Offsets of topics to which the group is subscribed are not
// deleted and get GROUP_SUBSCRIBED_TO_TOPIC.
func (c *Coordinator) OffsetDelete(req *wire.OffsetDeleteRequest) *wire.OffsetDeleteResponse {
	if req.GroupId == "" {
		return &wire.OffsetDeleteResponse{ErrorCode: wire.InvalidGroupId}
	}

	resp := &wire.OffsetDeleteResponse{Topics: make([]wire.OffsetDeleteResponseTopic, len(req.Topics))}
	var items []deleteItem
	for i := range req.Topics {
		items = c.resolveDelete(&req.Topics[i], &resp.Topics[i], items)
	}

	// The first operation runs even without items, so that the errors of the group are reported.
	for first := true; first || len(items) > 0; first = false {
		batchSize := c.tombstonesPerBatch(req.GroupId, items)
		result, code := shard.Execute(c.partitions, req.GroupId, func(m *machine, op *shard.Operation) *deleteResult {
			return m.deleteOffsets(op, req.GroupId, items[:batchSize])
		})
		if code == wire.None {
			code = result.code
		}
		if code != wire.None {
			return &wire.OffsetDeleteResponse{ErrorCode: code}
		}

		for i, c := range result.codes {
			*items[i].code = c
		}
		items = items[batchSize:]
	}
	return resp
}

// deleteItem is a partition whose offset is to be deleted, with a pointer to its result.
type deleteItem struct {
	topic     string
	partition int32
	code      *wire.ErrorCode
}

// deleteResult holds the results of the items.
type deleteResult struct {
	code  wire.ErrorCode // applies to the whole request
	codes []wire.ErrorCode
}

// resolveDelete prepares the response for one topic and adds its existing partitions to the items.
func (c *Coordinator) resolveDelete(
	req *wire.OffsetDeleteRequestTopic, resp *wire.OffsetDeleteResponseTopic, items []deleteItem,
) []deleteItem {
	resp.Name = req.Name
	resp.Partitions = make([]wire.OffsetDeleteResponsePartition, len(req.Partitions))
	topic, missing := c.lookupTopic(false, req.Name, wire.ZeroUUID)

	for i := range req.Partitions {
		partition, out := req.Partitions[i].PartitionIndex, &resp.Partitions[i]
		out.PartitionIndex = partition
		if missing != wire.None || partition < 0 || partition >= topic.Partitions {
			out.ErrorCode = wire.UnknownTopicOrPartition
			continue
		}
		items = append(items, deleteItem{topic.Name, partition, &out.ErrorCode})
	}
	return items
}

// tombstonesPerBatch returns how many of the items fit into one batch, at least one if there
// are any.
func (c *Coordinator) tombstonesPerBatch(groupID string, items []deleteItem) int {
	size, limit := batchOverheadBytes, c.opts.MaxMessageBytes()
	for i := range items {
		size += tombstoneBytes(groupID, items[i].topic)
		if size > limit && i > 0 {
			return i
		}
	}
	return len(items)
}

// tombstoneBytes returns an upper bound for the size of an offset's tombstone.
func tombstoneBytes(groupID, topic string) int {
	// The key has the record type, the group ID and the topic name with their lengths, and the partition.
	return recordOverheadBytes + 2 + 2 + len(groupID) + 2 + len(topic) + 4
}

// deleteOffsets handles the items of an OffsetDelete.
func (m *machine) deleteOffsets(op *shard.Operation, groupID string, items []deleteItem) *deleteResult {
	group := m.groupKind(groupID)
	switch {
	case group == nil, group.status().groupType == shareType:
		return &deleteResult{code: wire.GroupIdNotFound}
	case group.status().opaque:
		return &deleteResult{code: wire.NonEmptyGroup}
	}

	result := &deleteResult{codes: make([]wire.ErrorCode, len(items))}
	committed := m.committedOffsets(groupID)
	for i := range items {
		if group.subscribesTo(items[i].topic) {
			result.codes[i] = wire.GroupSubscribedToTopic
			continue
		}
		// A tombstone also drops the pending offsets of open transactions.
		topic, partition := items[i].topic, items[i].partition
		if _, ok := committed.find(topic, partition); ok || m.hasPendingOffset(groupID, topic, partition) {
			op.Append(offsetTombstone(groupID, topic, partition))
		}
	}
	return result
}
