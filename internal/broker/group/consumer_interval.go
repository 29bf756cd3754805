package group

import (
	"math"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

// Members that are waiting for other members or for a target assignment get a shortened heartbeat interval, because
// Kafka's default of five seconds per step makes rebalances slow. In a large group, however, frequent heartbeats would
// dominate the cost and most would make no progress. Members of large groups are therefore given an interval that ends
// when progress is expected.
const (
	// soonMs is the heartbeat interval of a waiting member, unless its group is large.
	soonMs = 500
	// earlyPerMs is the maximum number of early heartbeats per millisecond for one group.
	earlyPerMs = 5
	// idlePollMs is the minimum average interval between a group's heartbeats that are unlikely to make progress.
	idlePollMs = 10
	// followMs is the initial heartbeat interval of a group's first member. That member owns all partitions, so members
	// that join after it must wait for its next heartbeat.
	followMs = 1_000
	// slackMs is the time allowed for a client to revoke partitions, or for the coordinator to compute a target
	// assignment.
	slackMs = 100
	// nextStepMs is the heartbeat interval of a sole member whose subscription has changed. The new assignment is
	// deferred to that heartbeat, because librdkafka 2.16 never rejoins if the application unsubscribes and subscribes
	// during a revocation.
	nextStepMs = 50
)

// interval returns the delay until the member's next heartbeat, in milliseconds.
func (c *groupChange) interval(mem *consumerMember) int32 {
	interval := c.settings().HeartbeatIntervalMs
	isStable := mem.current.state == memberStable
	soleOwner := c.share == nil && c.count() == 1
	if isStable && mem.current.epoch == c.epoch && !c.initializing() {
		if soleOwner && c.op.NowMs-c.targetMs < followMs {
			return min(interval, followMs)
		}
		return interval
	}
	if isStable && soleOwner {
		return min(interval, nextStepMs) // a new target assignment is due
	}

	// The member is waiting for something. In a large group, it returns when progress is expected, or after idlePoll if that is
	// sooner, plus a staggered delay.
	count := int64(c.count())
	early := max(soonMs, count/earlyPerMs)
	if idlePoll := count * idlePollMs; idlePoll > early {
		spread := count / earlyPerMs // stagger the members that are waiting for the same event over this period
		if wait := min(c.untilProgress(mem, spread), idlePoll); wait > early {
			c.m.staggered++
			early = wait + int64(c.m.staggered/earlyPerMs)%(spread+1)
		}
	}
	return int32(min(int64(interval), early))
}

// untilProgress returns the milliseconds until the member can be expected to make progress. Members that own partitions
// are scheduled first, over a period of spread milliseconds, so that they have revoked them by the time the others send
// a heartbeat.
func (c *groupChange) untilProgress(mem *consumerMember, spread int64) int64 {
	switch {
	case mem.current.state == unrevoked || c.initializing():
		return 0
	case c.epoch != c.targetEpoch:
		wait := c.untilTarget() + slackMs
		burst := c.m.bursts[c.id]
		newChanges := c.epoch - max(burst.epoch, c.targetEpoch)
		if newChanges > burstChanges && burst.waits < maxBurstWaits {
			wait += c.settings().AssignmentIntervalMs // the computation will be postponed; see postponeTarget
		}
		if len(mem.current.partitions) == 0 {
			wait += spread + slackMs
		}
		return wait
	case mem.current.state != unreleased:
		return 0
	}

	// The member is waiting for partitions of other members, which learn of the revocation with their next heartbeat. If it finds no
	// owner, the result is huge, and the caller limits it.
	first := int64(math.MaxInt64)
	var last *consumerMember // adjacent partitions often have the same owner
	for _, p := range mem.target {
		owner := c.owners[p.topicPartition]
		if owner == nil || owner == last || owner.id == mem.id {
			continue
		}
		last = owner

		session := c.m.sessions[sessionKey{c.id, owner.id}]
		if session == nil || owner.current.state == unrevoked {
			return 0 // the current owner may revoke the partition at any time
		}
		first = min(first, session.dueMs)
	}
	return first - c.op.NowMs + slackMs
}

// expectHeartbeat records when the member's next heartbeat is due and returns intervalMs.
func (s *consumerSession) expectHeartbeat(intervalMs int32, op *shard.Operation) int32 {
	s.dueMs = op.NowMs + int64(intervalMs)
	return intervalMs
}
