package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ShareStates is the client for the share coordinators, which store the delivery state of share groups. Its methods
// block. COORDINATOR_NOT_AVAILABLE means that the outcome of a request is unknown.
type ShareStates interface {
	Initialize(*wire.InitializeShareGroupStateRequest) *wire.InitializeShareGroupStateResponse
	Delete(*wire.DeleteShareGroupStateRequest) *wire.DeleteShareGroupStateResponse
	ReadSummary(*wire.ReadShareGroupStateSummaryRequest) *wire.ReadShareGroupStateSummaryResponse
}

// Start offsets for initializing a share partition.
const (
	// uninitializedStartOffset defers the choice to share.auto.offset.reset.
	uninitializedStartOffset = -1
	// addedPartitionStartOffset is used for a partition that was added to a topic that the group already consumes, and for those
	// of a topic that it has awaited, so that no records are skipped.
	addedPartitionStartOffset = 0
)

// initializing reports whether share partitions of the group are being initialized.
func (c *groupChange) initializing() bool { return c.m.initializing[c.id] }

// initialize requests initialization of the share partitions to which the group has newly subscribed. The intent is
// recorded first, so that a new coordinator can resume. isRetry is set if this is an immediate retry after
// FENCED_STATE_EPOCH. It returns false if there is no memory for the share partitions.
func (c *groupChange) initialize(isRetry bool) (fits bool) {
	if c.share == nil {
		return true
	}

	// A topic whose state is being deleted is skipped. It is initialized again once the deletion has finished.
	next := c.share.clone()
	wanted := map[wire.UUID]sharedTopic{} // the partitions without state
	changed := false
	for mem := range c.each {
		for _, name := range mem.meta.SubscribedTopicNames {
			topic, ok := c.topics.TopicByName(name)
			if _, seen := wanted[topic.ID]; !ok || seen || c.share.deleting[topic.ID] != "" {
				continue
			}

			missing := sharedTopic{name: name}
			for p := range topic.Partitions {
				if _, has := slices.BinarySearch(c.share.initialized[topic.ID].partitions, p); !has {
					missing.partitions = append(missing.partitions, p)
				}
			}
			if len(missing.partitions) == 0 {
				continue
			}

			wanted[topic.ID] = missing
			next.initializing[topic.ID] = missing
			changed = changed || !slices.Equal(c.share.initializing[topic.ID].partitions, missing.partitions)
			if c.awaited(topic) {
				// All its partitions count as added ones. Storing that keeps it for a retry or a new coordinator, in Kafka's format.
				next.initialized[topic.ID] = sharedTopic{name: name}
			}
		}
	}
	if len(wanted) == 0 {
		return true
	}

	// The intent may already be in the log, from an earlier attempt.
	if changed {
		record := sharedTopicsRecord(c.id, next)
		if !c.m.Fits(record) {
			return false
		}
		c.op.Append(record)
	}
	if c.initializing() {
		return true // the intent is recorded even so, because awaited relies on it
	}

	req := &wire.InitializeShareGroupStateRequest{GroupId: c.id}
	for _, id := range slices.SortedFunc(maps.Keys(wanted), compareIDs) {
		topic := wanted[id]
		row := wire.InitializeShareGroupStateRequestInitializeStateData{TopicId: id}
		start := int64(uninitializedStartOffset)
		if _, known := next.initialized[id]; known {
			start = addedPartitionStartOffset
		}
		for _, p := range topic.partitions {
			row.Partitions = append(row.Partitions, wire.InitializeShareGroupStateRequestPartitionData{
				Partition: p, StateEpoch: c.epoch, StartOffset: start,
			})
		}
		req.Topics = append(req.Topics, row)
	}

	// The share coordinators are called only once the intent is committed, and outside the loop, because the call blocks.
	m, initializing := c.m, c.m.initializing // capture the map, which is replaced when leadership changes
	initializing[c.id] = true
	c.op.Then(func(err error) {
		if err != nil {
			delete(initializing, req.GroupId)
			return // retried on the next heartbeat
		}
		m.Runtime.Go(func() {
			result := m.initializeStates(req)
			result.retried = isRetry
			m.Submit(nil, func(op *shard.Operation) {
				delete(initializing, req.GroupId)
				m.finishInitialization(op, req, &result)
			})
		})
	})
	return true
}

// awaited reports whether a topic was created while the group subscribed to it, and is to be read from its beginning. A subscription to
// an existing topic is always stored together with the intent to initialize it, so only such a topic has one without the other.
func (c *groupChange) awaited(topic Topic) bool {
	if !c.subscribesTo(topic.Name) || c.share.has(topic.ID) {
		return false
	}

	// A restore or a mirror brings old records, and the group's position in them.
	mirrored, _ := c.topics.Mirror(topic.Name)
	isCopy := mirrored.State != metadata.NotMirrored || c.topics.RetentionSuspended(topic.Name)
	return !isCopy && !c.settings().SetsOffsetReset
}

// initResult is the result of an InitializeShareGroupState request.
type initResult struct {
	*wire.InitializeShareGroupStateResponse
	// laterEpoch, if not 0, is the highest state epoch left by an earlier group with the same name. The group epoch
	// must be raised above it.
	laterEpoch int32
	// retried is set if the request was an immediate retry.
	retried bool
}

// initializeStates sends the request to the share coordinators. For partitions that were fenced, it also reads their state epochs.
// It blocks.
func (c *Coordinator) initializeStates(req *wire.InitializeShareGroupStateRequest) initResult {
	c.skipDeleted(req)
	result := initResult{InitializeShareGroupStateResponse: c.opts.ShareStates.Initialize(req)}

	query := &wire.ReadShareGroupStateSummaryRequest{GroupId: req.GroupId}
	for _, t := range result.Results {
		row := wire.ReadShareGroupStateSummaryRequestReadStateSummaryData{TopicId: t.TopicId}
		for _, p := range t.Partitions {
			if p.ErrorCode == wire.FencedStateEpoch {
				row.Partitions = append(row.Partitions, wire.ReadShareGroupStateSummaryRequestPartitionData{Partition: p.Partition})
			}
		}
		if len(row.Partitions) > 0 {
			query.Topics = append(query.Topics, row)
		}
	}

	if len(query.Topics) > 0 {
		for _, t := range c.opts.ShareStates.ReadSummary(query).Results {
			for _, p := range t.Partitions {
				result.laterEpoch = max(result.laterEpoch, p.StateEpoch)
			}
		}
	}
	return result
}

// skipDeleted raises the request's start offsets to those of the logs, because a leader counts the deleted records after a start offset
// as dropped. If a log is unavailable, its offset stays as it is.
func (c *Coordinator) skipDeleted(req *wire.InitializeShareGroupStateRequest) {
	var chosen []topicPartition
	starts := map[topicPartition]*int64{}
	for _, t := range req.Topics {
		for i, p := range t.Partitions {
			if at := (topicPartition{t.TopicId, p.Partition}); p.StartOffset != uninitializedStartOffset {
				chosen = append(chosen, at)
				starts[at] = &t.Partitions[i].StartOffset
			}
		}
	}

	logStarts := c.listOffsets(chosen, earliestTimestamp)
	for at, start := range starts {
		*start = max(*start, logStarts[at].offset)
	}
}

// finishInitialization records the topics whose initialization succeeded. A topic is only recorded once all its requested
// partitions have succeeded, so that original partitions are not mistaken for added ones.
func (m *machine) finishInitialization(op *shard.Operation, req *wire.InitializeShareGroupStateRequest, result *initResult) {
	group := m.shareGroup(req.GroupId)
	if group == nil {
		return
	}

	failed := map[wire.UUID]wire.ErrorCode{}
	for _, topic := range result.Results {
		for _, p := range topic.Partitions {
			if p.ErrorCode != wire.None {
				failed[topic.TopicId] = p.ErrorCode
			}
		}
	}

	// A single retry with a higher epoch should succeed.
	retryNow := result.laterEpoch > 0 && !result.retried

	next, done := group.share.clone(), false
	for _, topic := range req.Topics {
		waiting, ok := next.initializing[topic.TopicId]
		code := failed[topic.TopicId]
		if code == wire.FencedStateEpoch && retryNow {
			continue // expected, so it is not logged
		}
		if code != wire.None {
			m.log.Warn("Failed to initialize share partition state; retrying", "group", group.id, "subscribedTopic", waiting.name, "err", code)
			continue
		}
		if !ok {
			continue // deleted in the meantime
		}

		ready := sharedTopic{name: waiting.name}
		for _, p := range topic.Partitions {
			ready.partitions = append(ready.partitions, p.Partition)
		}
		next.initialized[topic.TopicId] = ready.with(next.initialized[topic.TopicId].partitions)
		delete(next.initializing, topic.TopicId)
		done = true
	}

	change := group.groupChange(op)
	if done {
		op.Append(sharedTopicsRecord(group.id, next))
	}

	// A new epoch gets the new partitions assigned. It also lifts the group above the state epoch that has fenced it.
	change.epoch = max(change.epoch, result.laterEpoch)
	hasNewPartitions := done && len(group.members) > 0
	if hasNewPartitions || result.laterEpoch >= group.epoch {
		change.newEpoch()
		change.scheduleTarget()
	}

	switch {
	case len(failed) == 0:
	case retryNow:
		m.initializeIn(group.id, 0)
	default:
		m.pauseInitializing(group.id)
	}
}

// pauseInitializing backs off after a failed initialization. After a short delay a heartbeat may trigger a retry, and
// after ShareInitializeRetryMs a timer does.
func (m *machine) pauseInitializing(id string) {
	pauseMs := min(retryMs, m.config.ShareInitializeRetryMs)
	m.initializing[id] = true // keeps heartbeats from retrying
	m.Shard.Schedule(initializeKey(id), pauseMs, m.Decision(nil, func(*shard.Operation) {
		delete(m.initializing, id)
		m.initializeIn(id, m.config.ShareInitializeRetryMs-pauseMs)
	}))
}

// initializeKey is the timer key for retrying a group's share partition initialization.
type initializeKey string

// initializeIn retries the initialization after pauseMs.
func (m *machine) initializeIn(id string, pauseMs int64) {
	m.Shard.Schedule(initializeKey(id), pauseMs, m.Decision(nil, func(op *shard.Operation) {
		if g := m.shareGroup(id); g != nil {
			g.groupChange(op).initialize(pauseMs == 0)
		}
	}))
}
