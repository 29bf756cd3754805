package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// SyncGroup stores the leader's assignments and returns the member's assignment once they are committed. It supports
// versions 0–5: version 3 adds static members, and version 5 checks the protocol type and name (KIP-559).
//
// Unlike Kafka, it rejects assignments that are too large to store with INVALID_REQUEST, and the group stays in
// CompletingRebalance.
func (c *Coordinator) SyncGroup(version int16, req *wire.SyncGroupRequest) *wire.SyncGroupResponse {
	if version >= 5 && (lengthOf(req.ProtocolType) == 0 || lengthOf(req.ProtocolName) == 0) {
		return syncError(wire.InconsistentGroupProtocol)
	}
	if req.GroupId == "" {
		return syncError(wire.InvalidGroupId)
	}

	resp, code := shard.Start(c.partitions, req.GroupId, func(m *machine, op *shard.Operation, r *shard.Reply[*wire.SyncGroupResponse]) {
		m.sync(op, &syncRequest{SyncGroupRequest: req, reply: r})
	}).Wait()
	if code != wire.None {
		return syncError(code)
	}
	return resp
}
