package group

import (
	"cmp"
	"math"
	"unicode/utf16"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// commitRequest is an OffsetCommit with its topics resolved: one item for each partition that
// may be committed, with a pointer to its result.
type commitRequest struct {
	version     int16
	groupID     string
	memberID    string
	instanceID  *string
	generation  int32
	retentionMs int64
	items       []commitItem
	txn         shard.Txn // set for a TxnOffsetCommit
}

// commitItem is one partition of a commit. code points into the response.
type commitItem struct {
	topic     string
	topicID   wire.UUID
	partition int32
	committed *wire.OffsetCommitRequestPartition
	code      *wire.ErrorCode
	// tooLarge is set if the metadata is too large. As in Kafka, that is reported only to a client that may commit.
	tooLarge bool
}

// OffsetCommit stores offsets and returns a result for each partition. It supports versions 2–10: versions 2–4 carry a
// retention time, and version 6 adds leader epochs, 7 static members, 9 GROUP_ID_NOT_FOUND, and 10 topic IDs.
//
// Unlike Kafka, it splits a request that does not fit into one batch.
func (c *Coordinator) OffsetCommit(version int16, req *wire.OffsetCommitRequest) *wire.OffsetCommitResponse {
	resp, commit := c.resolveRequest(version, req)
	c.commitInBatches(commit)
	return resp
}

// BeginOffsetCommit is like OffsetCommit, but does not wait until the offsets are committed to the log. If the outcome is not nil, the
// response is valid only once that is wire.None. Any other outcome is the error of all partitions that exist.
func (c *Coordinator) BeginOffsetCommit(version int16, req *wire.OffsetCommitRequest) (*wire.OffsetCommitResponse, *shard.Pending) {
	resp, commit := c.resolveRequest(version, req)
	// One outcome cannot describe several batches.
	if len(commit.items) == 0 || c.itemsPerBatch(commit.groupID, commit.items) < len(commit.items) {
		c.commitInBatches(commit)
		return resp, nil
	}

	code, outcome := shard.Begin(c.partitions, commit.groupID, commit.decide)
	if failure, known := outcome.Code(); known {
		code, outcome = cmp.Or(failure, code), nil
	}
	commit.setResults(code)
	return resp, outcome
}

// resolveRequest prepares the response, and the commit of the partitions that exist.
func (c *Coordinator) resolveRequest(version int16, req *wire.OffsetCommitRequest) (*wire.OffsetCommitResponse, *commitRequest) {
	resp := &wire.OffsetCommitResponse{Topics: make([]wire.OffsetCommitResponseTopic, len(req.Topics))}
	commit := &commitRequest{
		version: version, groupID: req.GroupId, memberID: req.MemberId, instanceID: req.GroupInstanceId,
		generation: req.GenerationIdOrMemberEpoch, retentionMs: req.RetentionTimeMs,
	}

	for i := range req.Topics {
		commit.items = c.resolveCommit(version, &req.Topics[i], &resp.Topics[i], commit.items)
	}
	return resp, commit
}

// commitInBatches stores the items and sets their results.
func (c *Coordinator) commitInBatches(commit *commitRequest) {
	// commit.items is narrowed to one batch at a time. Once a batch has failed, the later ones get its error.
	code := wire.None
	for items := commit.items; len(items) > 0; {
		n := c.itemsPerBatch(commit.groupID, items)
		commit.items, items = items[:n], items[n:]
		code = c.commitBatch(commit, code)
	}
}

// resolveCommit prepares the response for one topic and adds its existing partitions to the
// items.
func (c *Coordinator) resolveCommit(
	version int16, req *wire.OffsetCommitRequestTopic, resp *wire.OffsetCommitResponseTopic, items []commitItem,
) []commitItem {
	resp.Name, resp.TopicId = req.Name, req.TopicId
	resp.Partitions = make([]wire.OffsetCommitResponsePartition, len(req.Partitions))
	codes := make([]*wire.ErrorCode, len(req.Partitions))
	for i := range req.Partitions {
		resp.Partitions[i].PartitionIndex = req.Partitions[i].PartitionIndex
		codes[i] = &resp.Partitions[i].ErrorCode
	}
	return c.resolvePartitions(version >= 10, req, codes, items)
}

// resolvePartitions adds the existing partitions to the items and sets the error of the
// others.
func (c *Coordinator) resolvePartitions(
	byID bool, req *wire.OffsetCommitRequestTopic, codes []*wire.ErrorCode, items []commitItem,
) []commitItem {
	topic, missing := c.lookupTopic(byID, req.Name, req.TopicId)
	for i := range req.Partitions {
		partition := &req.Partitions[i]
		switch {
		case missing != wire.None:
			*codes[i] = missing
		case partition.PartitionIndex < 0 || partition.PartitionIndex >= topic.Partitions:
			*codes[i] = wire.UnknownTopicOrPartition
		default: // negative offsets are allowed, as in Kafka; kafkajs commits -1 to reset a group
			items = append(items, commitItem{
				topic:     topic.Name,
				topicID:   topic.ID,
				partition: partition.PartitionIndex,
				committed: partition,
				code:      codes[i],
				tooLarge:  partition.CommittedMetadata != nil && tooLong(*partition.CommittedMetadata, c.opts.Config.OffsetMetadataMaxBytes),
			})
		}
	}
	return items
}

// tooLong reports whether the text exceeds offset.metadata.max.bytes, which Kafka counts in
// UTF-16 units.
func tooLong(text string, limit int) bool {
	// No character has more UTF-16 units than UTF-8 bytes.
	if len(text) <= limit {
		return false
	}

	units := 0
	for _, r := range text {
		units += max(utf16.RuneLen(r), 1)
	}
	return units > limit
}

// lookupTopic finds a topic by ID or by name.
func (c *Coordinator) lookupTopic(byID bool, name string, id wire.UUID) (Topic, wire.ErrorCode) {
	topics := c.opts.Topics()
	if byID {
		if topic, ok := topics.TopicByID(id); ok && !id.IsZero() {
			return topic, wire.None
		}
		return Topic{}, wire.UnknownTopicId
	}
	if topic, ok := topics.TopicByName(name); ok {
		return topic, wire.None
	}
	return Topic{}, wire.UnknownTopicOrPartition
}

// commitOverheadBytes is the maximum size of an offset's record without its group ID, topic name and metadata. The fields are those of
// OffsetCommitKey, and of OffsetCommitValue in version 4, which is the largest.
const commitOverheadBytes = recordOverheadBytes +
	2 + // key: record type
	2 + // length of the group ID
	2 + // length of the topic name
	4 + // partition
	2 + // value: version
	8 + // offset
	4 + // leader epoch
	3 + // length of the metadata, as a varint
	8 + // commit timestamp
	3 + // number of tagged fields, and the tag and size of the only one
	16 // topic ID

// itemsPerBatch returns how many of the items fit into one batch, at least one.
func (c *Coordinator) itemsPerBatch(groupID string, items []commitItem) int {
	size, limit := batchOverheadBytes, c.opts.MaxMessageBytes()
	for i := range items {
		size += commitOverheadBytes + len(groupID) + len(items[i].topic) + lengthOf(items[i].committed.CommittedMetadata)
		if size > limit && i > 0 {
			return i
		}
	}
	return len(items)
}

// commitBatch stores the items and sets their results. earlier is the error of the previous batch; if it is set, this
// batch fails with it too. commitBatch returns the error to pass to the next batch.
func (c *Coordinator) commitBatch(req *commitRequest, earlier wire.ErrorCode) wire.ErrorCode {
	code := earlier
	if code == wire.None {
		var decided wire.ErrorCode
		decided, code = shard.Execute(c.partitions, req.groupID, req.decide)
		code = cmp.Or(code, decided)
	}
	req.setResults(code)
	return code
}

func (req *commitRequest) decide(m *machine, op *shard.Operation) wire.ErrorCode {
	return m.commit(op, req)
}

// setResults sets the error codes of the items.
func (req *commitRequest) setResults(code wire.ErrorCode) {
	for _, item := range req.items {
		*item.code = code
		if code == wire.None && item.tooLarge {
			*item.code = wire.OffsetMetadataTooLarge
		}
	}
}

// commit handles the items of an OffsetCommit and stores those whose metadata is not too large.
func (m *machine) commit(op *shard.Operation, req *commitRequest) wire.ErrorCode {
	if code := m.checkCommit(req); code != wire.None {
		return code
	}
	inTxn := req.txn.Kind == shard.InTransaction
	if inTxn && !m.guarded(&req.txn, false) {
		return wire.ConcurrentTransactions // the transaction has ended in the meantime; the client retries
	}

	expireMs := expireTimestampMs(op.NowMs, req.retentionMs)
	size := 0
	for i := range req.items {
		item := &req.items[i]
		if item.tooLarge {
			continue
		}
		offset := committedOffset{
			offset:      item.committed.CommittedOffset,
			leaderEpoch: max(item.committed.CommittedLeaderEpoch, -1),
			commitMs:    op.NowMs,
			expireMs:    expireMs,
			topicID:     item.topicID,
		}
		if item.committed.CommittedMetadata != nil {
			offset.metadata = *item.committed.CommittedMetadata
		}
		record := offsetCommitRecord(m.offsetCommitVersion(), req.groupID, item.topic, item.partition, &offset)
		record.Txn = req.txn
		size += recordBytes(record)
		op.Append(record)
	}

	// itemsPerBatch returns at least one item, even if that alone is too large.
	if !m.batchFits(size) {
		op.Records = nil
		return wire.InvalidCommitOffsetSize
	}

	count := int64(len(op.Records))
	op.Then(func(err error) {
		if err == nil {
			m.metrics.OffsetCommits.Add(count)
		}
	})
	return wire.None
}

// expireTimestampMs returns the expiry time of an offset. A retention time of -1 means that the client has not set one.
func expireTimestampMs(nowMs, retentionMs int64) int64 {
	switch {
	case retentionMs == -1:
		return noExpiry
	case retentionMs < 0:
		return nowMs
	case retentionMs > math.MaxInt64-nowMs:
		return math.MaxInt64
	}
	return nowMs + retentionMs
}

// checkCommit checks whether the client may commit for the group.
func (m *machine) checkCommit(req *commitRequest) wire.ErrorCode {
	group := m.groupKind(req.groupID)
	simple := req.generation < 0 // an admin client, or a consumer that assigns its own partitions

	// Old transactional clients send neither a member ID nor a generation.
	inTxn := req.txn.Kind == shard.InTransaction
	anonymous := simple && req.memberID == "" && req.instanceID == nil
	switch {
	case inTxn && anonymous && m.shareGroup(req.groupID) == nil:
		return wire.None
	case group == nil && simple:
		return wire.None // a group without members, perhaps created by this commit
	case group == nil && req.version >= 9:
		return wire.GroupIdNotFound
	case group == nil:
		return wire.IllegalGeneration
	}
	return group.checkCommit(req)
}
