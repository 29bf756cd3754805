package group

import (
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// DescribeGroups returns the state and members of classic groups. It supports versions 0–6; version 4 adds instance
// IDs. From version 6 an unknown group gets GROUP_ID_NOT_FOUND, whereas older versions report it as Dead. The caller
// fills in the authorized operations.
func (c *Coordinator) DescribeGroups(version int16, req *wire.DescribeGroupsRequest) *wire.DescribeGroupsResponse {
	waits := make([]*shard.Reply[*wire.DescribeGroupsResponseDescribedGroup], len(req.Groups))
	for i, id := range req.Groups {
		waits[i] = shard.Start(c.partitions, id, func(
			m *machine, t *shard.Operation, r *shard.Reply[*wire.DescribeGroupsResponseDescribedGroup],
		) {
			r.Value = m.describe(version, id)
			t.Respond(r)
		})
	}
	resp := &wire.DescribeGroupsResponse{Groups: make([]wire.DescribeGroupsResponseDescribedGroup, len(waits))}
	for i, w := range waits {
		described, code := w.Wait()
		if code != wire.None {
			described = newDescription(req.Groups[i])
			described.ErrorCode = code
		}
		resp.Groups[i] = *described
	}
	return resp
}

// newDescription returns a description without any details.
func newDescription(id string) *wire.DescribeGroupsResponseDescribedGroup {
	d := &wire.DescribeGroupsResponseDescribedGroup{}
	d.SetDefaults()
	d.GroupId = id
	return d
}

// describe describes one group. The protocol and member metadata are only included for a stable group, because they can
// change during a rebalance.
func (m *machine) describe(version int16, id string) *wire.DescribeGroupsResponseDescribedGroup {
	d := newDescription(id)
	g := m.group(id)
	if g == nil {
		d.GroupState = deadState
		if version >= 6 {
			message := "Group " + id + " not found."
			if m.groupKind(id) != nil {
				message = "Group " + id + " is not a classic group."
			}
			d.ErrorCode, d.ErrorMessage = wire.GroupIdNotFound, &message
		}
		return d
	}
	d.GroupState = g.state.String()
	if g.protocolType != nil {
		d.ProtocolType = *g.protocolType
	}
	if g.state == stable && g.protocol != nil {
		d.ProtocolData = *g.protocol
	}
	d.Members = make([]wire.DescribeGroupsResponseDescribedGroupMember, g.members.len())
	for i, mem := range g.members.list {
		d.Members[i] = wire.DescribeGroupsResponseDescribedGroupMember{
			MemberId: mem.id, GroupInstanceId: mem.instanceID, ClientId: mem.clientID, ClientHost: mem.clientHost,
			MemberAssignment: mem.assignment,
		}
		if g.state == stable {
			d.Members[i].MemberMetadata = mem.metadataOf(g.protocol)
		}
	}
	return d
}
