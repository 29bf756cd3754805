package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// targetKey is the timer key for computing a group's target assignment.
type targetKey string

// retryMs is the backoff after a failed append, for example because the disk is full.
const retryMs = 1_000

// refreshTarget returns the target assignment epoch. An outdated target is either recomputed immediately and stored in mem, or its
// computation is scheduled.
func (c *groupChange) refreshTarget(mem *consumerMember) int32 {
	if c.epoch == c.targetEpoch {
		return c.targetEpoch
	}
	if !c.assignsImmediately() {
		c.scheduleTarget()
		return c.targetEpoch
	}

	assign := c.prepareTargets()
	targets := assign()
	before := len(c.op.Records)
	// The requesting member is tested first, because it may be new and therefore not in the stored members.
	for _, id := range slices.Sorted(maps.Keys(targets)) {
		if id == mem.id || !c.consumerGroup.members[id].target.same(targets[id]) {
			c.op.Append(c.records().target(c.id, id, targets[id]))
		}
	}

	// The heartbeat must not fail for lack of memory for the target, so fall back to the scheduled computation.
	if len(targets) > 1 && !c.m.Fits(c.op.Records...) {
		c.op.Records = c.op.Records[:before]
		c.scheduleTarget()
		return c.targetEpoch
	}

	mem.target = targets[mem.id]
	c.op.Append(c.records().targetEpoch(c.id, c.epoch, c.op.NowMs))
	if len(targets) > 1 {
		c.m.noteTarget(c.op, c.id, c.epoch, len(targets))
	}
	return c.epoch
}

// The target assignment of a group within these limits takes about a millisecond to compute.
const smallGroupMembers, smallGroupPartitions = 10, 1_000

// assignsImmediately reports whether the target assignment is computed on the loop, so that the response already reflects it.
// Kafka always does that. Here it is done for a sole member, and for a change to a small group once the interval has passed, but
// not during the initial delay of a streams group.
func (c *groupChange) assignsImmediately() bool {
	switch {
	case c.initialDelayMs() > 0:
		return false
	case c.count() <= 1:
		return true
	case c.count() > smallGroupMembers:
		return false
	case c.epoch == c.consumerGroup.epoch:
		return false // this operation has not bumped the epoch
	case c.untilTarget() > 0:
		return false
	}

	partitions := 0
	for _, name := range c.subscribedTopicNames() {
		topic, _ := c.topics.TopicByName(name) // a missing topic has no partitions
		partitions += int(topic.Partitions)
	}
	return partitions <= smallGroupPartitions
}

// noteTarget logs and counts a new target assignment.
func (m *machine) noteTarget(op *shard.Operation, id string, epoch int32, members int) {
	m.log.Info("Computed a new target assignment", "group", id, "epoch", epoch, "members", members)
	op.Then(func(err error) {
		if err == nil {
			m.metrics.Rebalances.Inc()
		}
	})
}

// scheduleTarget schedules the computation of an outdated target assignment for one interval after the previous one, so
// that concurrent membership changes are batched.
func (c *groupChange) scheduleTarget() {
	if c.epoch == c.targetEpoch || c.count() == 0 || c.m.assigning[c.id] {
		return
	}
	m, id := c.m, c.id
	m.Shard.Schedule(targetKey(id), c.untilTarget(), m.Decision(nil, func(op *shard.Operation) { m.computeTarget(op, id) }))
}

// untilTarget returns the milliseconds until the next target assignment may be computed. The result is negative if that time has
// passed.
func (c *groupChange) untilTarget() int64 {
	intervalMs := c.settings().AssignmentIntervalMs
	lastMs := max(c.targetMs, c.m.bursts[c.id].lastMs)
	wait := min(lastMs+intervalMs-c.op.NowMs, intervalMs) // the clock may have been set back

	if delayMs := c.initialDelayMs(); delayMs > 0 {
		return delayMs
	}
	return wait
}

// joinBurst tracks a group that many members are joining at once, as happens when an application starts. A target
// assignment computed during the burst would be revoked immediately, at a cost of about a dozen requests per affected
// member.
type joinBurst struct {
	lastMs int64 // time of the last check
	epoch  int32 // group epoch at the last check
	waits  int   // number of times that the computation has been postponed
}

const (
	// burstChanges is the number of epoch bumps per interval above which a group is in a burst.
	burstChanges = 50
	// maxBurstWaits is the maximum number of intervals by which a burst postpones the target assignment.
	maxBurstWaits = 3
)

// postponeTarget reports whether the group is in a burst and, if so, schedules the computation for the next interval.
func (c *groupChange) postponeTarget() bool {
	burst, known := c.m.bursts[c.id]
	if !known {
		burst.epoch = c.targetEpoch
	}
	if c.epoch-burst.epoch <= burstChanges || burst.waits == maxBurstWaits {
		delete(c.m.bursts, c.id)
		return false
	}

	c.m.bursts[c.id] = joinBurst{lastMs: c.op.NowMs, epoch: c.epoch, waits: burst.waits + 1}
	c.scheduleTarget()
	return true
}

// Under a memory limit, a partition computes at most maxAssigning target assignments at once, and other groups try again after
// assigningPauseMs. One new topic can outdate the targets of thousands of groups.
const maxAssigning, assigningPauseMs = 16, 250

// computeTarget computes the target assignment on a separate goroutine, because this is slow for large groups.
func (m *machine) computeTarget(op *shard.Operation, id string) {
	group := m.modernGroup(id)
	if group == nil || group.epoch == group.targetEpoch || len(group.members) == 0 || m.assigning[id] {
		return
	}
	if len(m.assigning) >= maxAssigning && m.HasLedger() {
		m.Shard.Schedule(targetKey(id), assigningPauseMs, m.Decision(nil, func(op *shard.Operation) { m.computeTarget(op, id) }))
		return
	}

	change := group.groupChange(op)
	if change.postponeTarget() {
		return
	}

	assign, epoch := change.prepareTargets(), group.epoch
	assigning := m.assigning // capture the map, which is replaced when leadership changes
	assigning[id] = true
	m.Runtime.Go(func() {
		targets := assign()
		m.Submit(nil, func(op *shard.Operation) {
			delete(assigning, id)
			if group := m.modernGroup(id); group != nil {
				group.setTargets(op, epoch, targets)
			}
		})
	})
}

// setTargets stores a target assignment, skipping members that have left. It does so even if the group epoch has been
// bumped in the meantime, because a steady stream of joins would otherwise delay the assignment indefinitely.
func (g *consumerGroup) setTargets(op *shard.Operation, epoch int32, targets map[string]assignment) {
	if epoch <= g.targetEpoch || epoch > g.epoch { // superseded, or computed for a group that has since been deleted
		g.groupChange(op).scheduleTarget()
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
		op.Append(r)
	}

	end := g.records().targetEpoch(g.id, epoch, op.NowMs)
	if !decisionFits(size + recordBytes(end)) {
		// Joins are rejected well before this limit, so the subscribed topics must have gained many partitions.
		op.Records = nil
		g.m.log.Error("Target assignment is too large to store; keeping the previous assignment", "group", g.id, "bytes", size,
			"limit", shard.MaxBatchBytes)
		return
	}
	if !g.m.Fits(op.Records...) {
		op.Records = nil // the next heartbeat schedules another attempt
		return
	}

	op.Append(end)
	g.m.noteTarget(op, g.id, epoch, len(targets))

	// Retry after a failure. After a success, the group epoch may already be ahead again, in which case the next computation is
	// scheduled.
	m, id := g.m, g.id
	op.Then(func(err error) {
		m.Submit(nil, func(op *shard.Operation) {
			switch g := m.modernGroup(id); {
			case g == nil: // deleted in the meantime
			case err != nil:
				m.Shard.Schedule(targetKey(id), retryMs, m.Decision(nil, func(op *shard.Operation) { m.computeTarget(op, id) }))
			default:
				g.groupChange(op).scheduleTarget()
			}
		})
	})
}

// prepareTargets captures the group and returns a function that computes its target assignment on any goroutine.
func (c *groupChange) prepareTargets() func() map[string]assignment {
	if c.streams != nil {
		return c.taskInput().assign
	}
	a, in := c.assignor(), c.assignorInput()
	return func() map[string]assignment { return a.assign(in) }
}

// assignor returns the assignor of a consumer or share group.
func (c *groupChange) assignor() assignor {
	if c.share != nil {
		return simpleAssignor{}
	}
	return assignors[c.assignorName()]
}

// assignorName returns the assignor requested by the most members, or the broker's default. A tie goes to the one that is first in
// the configuration.
func (c *groupChange) assignorName() string {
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
func (c *groupChange) assignorInput() *assignorInput {
	input := &assignorInput{topics: map[wire.UUID]assignorTopic{}}
	lists := map[string][]wire.UUID{} // cached by subscription
	for mem := range c.each {
		entry := subscriber{id: mem.id, previous: mem.target}
		if mem.meta.InstanceId != nil {
			entry.instance = *mem.meta.InstanceId
		}
		if mem.meta.RackId != nil {
			entry.rack = *mem.meta.RackId
		}

		key := subscriptionKey(mem.meta)
		topics, known := lists[key]
		if !known {
			topics = c.topicIDs(mem.meta, input)
			lists[key] = topics
		}
		entry.topics = topics
		input.members = append(input.members, entry)
	}

	input.sort()
	return input
}

// subscriptionKey returns a map key for a subscription: its topic names, each followed by a zero byte, and its regular expression.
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
func (c *groupChange) topicIDs(meta *wire.ConsumerGroupMemberMetadataValue, input *assignorInput) []wire.UUID {
	var ids []wire.UUID
	for _, list := range [...][]string{meta.SubscribedTopicNames, c.matched(meta)} {
		for _, name := range list {
			topic, ok := c.topics.TopicByName(name)
			if !ok {
				continue
			}
			if _, known := input.topics[topic.ID]; !known {
				partitions := topic.Partitions
				// A share partition cannot be assigned until its state has been initialized.
				if c.share != nil {
					partitions = min(partitions, c.share.ready(topic.ID))
				}
				input.topics[topic.ID] = assignorTopic{partitions, c.topics.Racks(topic.ID)}
			}
			ids = append(ids, topic.ID)
		}
	}

	slices.SortFunc(ids, compareIDs)
	return slices.Compact(ids) // a topic can be both named and matched
}
