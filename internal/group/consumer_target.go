package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// targetKey is the timer key of a group whose targets have to be computed.
type targetKey string

// retryMs is the pause after a refused append, so that a full disk is not asked all the time.
const retryMs = 1_000

// target returns the epoch of the targets, and sets the one of mem. The only member of a group
// gets its target at once, others when the timer has run.
func (c *change) target(mem *consumerMember) int32 {
	if c.epoch == c.targetEpoch {
		return c.targetEpoch
	}
	if c.count() > 1 {
		c.scheduleTarget()
		return c.targetEpoch
	}
	mem.target = c.assignor().assign(c.assignorInput())[mem.id]
	c.t.Append(c.records().target(c.id, mem.id, mem.target))
	c.t.Append(c.records().targetEpoch(c.id, c.epoch, c.t.NowMs))
	return c.epoch
}

// scheduleTarget has the targets computed if they are not for the group's epoch, one interval after
// the last ones: members that come and go at the same time then cost one computation.
func (c *change) scheduleTarget() {
	if c.epoch == c.targetEpoch || c.count() == 0 || c.m.assigning[c.id] {
		return
	}
	m, id := c.m, c.id
	m.Shard.Schedule(targetKey(id), c.untilTarget(), m.Decision(nil, func(t *shard.Turn) { m.computeTarget(t, id) }))
}

// untilTarget returns the milliseconds until the next targets may be computed.
func (c *change) untilTarget() int64 {
	intervalMs := c.settings().AssignmentIntervalMs
	return min(max(c.targetMs, c.m.rushes[c.id].lastMs)+intervalMs-c.t.NowMs, intervalMs) // the clock may have been set back
}

// rush is a group into which many members come at the same time, as they do when an application
// starts. Targets computed meanwhile would only be taken back: each costs the members that get
// something for a moment a dozen requests.
type rush struct {
	lastMs int64 // when it was looked at last
	epoch  int32 // the group's epoch then
	waits  int
}

const (
	// rushChanges is how many changes in an interval make a rush.
	rushChanges = 50
	// rushWaits is how many intervals the targets wait at most.
	rushWaits = 3
)

// rushed reports whether the targets have to wait for another interval.
func (c *change) rushed() bool {
	r, known := c.m.rushes[c.id]
	if !known {
		r.epoch = c.targetEpoch
	}
	if c.epoch-r.epoch <= rushChanges || r.waits == rushWaits {
		delete(c.m.rushes, c.id)
		return false
	}
	c.m.rushes[c.id] = rush{c.t.NowMs, c.epoch, r.waits + 1}
	c.scheduleTarget()
	return true
}

// computeTarget computes the targets beside the loop, because that takes long for large groups.
func (m *machine) computeTarget(t *shard.Turn, id string) {
	g := m.modernGroup(id)
	if g == nil || g.epoch == g.targetEpoch || len(g.members) == 0 || m.assigning[id] {
		return
	}
	c := g.change(t)
	if c.rushed() {
		return
	}
	a, in, epoch := c.assignor(), c.assignorInput(), g.epoch
	assigning := m.assigning // that of this leadership
	assigning[id] = true
	m.Runtime.Go(func() {
		targets := a.assign(in)
		m.Submit(nil, func(t *shard.Turn) {
			delete(assigning, id)
			if g := m.modernGroup(id); g != nil {
				g.setTargets(t, epoch, targets)
			}
		})
	})
}

// setTargets stores targets. They count even if the group's epoch has risen since, without the
// members that are gone: else members that keep joining would put them off for ever.
func (g *consumerGroup) setTargets(t *shard.Turn, epoch int32, targets map[string]assignment) {
	if epoch <= g.targetEpoch {
		g.change(t).scheduleTarget()
		return
	}
	size := 0
	for _, id := range slices.Sorted(maps.Keys(targets)) {
		mem := g.members[id]
		if mem == nil || mem.target.same(targets[id]) {
			continue
		}
		r := g.records().target(g.id, id, targets[id])
		size += recordBytes(r)
		t.Append(r)
	}
	end := g.records().targetEpoch(g.id, epoch, t.NowMs)
	if !decisionFits(size + recordBytes(end)) {
		// Joins have been refused for long, so topics must have got many partitions.
		t.Records = nil
		g.m.log.Error("the targets of a group are too large, it keeps the earlier ones", "group", g.id, "bytes", size,
			"most", shard.MaxBatchBytes)
		return
	}
	t.Append(end)
	g.m.log.Info("computed the targets of a group", "group", g.id, "epoch", epoch, "members", len(targets))
	m, id := g.m, g.id
	t.Then(func(err error) {
		if err == nil {
			m.metrics.Rebalances.Inc()
		}
		m.Submit(nil, func(t *shard.Turn) {
			switch g := m.modernGroup(id); {
			case g == nil:
			case err != nil:
				m.Shard.Schedule(targetKey(id), retryMs, m.Decision(nil, func(t *shard.Turn) { m.computeTarget(t, id) }))
			default:
				g.change(t).scheduleTarget()
			}
		})
	})
}

func (c *change) assignor() assignor {
	if c.share != nil {
		return simpleAssignor{}
	}
	return assignors[c.assignorName()]
}

// assignorName returns the assignor that most members ask for, else the first of the broker.
func (c *change) assignorName() string {
	votes, best := map[string]int{}, c.m.config.ConsumerAssignors[0]
	for mem := range c.each {
		if name := mem.meta.ServerAssignor; name != nil && slices.Contains(c.m.config.ConsumerAssignors, *name) {
			votes[*name]++
		}
	}
	for _, name := range c.m.config.ConsumerAssignors {
		if votes[name] > votes[best] {
			best = name
		}
	}
	return best
}

// assignorInput describes the group for an assignor.
func (c *change) assignorInput() *assignorInput {
	in := &assignorInput{topics: map[wire.UUID]assignorTopic{}}
	lists := map[string][]wire.UUID{} // of members with the same subscription
	for mem := range c.each {
		s := subscriber{id: mem.id, had: mem.target}
		if mem.meta.InstanceId != nil {
			s.instance = *mem.meta.InstanceId
		}
		if mem.meta.RackId != nil {
			s.rack = *mem.meta.RackId
		}
		key := subscriptionKey(mem.meta)
		topics, known := lists[key]
		if !known {
			topics = c.topicIDs(mem.meta, in)
			lists[key] = topics
		}
		s.topics = topics
		in.members = append(in.members, s)
	}
	in.sort()
	return in
}

func subscriptionKey(meta *wire.ConsumerGroupMemberMetadataValue) string {
	size := 0
	for _, name := range meta.SubscribedTopicNames {
		size += len(name) + 1
	}
	key := make([]byte, 0, size+lengthOf(meta.SubscribedTopicRegex))
	for _, name := range meta.SubscribedTopicNames {
		key = append(append(key, name...), 0)
	}
	if meta.SubscribedTopicRegex != nil {
		key = append(key, *meta.SubscribedTopicRegex...)
	}
	return string(key)
}

// topicIDs returns the existing topics of a subscription, sorted, and adds them to the input.
func (c *change) topicIDs(meta *wire.ConsumerGroupMemberMetadataValue, in *assignorInput) []wire.UUID {
	var ids []wire.UUID
	for _, list := range [...][]string{meta.SubscribedTopicNames, c.matched(meta)} {
		for _, name := range list {
			topic, ok := c.topics.TopicByName(name)
			if !ok {
				continue
			}
			if _, known := in.topics[topic.ID]; !known {
				partitions := topic.Partitions
				if c.share != nil {
					partitions = min(partitions, c.share.ready(topic.ID))
				}
				in.topics[topic.ID] = assignorTopic{partitions, c.topics.Racks(topic.ID)}
			}
			ids = append(ids, topic.ID)
		}
	}
	slices.SortFunc(ids, compareIDs)
	return slices.Compact(ids)
}
