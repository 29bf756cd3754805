package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Share partition state is deleted in three steps: the group coordinator records the topics being deleted, the share
// coordinators delete their state, and the group coordinator records the completion. If the coordinator changes in
// between, the new one resumes the deletion.

// beginDeletion marks the topics as being deleted and returns the request for the share coordinators, or nil if there is
// nothing to delete.
func (g *shareGroup) beginDeletion(op *shard.Operation, ids []wire.UUID) *wire.DeleteShareGroupStateRequest {
	next, req := g.share.clone(), &wire.DeleteShareGroupStateRequest{GroupId: g.id}
	for _, id := range ids {
		// The state of partitions that are still being initialized may exist too.
		known := next.initialized[id].with(next.initializing[id].partitions)
		name, partitions := known.name, known.partitions
		if name == "" {
			name = next.initializing[id].name
		}
		if topic, ok := g.m.topics().TopicByID(id); ok {
			name = topic.Name
			for p := range topic.Partitions { // a deletion that resumes after a load has no recorded partitions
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
	op.Append(sharedTopicsRecord(g.id, next))
	return req
}

// all returns the IDs of all topics that have or may have share partition state.
func (s *sharedTopics) all() []wire.UUID {
	ids := slices.Concat(slices.Collect(maps.Keys(s.initialized)), slices.Collect(maps.Keys(s.initializing)),
		slices.Collect(maps.Keys(s.deleting)))
	slices.SortFunc(ids, compareIDs)
	return slices.Compact(ids)
}

// finishDeletion records the topics whose state was deleted, and returns the first error for each topic that failed.
func (m *machine) finishDeletion(
	op *shard.Operation, resp *wire.DeleteShareGroupStateResponse, groupID string,
) map[wire.UUID]wire.ErrorCode {
	failed := map[wire.UUID]wire.ErrorCode{}
	for _, topic := range resp.Results {
		for _, p := range topic.Partitions {
			if p.ErrorCode != wire.None && failed[topic.TopicId] == wire.None {
				failed[topic.TopicId] = p.ErrorCode
			}
		}
	}

	group := m.shareGroup(groupID)
	if group == nil {
		return failed
	}

	// This is registered before the early return, so that a deletion is retried even if no topic has succeeded.
	op.Then(func(err error) {
		if err != nil || len(failed) > 0 {
			m.retryDeletion(groupID)
		}
	})
	next, done := group.share.clone(), false
	for _, topic := range resp.Results {
		name, deleting := next.deleting[topic.TopicId]
		if !deleting || failed[topic.TopicId] != wire.None {
			continue
		}

		delete(next.deleting, topic.TopicId)
		done = true
		if group.subscribesTo(name) {
			// A member has joined meanwhile. Without an intent, which initialize completes, the topic would look like an awaited one.
			next.initializing[topic.TopicId] = sharedTopic{name, []int32{0}}
		}
	}
	if !done {
		return failed
	}

	op.Append(sharedTopicsRecord(group.id, next))
	// Bump the epoch, so that reinitialized state gets a higher state epoch and fences partition leaders with the old
	// state. Members that have joined in the meantime need the state to be reinitialized.
	group.groupChange(op).newEpoch()
	op.Then(func(err error) {
		if err == nil {
			m.Submit(nil, func(op *shard.Operation) {
				if group := m.shareGroup(groupID); group != nil {
					group.topicsChanged(op)
				}
			})
		}
	})
	return failed
}

// deletionKey is the timer key for retrying the deletion of a group's share partitions.
type deletionKey string

// retryDeletion resumes a failed deletion after a pause. Until it succeeds, members that join get no partitions of those topics.
func (m *machine) retryDeletion(id string) {
	// Timers are set in a new operation, which does not run if the partition has been unloaded.
	m.Submit(nil, func(*shard.Operation) {
		m.Shard.Schedule(deletionKey(id), retryMs, m.Decision(nil, func(op *shard.Operation) {
			if g := m.shareGroup(id); g != nil {
				g.resumeDeletion(op)
			}
		}))
	})
}

// resumeDeletion finishes a deletion that has failed, or that a previous coordinator started.
func (g *shareGroup) resumeDeletion(op *shard.Operation) {
	req := g.beginDeletion(op, slices.SortedFunc(maps.Keys(g.share.deleting), compareIDs))
	if req == nil {
		return
	}

	// The share coordinators are called only once the intent is committed, and outside the loop, because the call blocks.
	m := g.m
	op.Then(func(err error) {
		if err != nil {
			m.retryDeletion(req.GroupId)
			return
		}
		m.Runtime.Go(func() {
			resp := m.shareStates.Delete(req)
			m.Submit(nil, func(op *shard.Operation) { m.finishDeletion(op, resp, req.GroupId) })
		})
	})
}

// deleteShareStates sends the deletion request to the share coordinators and records the result. It returns the errors of the
// topics that failed, and the error of recording it.
func (c *Coordinator) deleteShareStates(req *wire.DeleteShareGroupStateRequest) (map[wire.UUID]wire.ErrorCode, wire.ErrorCode) {
	resp := c.opts.ShareStates.Delete(req)
	return shard.Execute(c.partitions, req.GroupId, func(m *machine, op *shard.Operation) map[wire.UUID]wire.ErrorCode {
		return m.finishDeletion(op, resp, req.GroupId)
	})
}
