package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DescribeGroups returns the state and members of classic groups. It supports versions 0–6; version 4 adds instance
// IDs. From version 6 an unknown group gets GROUP_ID_NOT_FOUND, whereas older versions report it as Dead. The caller
// fills in the authorized operations.
func (c *Coordinator) DescribeGroups(version int16, req *wire.DescribeGroupsRequest) *wire.DescribeGroupsResponse {
	describe := func(m *machine, id string) *wire.DescribeGroupsResponseDescribedGroup { return m.describe(version, id) }
	return &wire.DescribeGroupsResponse{Groups: describeEach(c, req.Groups, allowEmptyID, describe, newDescription)}
}

// describeBatchSize limits the pending operations of one request. Each takes more memory than the request has reserved for a group.
const describeBatchSize = 4096

// emptyIDPolicy is how a request treats the empty group ID, which only a classic group can have.
type emptyIDPolicy int

const (
	allowEmptyID emptyIDPolicy = iota
	rejectEmptyID
)

// describeEach returns a description for each ID, in order. describe runs on the loop of the group's partition, and failed builds the
// entry for an error.
func describeEach[T any](
	c *Coordinator, ids []string, emptyID emptyIDPolicy, describe func(*machine, string) *T, failed func(string, wire.ErrorCode) *T,
) []T {
	descriptions := make([]T, 0, len(ids))
	for batch := range slices.Chunk(ids, describeBatchSize) {
		// All operations of a batch are started before the first is awaited, so that they wait for their commits together.
		replies := make([]*shard.Reply[*T], len(batch))
		for i, id := range batch {
			if id == "" && emptyID == rejectEmptyID {
				continue
			}
			replies[i] = shard.Start(c.partitions, id, func(m *machine, op *shard.Operation, r *shard.Reply[*T]) {
				r.Value = describe(m, id)
				op.Respond(r)
			})
		}

		for i, reply := range replies {
			described, code := (*T)(nil), wire.InvalidGroupId // applies if no operation was started
			if reply != nil {
				described, code = reply.Wait()
			}
			if code != wire.None {
				described = failed(batch[i], code)
			}
			descriptions = append(descriptions, *described)
		}
	}
	return descriptions
}

// newDescription returns a description without any details.
func newDescription(id string, code wire.ErrorCode) *wire.DescribeGroupsResponseDescribedGroup {
	d := &wire.DescribeGroupsResponseDescribedGroup{}
	d.SetDefaults()
	d.GroupId, d.ErrorCode = id, code
	return d
}

// describe describes one group. The protocol and member metadata are only included for a stable group, because they can
// change during a rebalance.
func (m *machine) describe(version int16, id string) *wire.DescribeGroupsResponseDescribedGroup {
	described := newDescription(id, wire.None)
	group := m.group(id)
	if group == nil {
		described.GroupState = deadState
		if version >= 6 {
			message := "Group " + id + " not found."
			if m.groupKind(id) != nil {
				message = "Group " + id + " is not a classic group."
			}
			described.ErrorCode, described.ErrorMessage = wire.GroupIdNotFound, &message
		}
		return described
	}

	described.GroupState = group.state.String()
	if group.protocolType != nil {
		described.ProtocolType = *group.protocolType
	}
	if group.state == stable && group.protocol != nil {
		described.ProtocolData = *group.protocol
	}

	described.Members = make([]wire.DescribeGroupsResponseDescribedGroupMember, group.members.len())
	for i, mem := range group.members.list {
		described.Members[i] = wire.DescribeGroupsResponseDescribedGroupMember{
			MemberId: mem.id, GroupInstanceId: mem.instanceID, ClientId: mem.clientID, ClientHost: mem.clientHost,
			MemberAssignment: mem.assignment,
		}
		if group.state == stable {
			described.Members[i].MemberMetadata = mem.metadataOf(group.protocol)
		}
	}
	return described
}
