package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// JoinGroup adds a member to a group and returns when the join phase ends. It supports versions 0–9: version 4 adds the
// two-step join (KIP-394), 5 static members, 7 the protocol type in the response, and 9 SkipAssignment (KIP-814).
//
// Unlike Kafka, it rejects negative rebalance timeouts and metadata that is too large to store with INVALID_REQUEST,
// before changing the group.
func (c *Coordinator) JoinGroup(client Client, version int16, req *wire.JoinGroupRequest) *wire.JoinGroupResponse {
	if version == 0 {
		req.RebalanceTimeoutMs = req.SessionTimeoutMs // version 0 has no rebalance timeout
	}
	if code := c.checkJoin(req); code != wire.None {
		return joinError(req.MemberId, code)
	}

	req.Protocols = uniqueProtocols(req.Protocols)
	resp, code := shard.Start(c.partitions, req.GroupId, func(m *machine, op *shard.Operation, r *shard.Reply[*wire.JoinGroupResponse]) {
		m.joinWithinMemory(op, &joinRequest{JoinGroupRequest: req, client: client, version: version, reply: r})
	}).Wait()
	if code != wire.None {
		return joinError(req.MemberId, code)
	}
	return resp
}

// checkJoin performs the validation that does not depend on the group.
func (c *Coordinator) checkJoin(req *wire.JoinGroupRequest) wire.ErrorCode {
	switch {
	case req.GroupId == "":
		return wire.InvalidGroupId
	case req.SessionTimeoutMs < c.opts.Config.MinSessionTimeoutMs, req.SessionTimeoutMs > c.opts.Config.MaxSessionTimeoutMs:
		return wire.InvalidSessionTimeout
	case req.RebalanceTimeoutMs < 0:
		return wire.InvalidRequest
	case len(req.Protocols) > maxProtocols:
		return wire.InconsistentGroupProtocol
	}

	bytes, limit := 0, c.opts.MaxMessageBytes()
	for i := range req.Protocols {
		if bytes += len(req.Protocols[i].Metadata); bytes > limit {
			return wire.InvalidRequest
		}
	}
	return wire.None
}
