package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Heartbeat renews a member's session and notifies it of a rebalance. It supports versions 0–4; version 3 adds static
// members. While the groups are loading it returns success, so that members do not rejoin unnecessarily.
func (c *Coordinator) Heartbeat(req *wire.HeartbeatRequest) *wire.HeartbeatResponse {
	if req.GroupId == "" {
		return &wire.HeartbeatResponse{ErrorCode: wire.InvalidGroupId}
	}

	result, code := shard.Execute(c.partitions, req.GroupId, func(m *machine, _ *shard.Operation) wire.ErrorCode { return m.heartbeat(req) })
	switch code {
	case wire.None:
	case wire.CoordinatorLoadInProgress:
		result = wire.None
	default:
		result = code
	}
	return &wire.HeartbeatResponse{ErrorCode: result}
}
