package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// A group's state with the share coordinators is deleted in three steps: a record says which topics,
// the share coordinators forget them, another record says that it is done. If the coordinator changes
// in between, the next one goes on.

// forgetTopics records that the state of topics is about to be deleted, and returns the request for the
// share coordinators, nil if there is nothing to delete.
func (g *shareGroup) forgetTopics(t *shard.Turn, ids []wire.UUID) *wire.DeleteShareGroupStateRequest {
	next, req := g.share.clone(), &wire.DeleteShareGroupStateRequest{GroupId: g.id}
	for _, id := range ids {
		known := next.initialized[id].with(next.initializing[id].partitions)
		name, partitions := known.name, known.partitions
		if name == "" {
			name = next.initializing[id].name
		}
		if topic, ok := g.m.topics().TopicByID(id); ok {
			name = topic.Name
			for p := range topic.Partitions { // more than the record has, if the deletion goes on after a load
				partitions = append(partitions, p)
			}
		}
		slices.Sort(partitions)
		row := wire.DeleteShareGroupStateRequestDeleteStateData{TopicId: id}
		for _, p := range slices.Compact(partitions) {
			row.Partitions = append(row.Partitions, wire.DeleteShareGroupStateRequestPartitionData{Partition: p})
		}
		req.Topics = append(req.Topics, row)
		delete(next.initialized, id)
		delete(next.initializing, id)
		next.deleting[id] = name
	}
	if len(req.Topics) == 0 {
		return nil
	}
	t.Append(sharedTopicsRecord(g.id, next))
	return req
}

// all returns the topics of which there is or may be a state.
func (s *sharedTopics) all() []wire.UUID {
	ids := slices.Concat(slices.Collect(maps.Keys(s.initialized)), slices.Collect(maps.Keys(s.initializing)),
		slices.Collect(maps.Keys(s.deleting)))
	slices.SortFunc(ids, compareIDs)
	return slices.Compact(ids)
}

// topicsForgotten records which topics have no state any more, and returns the first error of each of the
// others.
func (m *machine) topicsForgotten(t *shard.Turn, resp *wire.DeleteShareGroupStateResponse, group string) map[wire.UUID]wire.ErrorCode {
	failed := map[wire.UUID]wire.ErrorCode{}
	for _, topic := range resp.Results {
		for _, p := range topic.Partitions {
			if p.ErrorCode != wire.None && failed[topic.TopicId] == wire.None {
				failed[topic.TopicId] = p.ErrorCode
			}
		}
	}
	g := m.shareGroup(group)
	if g == nil {
		return failed
	}
	next, done := g.share.clone(), false
	for _, topic := range resp.Results {
		if _, deleting := next.deleting[topic.TopicId]; deleting && failed[topic.TopicId] == wire.None {
			delete(next.deleting, topic.TopicId)
			done = true
		}
	}
	if !done {
		return failed
	}
	t.Append(sharedTopicsRecord(g.id, next))
	// A state that begins again has a later epoch, so that a leader which has not heard of it notices.
	// Members that have joined meanwhile want it.
	g.change(t).newEpoch()
	t.Then(func(err error) {
		if err == nil {
			m.Submit(nil, func(t *shard.Turn) {
				if g := m.shareGroup(group); g != nil {
					g.topicsChanged(t)
				}
			})
		}
	})
	return failed
}

// goOnDeleting finishes what an earlier coordinator has begun.
func (g *shareGroup) goOnDeleting(t *shard.Turn) {
	req := g.forgetTopics(t, slices.SortedFunc(maps.Keys(g.share.deleting), compareIDs))
	if req == nil {
		return
	}
	m := g.m
	t.Then(func(err error) {
		if err != nil {
			return
		}
		m.Runtime.Go(func() {
			resp := m.shareStates.Delete(req)
			m.Submit(nil, func(t *shard.Turn) { m.topicsForgotten(t, resp, req.GroupId) })
		})
	})
}

// deleteShareStates asks the share coordinators to delete a group's state, and records it.
func (c *Coordinator) deleteShareStates(req *wire.DeleteShareGroupStateRequest) (map[wire.UUID]wire.ErrorCode, wire.ErrorCode) {
	resp := c.opts.ShareStates.Delete(req)
	return shard.Ask(c.partitions, req.GroupId, func(m *machine, t *shard.Turn) map[wire.UUID]wire.ErrorCode {
		return m.topicsForgotten(t, resp, req.GroupId)
	})
}
