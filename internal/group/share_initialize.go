package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// ShareStates asks the share coordinators, which keep what became of the records of share groups. Its
// methods block. COORDINATOR_NOT_AVAILABLE means that it is unknown whether a request was processed.
type ShareStates interface {
	Initialize(*wire.InitializeShareGroupStateRequest) *wire.InitializeShareGroupStateResponse
	Delete(*wire.DeleteShareGroupStateRequest) *wire.DeleteShareGroupStateResponse
	ReadSummary(*wire.ReadShareGroupStateSummaryRequest) *wire.ReadShareGroupStateSummaryResponse
}

// Where the state of a share partition begins.
const (
	// undecidedStart leaves it to share.auto.offset.reset.
	undecidedStart = -1
	// firstStart is that of a partition which was added to a topic that the group reads already: none
	// of its records may be missed.
	firstStart = 0
)

// initializing reports whether partitions of the group wait for their state.
func (c *change) initializing() bool { return c.m.initializing[c.id] }

// initialize has share coordinators begin the state of partitions that the group has newly subscribed to. The
// intent is recorded first: if the coordinator changes, the next one goes on. again says that they have only
// just refused the group's earlier epoch.
func (c *change) initialize(again bool) {
	if c.share == nil || c.initializing() {
		return
	}
	next, wanted, changed := c.share.clone(), map[wire.UUID]sharedTopic{}, false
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
			if len(missing.partitions) > 0 {
				wanted[topic.ID], next.initializing[topic.ID] = missing, missing
				changed = changed || !slices.Equal(c.share.initializing[topic.ID].partitions, missing.partitions)
			}
		}
	}
	if len(wanted) == 0 {
		return
	}
	if changed {
		c.t.Append(sharedTopicsRecord(c.id, next))
	}
	req := &wire.InitializeShareGroupStateRequest{GroupId: c.id}
	for _, id := range slices.SortedFunc(maps.Keys(wanted), compareIDs) {
		topic, row := wanted[id], wire.InitializeShareGroupStateRequestInitializeStateData{TopicId: id}
		start := int64(undecidedStart)
		if len(c.share.initialized[id].partitions) > 0 {
			start = firstStart
		}
		for _, p := range topic.partitions {
			row.Partitions = append(row.Partitions, wire.InitializeShareGroupStateRequestPartitionData{
				Partition: p, StateEpoch: c.epoch, StartOffset: start,
			})
		}
		req.Topics = append(req.Topics, row)
	}
	m, initializing := c.m, c.m.initializing // that of this leadership
	initializing[c.id] = true
	c.t.Then(func(err error) {
		if err != nil {
			delete(initializing, req.GroupId)
			return // its members come again
		}
		m.Runtime.Go(func() {
			begun := beginStates(m.shareStates, req)
			begun.again = again
			m.Submit(nil, func(t *shard.Turn) {
				delete(initializing, req.GroupId)
				m.initialized(t, req, &begun)
			})
		})
	})
}

// begunStates is what became of a request to begin states.
type begunStates struct {
	*wire.InitializeShareGroupStateResponse
	// laterEpoch, if not 0, is the highest epoch of a state that was left by an earlier group of the same
	// name. The group has to go beyond it.
	laterEpoch int32
	// again says that this was the second request in a row.
	again bool
}

func beginStates(states ShareStates, req *wire.InitializeShareGroupStateRequest) begunStates {
	begun, query := begunStates{InitializeShareGroupStateResponse: states.Initialize(req)}, &wire.ReadShareGroupStateSummaryRequest{
		GroupId: req.GroupId,
	}
	for _, t := range begun.Results {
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
		for _, t := range states.ReadSummary(query).Results {
			for _, p := range t.Partitions {
				begun.laterEpoch = max(begun.laterEpoch, p.StateEpoch)
			}
		}
	}
	return begun
}

// initialized records which topics have their state. A topic counts when all of its partitions do, so
// that it stays known which of them were there from the beginning.
func (m *machine) initialized(t *shard.Turn, req *wire.InitializeShareGroupStateRequest, resp *begunStates) {
	g := m.shareGroup(req.GroupId)
	if g == nil {
		return
	}
	failed := map[wire.UUID]wire.ErrorCode{}
	for _, topic := range resp.Results {
		for _, p := range topic.Partitions {
			if p.ErrorCode != wire.None {
				failed[topic.TopicId] = p.ErrorCode
			}
		}
	}
	// One more request in a later epoch is enough, unless something else is wrong.
	again := resp.laterEpoch > 0 && !resp.again
	next, done := g.share.clone(), false
	for _, topic := range req.Topics {
		waiting, ok := next.initializing[topic.TopicId]
		if code := failed[topic.TopicId]; code == wire.FencedStateEpoch && again {
			continue
		} else if code != wire.None {
			m.log.Warn("the state of a share group's topic cannot begin yet", "group", g.id, "of", waiting.name, "err", code)
			continue
		}
		if !ok {
			continue // deleted in the meantime
		}
		begun := sharedTopic{name: waiting.name}
		for _, p := range topic.Partitions {
			begun.partitions = append(begun.partitions, p.Partition)
		}
		next.initialized[topic.TopicId] = begun.with(next.initialized[topic.TopicId].partitions)
		delete(next.initializing, topic.TopicId)
		done = true
	}
	c := g.change(t)
	if done {
		t.Append(sharedTopicsRecord(g.id, next))
	}
	if c.epoch = max(c.epoch, resp.laterEpoch); done && len(g.members) > 0 || resp.laterEpoch >= g.epoch {
		c.newEpoch()
		c.scheduleTarget()
	}
	switch {
	case len(failed) == 0:
	case again:
		m.initializeIn(g.id, 0)
	default:
		m.pauseInitializing(g.id)
	}
}

// pauseInitializing has heartbeats wait before they ask again, and asks without them after a longer pause.
func (m *machine) pauseInitializing(id string) {
	pauseMs := min(retryMs, m.config.ShareInitializeRetryMs)
	m.initializing[id] = true
	m.Shard.Schedule(initializeKey(id), pauseMs, m.Decision(nil, func(*shard.Turn) {
		delete(m.initializing, id)
		m.initializeIn(id, m.config.ShareInitializeRetryMs-pauseMs)
	}))
}

// initializeKey is the timer key of a group whose partitions have no state yet.
type initializeKey string

// initializeIn tries again after a pause.
func (m *machine) initializeIn(id string, pauseMs int64) {
	m.Shard.Schedule(initializeKey(id), pauseMs, m.Decision(nil, func(t *shard.Turn) {
		if g := m.shareGroup(id); g != nil {
			g.change(t).initialize(pauseMs == 0)
		}
	}))
}
