package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// txnOffsetTopicIDs is the first version of TxnOffsetCommit with topic IDs (KIP-1319).
const txnOffsetTopicIDs = 6

// TxnOffsetCommit stores offsets that take effect when the producer's transaction commits. It supports versions 0–6:
// version 2 adds leader epochs, 3 member validation, 5 implicit addition of the partition to the transaction, and 6
// topic IDs.
//
// verify checks with the transaction coordinator that the group's partition of __consumer_offsets is part of the
// transaction, or adds it. It is called only for the first commit of a transaction and may block.
func (c *Coordinator) TxnOffsetCommit(
	version int16, req *wire.TxnOffsetCommitRequest, verify func(partition int32) wire.ErrorCode,
) *wire.TxnOffsetCommitResponse {
	resp := &wire.TxnOffsetCommitResponse{Topics: make([]wire.TxnOffsetCommitResponseTopic, len(req.Topics))}
	commit := commitRequest{
		version: offsetCommitLatest, groupID: req.GroupId, memberID: req.MemberId, instanceID: req.GroupInstanceId,
		generation: req.GenerationIdOrMemberEpoch, retentionMs: -1,
		txn: shard.Txn{Kind: shard.InTransaction, ProducerID: req.ProducerId, ProducerEpoch: req.ProducerEpoch},
	}

	for i := range req.Topics {
		commit.items = c.resolveTxnCommit(version, &req.Topics[i], &resp.Topics[i], commit.items)
	}
	if len(commit.items) == 0 {
		return resp
	}

	// commit.items is narrowed to one batch at a time. An error of the verification or of a batch applies to all later batches.
	code := c.guard(&commit, verify)
	for items := commit.items; len(items) > 0; {
		n := c.itemsPerBatch(commit.groupID, items)
		commit.items, items = items[:n], items[n:]
		code = c.commitBatch(&commit, code)
	}
	return resp
}

// offsetCommitLatest is the OffsetCommit version whose member validation TxnOffsetCommit uses.
const offsetCommitLatest = 10

// resolveTxnCommit is like resolveCommit, for a TxnOffsetCommit topic.
func (c *Coordinator) resolveTxnCommit(
	version int16, req *wire.TxnOffsetCommitRequestTopic, resp *wire.TxnOffsetCommitResponseTopic, items []commitItem,
) []commitItem {
	plain := wire.OffsetCommitRequestTopic{
		Name: req.Name, TopicId: req.TopicId, Partitions: make([]wire.OffsetCommitRequestPartition, len(req.Partitions)),
	}
	for i := range req.Partitions {
		p := &req.Partitions[i]
		plain.Partitions[i] = wire.OffsetCommitRequestPartition{
			PartitionIndex: p.PartitionIndex, CommittedOffset: p.CommittedOffset, CommittedLeaderEpoch: p.CommittedLeaderEpoch,
			CommittedMetadata: p.CommittedMetadata,
		}
	}

	resp.Name, resp.TopicId = req.Name, req.TopicId
	resp.Partitions = make([]wire.TxnOffsetCommitResponsePartition, len(req.Partitions))
	codes := make([]*wire.ErrorCode, len(req.Partitions))
	for i := range req.Partitions {
		resp.Partitions[i].PartitionIndex = req.Partitions[i].PartitionIndex
		codes[i] = &resp.Partitions[i].ErrorCode
	}
	return c.resolvePartitions(version >= txnOffsetTopicIDs, &plain, codes, items)
}

// offsetGuard is the verification state of a producer's transaction in this partition (KIP-890).
type offsetGuard struct {
	epoch    int16
	verified bool
}

// guard verifies the transaction unless it is already verified for this partition. A marker that arrives during
// verification drops the guard, so that a late offset commit cannot create a hanging transaction.
func (c *Coordinator) guard(req *commitRequest, verify func(partition int32) wire.ErrorCode) wire.ErrorCode {
	open, code := shard.Execute(c.partitions, req.groupID, func(m *machine, _ *shard.Operation) bool { return m.guarded(&req.txn, true) })
	if code != wire.None || open {
		return code
	}

	if code := verify(c.PartitionFor(req.groupID)); code != wire.None {
		return code
	}

	// If a marker has dropped the guard in the meantime, the transaction stays unverified, and commit rejects the offsets.
	_, code = shard.Execute(c.partitions, req.groupID, func(m *machine, _ *shard.Operation) bool {
		if g, ok := m.guards[req.txn.ProducerID]; ok && g.epoch == req.txn.ProducerEpoch {
			m.guards[req.txn.ProducerID] = offsetGuard{epoch: g.epoch, verified: true}
		}
		return true
	})
	return code
}

// guarded reports whether the transaction is verified for this partition. If it is not and begin is set, it creates an
// unverified guard.
func (m *machine) guarded(txn *shard.Txn, begin bool) bool {
	g, ok := m.guards[txn.ProducerID]
	if ok && g.epoch == txn.ProducerEpoch && g.verified {
		return true
	}
	if begin {
		m.guards[txn.ProducerID] = offsetGuard{epoch: txn.ProducerEpoch}
	}
	return false
}

// dropGuard removes the guard of the transaction that the marker ends. If the marker bumped the epoch, a guard with the
// new epoch belongs to the next transaction and is kept.
func (m *machine) dropGuard(marker *shard.Txn) {
	g, ok := m.guards[marker.ProducerID]
	if !ok {
		return
	}

	belongsToNext := g.epoch > marker.ProducerEpoch || (g.epoch == marker.ProducerEpoch && marker.Bumped)
	if !belongsToNext {
		delete(m.guards, marker.ProducerID)
	}
}

// Marker ends a producer's transaction.
type Marker struct {
	ProducerID       int64
	ProducerEpoch    int16
	Commit           bool
	CoordinatorEpoch int32
	// Bumped is set if the marker's epoch is higher than that of the records it ends.
	Bumped bool
}

func (m *Marker) txn() shard.Txn {
	t := shard.Txn{
		Kind:             shard.Aborts,
		Bumped:           m.Bumped,
		ProducerID:       m.ProducerID,
		ProducerEpoch:    m.ProducerEpoch,
		CoordinatorEpoch: m.CoordinatorEpoch,
	}
	if m.Commit {
		t.Kind = shard.Commits
	}
	return t
}

// EndTransaction writes a transaction marker to a partition of __consumer_offsets. done is called when the marker is
// committed, even if an earlier request wrote it.
func (c *Coordinator) EndTransaction(partition int32, marker Marker, done func(code wire.ErrorCode)) {
	p, code := c.partitions.At(partition)
	if code != wire.None {
		done(code)
		return
	}

	reply := &markerReply{done: done}
	p.Run(reply, func(op *shard.Operation) {
		end := marker.txn()
		p.Machine.dropGuard(&end)
		op.Append(shard.Record{Txn: end})
		op.RespondDespite(reply, shard.ErrRepeatedMarker)
	})
}

// markerReply reports a marker's result exactly once. It implements shard.Response.
type markerReply struct {
	done func(code wire.ErrorCode)
}

// Send implements shard.Response.
func (a *markerReply) Send() { a.Fail(wire.None) }

// Fail implements shard.Failer.
func (a *markerReply) Fail(code wire.ErrorCode) {
	if done := a.done; done != nil {
		a.done = nil
		done(code)
	}
}
