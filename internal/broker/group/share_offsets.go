package group

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A share group's offsets are the start offsets of its share partitions, below which all records have completed
// delivery. They are stored by the share coordinators.

// DescribeShareGroupOffsets returns the start offsets of share groups. It supports versions 0–1; version 1 adds the
// lag, which excludes records that have completed delivery or were deleted. If no topics are given, it returns all topics for which the
// group has state.
func (c *Coordinator) DescribeShareGroupOffsets(req *wire.DescribeShareGroupOffsetsRequest) *wire.DescribeShareGroupOffsetsResponse {
	resp := &wire.DescribeShareGroupOffsetsResponse{Groups: make([]wire.DescribeShareGroupOffsetsResponseGroup, len(req.Groups))}
	for i := range req.Groups {
		resp.Groups[i] = c.describeShareOffsets(&req.Groups[i])
	}
	return resp
}

// describeShareOffsets returns the start offsets and lags of one group. It blocks on the share coordinators and the partition
// leaders.
func (c *Coordinator) describeShareOffsets(req *wire.DescribeShareGroupOffsetsRequestGroup) wire.DescribeShareGroupOffsetsResponseGroup {
	out := wire.DescribeShareGroupOffsetsResponseGroup{GroupId: req.GroupId}
	requested := req.Topics
	if requested == nil {
		known, code := c.SharedTopics(req.GroupId)
		if code != wire.None {
			message := code.Error()
			out.ErrorCode, out.ErrorMessage = code, &message
			return out
		}
		requested = known
	}

	// Partitions beyond a topic's end get their entries now. The others are collected, once each, for the share coordinators.
	topics, query := c.opts.Topics(), &wire.ReadShareGroupStateSummaryRequest{GroupId: req.GroupId}
	rows := map[wire.UUID]int{} // index in out.Topics
	seen := map[topicPartition]bool{}
	for _, t := range requested {
		topic, _ := topics.TopicByName(t.TopicName)
		row := wire.DescribeShareGroupOffsetsResponseTopic{TopicName: t.TopicName, TopicId: topic.ID}
		read := wire.ReadShareGroupStateSummaryRequestReadStateSummaryData{TopicId: topic.ID}
		for _, p := range t.Partitions {
			switch at := (topicPartition{topic.ID, p}); {
			case p >= topic.Partitions:
				// As in Kafka, an unknown partition is reported like one that has never been consumed.
				row.Partitions = append(row.Partitions, shareOffset(p, noStartOffset, 0))
			case !seen[at]:
				seen[at] = true
				read.Partitions = append(read.Partitions, wire.ReadShareGroupStateSummaryRequestPartitionData{Partition: p})
			}
		}

		if len(read.Partitions) > 0 {
			rows[topic.ID] = len(out.Topics)
			query.Topics = append(query.Topics, read)
		}
		out.Topics = append(out.Topics, row)
	}
	if len(query.Topics) == 0 {
		return out
	}

	found := c.opts.ShareStates.ReadSummary(query)
	lagging := withLag(found)
	ends := c.listOffsets(lagging, latestTimestamp)
	// An unreachable leader is awaited only once.
	lagging = slices.DeleteFunc(lagging, func(at topicPartition) bool { return ends[at].code != wire.None })
	logStarts := c.listOffsets(lagging, earliestTimestamp)
	for _, t := range found.Results {
		row := &out.Topics[rows[t.TopicId]]
		for _, p := range t.Partitions {
			offset := shareOffset(p.Partition, p.StartOffset, p.LeaderEpoch)
			at := topicPartition{t.TopicId, p.Partition}
			switch endOffset, known := ends[at]; {
			case p.ErrorCode != wire.None:
				offset = shareOffset(p.Partition, 0, 0)
				offset.ErrorCode, offset.ErrorMessage = p.ErrorCode, p.ErrorMessage
			case known && endOffset.code != wire.None:
				message := endOffset.code.Error()
				offset = shareOffset(p.Partition, 0, 0)
				offset.ErrorCode, offset.ErrorMessage = endOffset.code, &message
			case known:
				// The stored start offset passes deleted records only when a member fetches.
				retained := max(endOffset.offset-logStarts[at].offset, 0)
				offset.Lag = min(endOffset.offset-p.StartOffset-int64(p.DeliveryCompleteCount), retained)
			}
			row.Partitions = append(row.Partitions, offset)
		}
	}
	return out
}

// noStartOffset is the start offset and lag of a share partition that has never been consumed.
const noStartOffset = -1

// shareOffset returns a partition's entry with an unknown lag.
func shareOffset(partition int32, start int64, leaderEpoch int32) wire.DescribeShareGroupOffsetsResponsePartition {
	return wire.DescribeShareGroupOffsetsResponsePartition{
		PartitionIndex: partition, StartOffset: start, LeaderEpoch: leaderEpoch, Lag: noStartOffset,
	}
}

// listedOffset is the start or end offset of a partition's log, or the error from looking it up.
type listedOffset struct {
	offset int64
	code   wire.ErrorCode
}

// The timestamps with which ListOffsets returns the ends of a log.
const (
	latestTimestamp   = -1
	earliestTimestamp = -2
)

// withLag returns the partitions whose lag can be computed.
func withLag(found *wire.ReadShareGroupStateSummaryResponse) (all []topicPartition) {
	for _, t := range found.Results {
		for _, p := range t.Partitions {
			// A count of -1 means that the number of completed records is unknown.
			if p.ErrorCode == wire.None && p.StartOffset != noStartOffset && p.DeliveryCompleteCount != -1 {
				all = append(all, topicPartition{t.TopicId, p.Partition})
			}
		}
	}
	return all
}

// listOffsets fetches an offset of each partition. Those of a topic must be adjacent.
func (c *Coordinator) listOffsets(partitions []topicPartition, timestamp int64) map[topicPartition]listedOffset {
	req, ids := &wire.ListOffsetsRequest{ReplicaId: -1}, map[string]wire.UUID{} // -1 is the replica ID of a consumer
	topics := c.opts.Topics()
	for i, at := range partitions {
		if i == 0 || partitions[i-1].topic != at.topic {
			topic, _ := topics.TopicByID(at.topic) // a deleted topic gets an error
			req.Topics = append(req.Topics, wire.ListOffsetsRequestListOffsetsTopic{Name: topic.Name})
			ids[topic.Name] = at.topic
		}
		row := &req.Topics[len(req.Topics)-1]
		row.Partitions = append(row.Partitions, wire.ListOffsetsRequestListOffsetsPartition{
			PartitionIndex: at.number, CurrentLeaderEpoch: -1, Timestamp: timestamp,
		})
	}

	if len(req.Topics) == 0 {
		return nil
	}
	listed := map[topicPartition]listedOffset{}
	for _, t := range c.opts.ListOffsets(req).Topics {
		for _, p := range t.Partitions {
			listed[topicPartition{ids[t.Name], p.PartitionIndex}] = listedOffset{p.Offset, p.ErrorCode}
		}
	}
	return listed
}

// SharedTopics returns the topics for which a share group has state. As in Kafka, an unknown group has none. It fails unless this
// broker has loaded the group as its coordinator.
func (c *Coordinator) SharedTopics(id string) ([]wire.DescribeShareGroupOffsetsRequestTopic, wire.ErrorCode) {
	return shard.Execute(c.partitions, id, func(m *machine, _ *shard.Operation) []wire.DescribeShareGroupOffsetsRequestTopic {
		return m.sharedTopics(id)
	})
}

// sharedTopics returns the group's initialized partitions, sorted by topic ID.
func (m *machine) sharedTopics(id string) []wire.DescribeShareGroupOffsetsRequestTopic {
	g := m.shareGroup(id)
	if g == nil {
		return nil
	}
	var topics []wire.DescribeShareGroupOffsetsRequestTopic
	for _, topic := range g.share.all() {
		if known, ok := g.share.initialized[topic]; ok {
			topics = append(topics, wire.DescribeShareGroupOffsetsRequestTopic{TopicName: known.name, Partitions: known.partitions})
		}
	}
	return topics
}

// AlterShareGroupOffsets sets the start offsets of share partitions (version 0). The group must be empty, and is
// created if it does not exist.
func (c *Coordinator) AlterShareGroupOffsets(req *wire.AlterShareGroupOffsetsRequest) *wire.AlterShareGroupOffsetsResponse {
	reject := func(code wire.ErrorCode, message string) *wire.AlterShareGroupOffsetsResponse {
		return &wire.AlterShareGroupOffsetsResponse{ErrorCode: code, ErrorMessage: &message}
	}
	if req.GroupId == "" {
		return reject(wire.InvalidGroupId, wire.InvalidGroupId.Error())
	}

	resp := &wire.AlterShareGroupOffsetsResponse{}
	query := &wire.InitializeShareGroupStateRequest{GroupId: req.GroupId}
	entries := map[topicPartition]*wire.AlterShareGroupOffsetsResponsePartition{} // each partition's entry in resp
	topics := c.opts.Topics()
	for _, t := range req.Topics {
		topic, _ := topics.TopicByName(t.TopicName) // an unknown topic has no partitions
		row := wire.AlterShareGroupOffsetsResponseTopic{
			TopicName: t.TopicName, TopicId: topic.ID, Partitions: make([]wire.AlterShareGroupOffsetsResponsePartition, len(t.Partitions)),
		}
		moved := wire.InitializeShareGroupStateRequestInitializeStateData{TopicId: topic.ID}
		for i, p := range t.Partitions {
			out := &row.Partitions[i]
			out.PartitionIndex = p.PartitionIndex
			if p.PartitionIndex < 0 || p.PartitionIndex >= topic.Partitions {
				message := wire.UnknownTopicOrPartition.Error()
				out.ErrorCode, out.ErrorMessage = wire.UnknownTopicOrPartition, &message
				continue
			}

			// A negative offset means the start of the log.
			moved.Partitions = append(moved.Partitions, wire.InitializeShareGroupStateRequestPartitionData{
				Partition: p.PartitionIndex, StartOffset: max(p.StartOffset, 0),
			})
			entries[topicPartition{topic.ID, p.PartitionIndex}] = out
		}

		if len(moved.Partitions) > 0 {
			query.Topics = append(query.Topics, moved)
		}
		resp.Responses = append(resp.Responses, row)
	}

	// A fenced attempt raises the group epoch, so the next one can succeed. The response has the results of the last attempt.
	for range maxAlterAttempts {
		altered, code := c.reinitializeStates(query)
		switch {
		case code == wire.GroupIdNotFound:
			return reject(code, fmt.Sprintf("Group %s is not a share group.", req.GroupId))
		case code != wire.None:
			return reject(code, code.Error())
		}

		for _, t := range altered.Results {
			for _, p := range t.Partitions {
				if out := entries[topicPartition{t.TopicId, p.Partition}]; out != nil {
					out.ErrorCode, out.ErrorMessage = p.ErrorCode, p.ErrorMessage
				}
			}
		}
		if altered.laterEpoch == 0 {
			break
		}
	}
	return resp
}

// maxAlterAttempts is the maximum number of attempts to alter offsets. An attempt is fenced if an earlier group with the same
// name, or a concurrent request, has used its epoch.
const maxAlterAttempts = 5

// reinitializeStates reinitializes the share partitions of an empty group.
func (c *Coordinator) reinitializeStates(query *wire.InitializeShareGroupStateRequest) (*initResult, wire.ErrorCode) {
	result, code := shard.Execute(c.partitions, query.GroupId, func(m *machine, op *shard.Operation) wire.ErrorCode {
		return m.alterShareOffsets(op, query)
	})
	if code == wire.None {
		code = result
	}
	if code != wire.None || len(query.Topics) == 0 {
		return &initResult{InitializeShareGroupStateResponse: new(wire.InitializeShareGroupStateResponse)}, code
	}

	initialized := c.initializeStates(query)
	_, code = shard.Execute(c.partitions, query.GroupId, func(m *machine, op *shard.Operation) struct{} {
		m.finishInitialization(op, query, &initialized)
		return struct{}{}
	})
	return &initialized, code
}

// alterShareOffsets marks the partitions as initializing and sets the state epochs in the request.
func (m *machine) alterShareOffsets(op *shard.Operation, query *wire.InitializeShareGroupStateRequest) wire.ErrorCode {
	group := m.shareGroup(query.GroupId)
	switch {
	case group == nil && m.groupKind(query.GroupId) != nil:
		return wire.GroupIdNotFound
	case group == nil:
		created := newShareState(query.GroupId, m.state.topics)
		created.epoch, created.targetEpoch = 1, 1
		group = &shareGroup{&consumerGroup{m, created}}
	case len(group.members) > 0:
		return wire.NonEmptyGroup
	}
	if len(query.Topics) == 0 {
		return wire.None
	}

	// The new epoch becomes the state epoch, which fences partition leaders that have the old state.
	change := group.groupChange(op)
	change.newEpoch()
	next := group.share.clone()
	for i := range query.Topics {
		row := &query.Topics[i]
		topic, ok := change.topics.TopicByID(row.TopicId)
		if !ok {
			continue // deleted since the request was resolved
		}
		delete(next.deleting, topic.ID)
		waiting := sharedTopic{name: topic.Name}
		for j := range row.Partitions {
			row.Partitions[j].StateEpoch = change.epoch
			waiting.partitions = append(waiting.partitions, row.Partitions[j].Partition)
		}
		next.initializing[topic.ID] = waiting.with(next.initializing[topic.ID].partitions)
	}

	op.Append(sharedTopicsRecord(group.id, next))
	return wire.None
}

// DeleteShareGroupOffsets deletes a share group's state for the given topics (version 0). The group must be empty.
func (c *Coordinator) DeleteShareGroupOffsets(req *wire.DeleteShareGroupOffsetsRequest) *wire.DeleteShareGroupOffsetsResponse {
	notFound := "not found." // the end of the message for GROUP_ID_NOT_FOUND
	reject := func(code wire.ErrorCode) *wire.DeleteShareGroupOffsetsResponse {
		message := code.Error()
		if code == wire.GroupIdNotFound {
			message = "Group " + req.GroupId + " " + notFound
		}
		return &wire.DeleteShareGroupOffsetsResponse{ErrorCode: code, ErrorMessage: &message}
	}
	if req.GroupId == "" {
		return reject(wire.InvalidGroupId)
	}

	// The first step runs on the loop. It checks the group and the topics, and records the intent to delete them.
	type step struct {
		code   wire.ErrorCode
		other  bool // the group exists but is not a share group
		rows   []wire.DeleteShareGroupOffsetsResponseTopic
		states *wire.DeleteShareGroupStateRequest
	}
	begun, code := shard.Execute(c.partitions, req.GroupId, func(m *machine, op *shard.Operation) step {
		group := m.shareGroup(req.GroupId)
		switch {
		case group == nil:
			return step{code: wire.GroupIdNotFound, other: m.groupKind(req.GroupId) != nil}
		case len(group.members) > 0:
			return step{code: wire.NonEmptyGroup}
		}

		var result step
		var ids []wire.UUID
		topics := m.topics()
		for _, requested := range req.Topics {
			row := wire.DeleteShareGroupOffsetsResponseTopic{TopicName: requested.TopicName}
			topic, ok := topics.TopicByName(requested.TopicName)
			row.TopicId = topic.ID

			message := ""
			switch {
			case !ok:
				message = wire.UnknownTopicOrPartition.Error()
			case !group.share.has(topic.ID):
				message = "There is no offset information to delete."
			default:
				ids = append(ids, topic.ID)
			}
			if message != "" {
				row.ErrorCode, row.ErrorMessage = wire.UnknownTopicOrPartition, &message
			}
			result.rows = append(result.rows, row)
		}

		result.states = group.beginDeletion(op, ids)
		return result
	})
	if code == wire.None {
		code = begun.code
	}
	if begun.other {
		notFound = "is not a share group."
	}
	if code != wire.None {
		return reject(code)
	}

	resp := &wire.DeleteShareGroupOffsetsResponse{Responses: begun.rows}
	if begun.states == nil {
		return resp
	}
	failed, code := c.deleteShareStates(begun.states)
	if code != wire.None {
		return reject(code)
	}

	for i := range resp.Responses {
		row := &resp.Responses[i]
		if code := failed[row.TopicId]; code != wire.None && row.ErrorCode == wire.None {
			message := code.Error()
			row.ErrorCode, row.ErrorMessage = code, &message
		}
	}
	return resp
}
