package group

import (
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// DeleteGroups deletes groups without members, with their offsets (versions 0–3). Each group
// has its own result. As in Kafka, the error message of version 3 is null for classic groups.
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
		step, code := shard.Ask(c.partitions, id, func(m *machine, t *shard.Turn) deleteStep { return m.deleteGroup(t, id) })
		switch {
		case code != wire.None:
			return code
		case step.code != wire.None || step.over:
			return step.code
		case step.states != nil:
			failed, code := c.deleteShareStates(step.states)
			for _, first := range failed {
				code = first
			}
			if code != wire.None {
				return code
			}
		}
	}
}

// deleteStep is the result of one step.
type deleteStep struct {
	code wire.ErrorCode
	over bool
	// states, if not nil, are to be deleted by the share coordinators before the next step.
	states *wire.DeleteShareGroupStateRequest
}

// deleteGroup deletes offsets of the group and, once the last ones fit into the batch, the
// group.
func (m *machine) deleteGroup(t *shard.Turn, id string) deleteStep {
	g := m.kind(id)
	switch {
	case g == nil:
		return deleteStep{code: wire.GroupIdNotFound}
	case !g.status().empty:
		return deleteStep{code: wire.NonEmptyGroup}
	}
	if g, ok := g.(*shareGroup); ok {
		if states := g.forgetTopics(t, g.share.all()); states != nil {
			return deleteStep{states: states}
		}
	}
	batch := tombstones{t: t, bytes: batchOverheadBytes, most: m.maxBytes()}
	full := false
	if gs := m.state.group(id); gs != nil {
		gs.eachPartition(func(topic string, partition int32) bool {
			full = !batch.offset(id, topic, partition)
			return !full
		})
	}
	if full {
		return deleteStep{}
	}
	over := g.tombstones(&batch)
	if over {
		m.log.Info("group was deleted", "group", id)
	}
	return deleteStep{over: over}
}
