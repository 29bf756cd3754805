package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// OffsetFetch returns committed offsets. It supports versions 1–10: version 2 adds all-topics requests and a top-level
// error, 5 leader epochs, 7 RequireStable, 8 multiple groups, 9 the member ID and epoch (ignored for classic groups),
// and 10 topic IDs.
//
// An unknown group is not an error; all its offsets are -1. If a client requires stable offsets (KIP-447), a partition
// with an offset in an open transaction gets UNSTABLE_OFFSET_COMMIT.
func (c *Coordinator) OffsetFetch(version int16, req *wire.OffsetFetchRequest) *wire.OffsetFetchResponse {
	if version < 8 {
		return c.fetchOne(version, req)
	}

	replies := make([]*shard.Reply[*wire.OffsetFetchResponseGroup], len(req.Groups))
	for i := range req.Groups {
		replies[i] = c.startFetch(version, &req.Groups[i], req.RequireStable)
	}

	resp := &wire.OffsetFetchResponse{Groups: make([]wire.OffsetFetchResponseGroup, len(replies))}
	for i, reply := range replies {
		resp.Groups[i] = *c.endFetch(version, &req.Groups[i], reply)
	}
	return resp
}

// fetchOne handles OffsetFetch versions before 8, which contain a single group and use different structs.
func (c *Coordinator) fetchOne(version int16, req *wire.OffsetFetchRequest) *wire.OffsetFetchResponse {
	one := wire.OffsetFetchRequestGroup{GroupId: req.GroupId, MemberEpoch: -1}
	// A null list requests all topics, so it must not become an empty one.
	if req.Topics != nil {
		one.Topics = make([]wire.OffsetFetchRequestTopics, len(req.Topics))
	}
	for i := range req.Topics {
		one.Topics[i] = wire.OffsetFetchRequestTopics{
			Name: req.Topics[i].Name, PartitionIndexes: req.Topics[i].PartitionIndexes,
		}
	}

	group := c.endFetch(version, &one, c.startFetch(version, &one, req.RequireStable))
	resp := &wire.OffsetFetchResponse{
		ErrorCode: group.ErrorCode, Topics: make([]wire.OffsetFetchResponseTopic, len(group.Topics)),
	}
	for i := range group.Topics {
		topic := &group.Topics[i]
		resp.Topics[i].Name = topic.Name
		resp.Topics[i].Partitions = make([]wire.OffsetFetchResponsePartition, len(topic.Partitions))
		for k := range topic.Partitions {
			resp.Topics[i].Partitions[k] = wire.OffsetFetchResponsePartition(topic.Partitions[k])
		}
	}
	return resp
}

// startFetch submits the read of one group's offsets. endFetch waits for the result.
func (c *Coordinator) startFetch(
	version int16, req *wire.OffsetFetchRequestGroup, requireStable bool,
) *shard.Reply[*wire.OffsetFetchResponseGroup] {
	c.resolveTopics(version, req.Topics)
	return shard.Start(c.partitions, req.GroupId, func(m *machine, op *shard.Operation, reply *shard.Reply[*wire.OffsetFetchResponseGroup]) {
		switch code := m.checkFetch(req); {
		case code != wire.None:
			reply.Value = fetchError(version, req, code)
		case req.Topics == nil:
			reply.Value = m.fetchAll(req.GroupId, requireStable)
		default:
			reply.Value = m.fetch(version, req, requireStable)
		}
		op.Respond(reply)
	})
}

// checkFetch rejects a consumer or streams group member with a stale epoch, because the partitions may have been
// reassigned since.
func (m *machine) checkFetch(req *wire.OffsetFetchRequestGroup) wire.ErrorCode {
	group := m.modernGroup(req.GroupId)
	// Admin clients and some consumers do not send a member epoch.
	if group == nil || group.share != nil || (lengthOf(req.MemberId) == 0 && req.MemberEpoch < 0) {
		return wire.None
	}

	if req.MemberId == nil {
		return wire.UnknownMemberId
	}
	mem := group.members[*req.MemberId]
	switch {
	case mem == nil:
		return wire.UnknownMemberId
	case mem.usesClassic() || req.MemberEpoch == mem.current.epoch:
		return wire.None
	}
	return wire.StaleMemberEpoch
}

// resolveTopics fills in the topic names or IDs that the request lacks. Without the ID, an offset of a deleted topic
// would apply to a new topic with the same name, and the consumer would skip records.
func (c *Coordinator) resolveTopics(version int16, topics []wire.OffsetFetchRequestTopics) {
	for i := range topics {
		requested := &topics[i]
		if version >= 10 {
			topic, _ := c.lookupTopic(true, "", requested.TopicId) // an unknown ID leaves the name empty, which fetch reports
			requested.Name = topic.Name
			continue
		}
		topic, _ := c.lookupTopic(false, requested.Name, wire.UUID{})
		requested.TopicId = topic.ID
	}
}

// endFetch waits for the result of startFetch and completes the group's response.
func (c *Coordinator) endFetch(
	version int16, req *wire.OffsetFetchRequestGroup, reply *shard.Reply[*wire.OffsetFetchResponseGroup],
) *wire.OffsetFetchResponseGroup {
	resp, code := reply.Wait()
	switch {
	case code != wire.None:
		return fetchError(version, req, fetchCode(code))
	case version >= 10 && req.Topics == nil:
		c.addTopicIDs(resp)
	}
	return resp
}

// addTopicIDs adds topic IDs to an all-topics response. Deleted topics are omitted.
func (c *Coordinator) addTopicIDs(resp *wire.OffsetFetchResponseGroup) {
	known, topics := resp.Topics[:0], c.opts.Topics()
	for i := range resp.Topics {
		if topic, ok := topics.TopicByName(resp.Topics[i].Name); ok {
			resp.Topics[i].TopicId = topic.ID
			known = append(known, resp.Topics[i])
		}
	}
	resp.Topics = known
}

// fetchError returns the response for a group that cannot be read. Version 1 can report the
// error only per partition.
func fetchError(version int16, req *wire.OffsetFetchRequestGroup, code wire.ErrorCode) *wire.OffsetFetchResponseGroup {
	resp := &wire.OffsetFetchResponseGroup{GroupId: req.GroupId, ErrorCode: code}
	if version >= 2 {
		return resp
	}

	noMetadata := new(string)
	for i := range req.Topics {
		topic := fetchedTopic(&req.Topics[i])
		for k, partition := range req.Topics[i].PartitionIndexes {
			topic.Partitions[k] = noOffset(partition, code, noMetadata)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// fetchedTopic returns a topic's response, with an entry to be filled in for each requested partition.
func fetchedTopic(req *wire.OffsetFetchRequestTopics) wire.OffsetFetchResponseTopics {
	return wire.OffsetFetchResponseTopics{
		Name: req.Name, TopicId: req.TopicId,
		Partitions: make([]wire.OffsetFetchResponsePartitions, len(req.PartitionIndexes)),
	}
}

// noOffset returns the response for a partition without a committed offset. metadata must point to "".
func noOffset(partition int32, code wire.ErrorCode, metadata *string) wire.OffsetFetchResponsePartitions {
	return wire.OffsetFetchResponsePartitions{
		PartitionIndex: partition, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: metadata, ErrorCode: code,
	}
}

func fetchedOffset(partition int32, c committedOffset) wire.OffsetFetchResponsePartitions {
	metadata := c.metadata
	return wire.OffsetFetchResponsePartitions{
		PartitionIndex: partition, CommittedOffset: c.offset, CommittedLeaderEpoch: c.leaderEpoch, Metadata: &metadata,
	}
}

// committedOffsets returns the group's offsets, or nil if the group does not exist.
func (m *machine) committedOffsets(groupID string) offsets {
	if stored := m.state.group(groupID); stored != nil {
		return stored.offsets
	}
	return nil
}

// hasPendingOffset reports whether an open transaction may change the offset.
func (m *machine) hasPendingOffset(groupID, topic string, partition int32) bool {
	stored := m.state.groups[groupID]
	return stored != nil && stored.pending.has(topic, partition)
}

// fetch returns the offsets of the requested partitions.
func (m *machine) fetch(version int16, req *wire.OffsetFetchRequestGroup, requireStable bool) *wire.OffsetFetchResponseGroup {
	committed, noMetadata := m.committedOffsets(req.GroupId), new(string)
	resp := &wire.OffsetFetchResponseGroup{
		GroupId: req.GroupId, Topics: make([]wire.OffsetFetchResponseTopics, len(req.Topics)),
	}

	for i := range req.Topics {
		requested := &req.Topics[i]
		topic, code := fetchedTopic(requested), wire.None
		if version >= 10 && requested.Name == "" {
			code = wire.UnknownTopicId
		}

		for k, partition := range requested.PartitionIndexes {
			offset, ok := committed.find(requested.Name, partition)
			switch {
			case code != wire.None:
				topic.Partitions[k] = noOffset(partition, code, noMetadata)
			case requireStable && m.hasPendingOffset(req.GroupId, requested.Name, partition):
				topic.Partitions[k] = noOffset(partition, wire.UnstableOffsetCommit, noMetadata)
			case ok && sameTopic(offset.topicID, requested.TopicId):
				topic.Partitions[k] = fetchedOffset(partition, offset)
			default:
				topic.Partitions[k] = noOffset(partition, wire.None, noMetadata)
			}
		}
		resp.Topics[i] = topic
	}
	return resp
}

// sameTopic reports whether a committed offset belongs to the requested topic and not to
// another of the same name. If either ID is unknown, it assumes the same topic.
func sameTopic(committed, requested wire.UUID) bool {
	return committed == requested || committed.IsZero() || requested.IsZero()
}

// fetchAll returns all offsets of the group, by topic and partition.
func (m *machine) fetchAll(groupID string, requireStable bool) *wire.OffsetFetchResponseGroup {
	committed, topics := m.committedOffsets(groupID), m.topics()
	resp := &wire.OffsetFetchResponseGroup{GroupId: groupID, Topics: make([]wire.OffsetFetchResponseTopics, 0, len(committed))}
	for _, name := range slices.Sorted(maps.Keys(committed)) {
		topic := wire.OffsetFetchResponseTopics{Name: name}
		current, _ := topics.TopicByName(name) // for an unknown topic, the zero ID matches every offset
		for _, partition := range slices.Sorted(maps.Keys(committed[name])) {
			if requireStable && m.hasPendingOffset(groupID, name, partition) {
				topic.Partitions = append(topic.Partitions, noOffset(partition, wire.UnstableOffsetCommit, new(string)))
			} else if c := committed[name][partition]; sameTopic(c.topicID, current.ID) {
				topic.Partitions = append(topic.Partitions, fetchedOffset(partition, *c))
			}
		}

		if len(topic.Partitions) > 0 {
			resp.Topics = append(resp.Topics, topic)
		}
	}
	return resp
}

// fetchCode translates an error code for OffsetFetch. Consumers before Kafka 3.9 treat COORDINATOR_NOT_AVAILABLE in
// that response as fatal.
func fetchCode(code wire.ErrorCode) wire.ErrorCode {
	if code == wire.CoordinatorNotAvailable {
		return wire.NotCoordinator
	}
	return code
}
