package group

import (
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// ShareGroupDescribe returns the state, members and assignments of share groups (version 1). A group of another type
// gets GROUP_ID_NOT_FOUND, like a missing group, but with a different message. The caller fills in the authorized
// operations.
func (c *Coordinator) ShareGroupDescribe(req *wire.ShareGroupDescribeRequest) *wire.ShareGroupDescribeResponse {
	type row = wire.ShareGroupDescribeResponseDescribedGroup
	waits := make([]*shard.Reply[*row], len(req.GroupIds))
	for i, id := range req.GroupIds {
		if id != "" {
			waits[i] = shard.Start(c.partitions, id, func(m *machine, t *shard.Operation, r *shard.Reply[*row]) {
				r.Value = m.describeShareGroup(id)
				t.Respond(r)
			})
		}
	}
	resp := &wire.ShareGroupDescribeResponse{Groups: make([]row, len(waits))}
	for i, w := range waits {
		described, code := (*row)(nil), wire.InvalidGroupId
		if w != nil {
			described, code = w.Wait()
		}
		if code != wire.None {
			described = newShareDescription(req.GroupIds[i])
			described.ErrorCode = code
		}
		resp.Groups[i] = *described
	}
	return resp
}

func newShareDescription(id string) *wire.ShareGroupDescribeResponseDescribedGroup {
	d := &wire.ShareGroupDescribeResponseDescribedGroup{}
	d.SetDefaults()
	d.GroupId = id
	return d
}

func (m *machine) describeShareGroup(id string) *wire.ShareGroupDescribeResponseDescribedGroup {
	d := newShareDescription(id)
	g := m.shareGroup(id)
	if g == nil {
		message := "Group " + id + " not found."
		if m.groupKind(id) != nil {
			message = "Group " + id + " is not a share group."
		}
		d.ErrorCode, d.ErrorMessage = wire.GroupIdNotFound, &message
		return d
	}
	d.GroupState = g.status().state
	d.GroupEpoch = g.epoch
	d.AssignmentEpoch = g.targetEpoch
	d.AssignorName = "simple"
	if len(g.members) == 0 {
		d.AssignmentEpoch = g.epoch // an empty group's assignment is always up to date
	}
	topics := m.topics()
	for _, mem := range g.sortedMembers() {
		row := wire.ShareGroupDescribeResponseMember{
			MemberId: mem.id, RackId: mem.meta.RackId, MemberEpoch: mem.current.epoch,
			ClientId: mem.meta.ClientId, ClientHost: mem.meta.ClientHost, SubscribedTopicNames: mem.meta.SubscribedTopicNames,
		}
		for id, partitions := range mem.current.partitions.topics {
			if topic, ok := topics.TopicByID(id); ok {
				row.Assignment.TopicPartitions = append(row.Assignment.TopicPartitions,
					wire.ShareGroupDescribeResponseTopicPartitions{TopicId: id, TopicName: topic.Name, Partitions: partitions.numbers()})
			}
		}
		d.Members = append(d.Members, row)
	}
	return d
}
