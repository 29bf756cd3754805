package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// LeaveGroup removes members from a group. It supports versions 0–5: version 3 adds multiple members and instance IDs,
// and version 5 a reason. Before version 3, the single member's error is the top-level error.
func (c *Coordinator) LeaveGroup(version int16, req *wire.LeaveGroupRequest) *wire.LeaveGroupResponse {
	if req.GroupId == "" {
		return &wire.LeaveGroupResponse{ErrorCode: wire.InvalidGroupId}
	}

	leaving := req.Members
	if version < 3 {
		leaving = []wire.LeaveGroupRequestMemberIdentity{{MemberId: req.MemberId}}
	}

	resp, code := shard.Execute(c.partitions, req.GroupId, func(m *machine, op *shard.Operation) *wire.LeaveGroupResponse {
		return m.leave(op, req.GroupId, leaving)
	})
	if code != wire.None {
		return &wire.LeaveGroupResponse{ErrorCode: code}
	}
	if version < 3 {
		return &wire.LeaveGroupResponse{ErrorCode: resp.Members[0].ErrorCode}
	}
	return resp
}
