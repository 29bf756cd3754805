package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DeleteGroups deletes empty groups and their offsets (versions 0–3), and returns a result for each group. As in Kafka,
// the error message in version 3 is null for classic groups.
func (c *Coordinator) DeleteGroups(req *wire.DeleteGroupsRequest) *wire.DeleteGroupsResponse {
	resp := &wire.DeleteGroupsResponse{}
	seen := make(map[string]bool, len(req.GroupsNames))
	for _, id := range req.GroupsNames {
		if seen[id] {
			continue
		}
		seen[id] = true
		resp.Results = append(resp.Results, wire.DeleteGroupsResponseDeletableGroupResult{
			GroupId: id, ErrorCode: c.deleteGroup(id),
		})
	}
	return resp
}

// deleteGroup deletes one group, in as many batches as its offsets need.
func (c *Coordinator) deleteGroup(id string) wire.ErrorCode {
	for {
		step, code := shard.Execute(c.partitions, id, func(m *machine, op *shard.Operation) deleteStep { return m.deleteGroup(op, id) })
		switch {
		case code != wire.None:
			return code
		case step.code != wire.None || step.done:
			return step.code
		case step.states != nil:
			// Any one of the topics' errors stands for the group.
			failed, code := c.deleteShareStates(step.states)
			for _, topicCode := range failed {
				code = topicCode
			}
			if code != wire.None {
				return code
			}
		}
	}
}

// deleteStep is the result of one step of a group deletion.
type deleteStep struct {
	code wire.ErrorCode
	done bool
	// states, if not nil, is a request to send to the share coordinators before the next step.
	states *wire.DeleteShareGroupStateRequest
}

// deleteGroup deletes one batch of the group's offsets. The last batch also deletes the group.
func (m *machine) deleteGroup(op *shard.Operation, id string) deleteStep {
	group := m.groupKind(id)
	switch {
	case group == nil:
		return deleteStep{code: wire.GroupIdNotFound}
	case !group.status().empty:
		return deleteStep{code: wire.NonEmptyGroup}
	}

	// A share group's state in the share coordinators is deleted first, while the group's record still lists the topics.
	if group, ok := group.(*shareGroup); ok {
		if states := group.beginDeletion(op, group.share.all()); states != nil {
			return deleteStep{states: states}
		}
	}

	batch := tombstones{op: op, bytes: batchOverheadBytes, limit: m.maxBytes()}
	full := false
	if stored := m.state.group(id); stored != nil {
		stored.eachPartition(func(topic string, partition int32) bool {
			full = !batch.offset(id, topic, partition)
			return !full
		})
	}
	if full {
		return deleteStep{} // the next step continues with the remaining offsets
	}

	deleted := group.tombstones(&batch)
	if deleted {
		m.log.Info("Deleted group", "group", id)
	}
	return deleteStep{done: deleted}
}
