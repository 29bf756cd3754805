package simulator

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// consumer is a member of a group that uses the consumer protocol (KIP-848). Like a Java consumer, it reports its owned
// partitions, releases revoked ones immediately, and commits increasing offsets for those it owns. It occasionally
// restarts as a new member.
type consumer struct {
	client
	c        *clients
	name     string
	restarts int
	epoch    int32
	owned    map[wire.UUID][]int32
	full     bool          // a response was lost, so the next heartbeat must include all fields
	alive    time.Duration // send time of the last acknowledged heartbeat
}

const (
	consumersID     = "consumers"
	consumerSession = 4 * time.Second
	// staleResponseWindow is how long a deposed coordinator may keep serving stale responses.
	staleResponseWindow = 2500 * time.Millisecond
	leaveEpoch          = -1 // member epoch sent to leave the group
)

func (c *clients) addConsumer() {
	m := &consumer{client: c.client(), c: c, name: fmt.Sprint("consumer", len(c.consumers)), owned: map[wire.UUID][]int32{}}
	c.consumers = append(c.consumers, m)
	m.refresh(m.tick)
}

func (m *consumer) id() string { return fmt.Sprint(m.name, "-", m.restarts) }

func (m *consumer) tick() {
	again := func() { m.w.after(m.pause(50*time.Millisecond, 350*time.Millisecond), nil, "consumer", m.tick) }
	switch {
	case m.w.stopped:
		m.heartbeat(again)
	case m.rng.IntN(50) == 0:
		m.restart(m.rng.IntN(2) == 0, again)
	case m.rng.IntN(5) == 0:
		m.fetch(again)
	case m.rng.IntN(3) == 0:
		m.commit(again)
	default:
		m.heartbeat(again)
	}
}

// restart restarts the consumer as a new member. After a graceful leave, it verifies that the old member can no longer
// commit.
func (m *consumer) restart(graceful bool, then func()) {
	old, epoch, owned := m.id(), m.epoch, m.owned
	m.restarts++
	m.epoch, m.owned, m.full = 0, map[wire.UUID][]int32{}, false
	if !graceful || epoch <= 0 {
		m.refresh(then)
		return
	}
	req := &wire.ConsumerGroupHeartbeatRequest{GroupId: consumersID, MemberId: old, MemberEpoch: leaveEpoch, RebalanceTimeoutMs: -1}
	m.request("leave", func(g *group.Coordinator) any { return m.sendHeartbeat(g, req) }, func(response any) {
		resp, _ := response.(*wire.ConsumerGroupHeartbeatResponse)
		steady := m.partitionsOf(owned)
		if resp == nil || resp.ErrorCode != wire.None || len(steady) == 0 {
			m.refresh(then)
			return
		}
		m.request("late commit", func(g *group.Coordinator) any {
			return g.OffsetCommit(9, m.commitOf(old, epoch, steady[0], 1))
		}, func(response any) {
			if resp, _ := response.(*wire.OffsetCommitResponse); resp != nil && resp.Topics[0].Partitions[0].ErrorCode == wire.None {
				m.w.fail("I13 exclusive ownership: %s committed after leaving the group", old)
			}
			m.refresh(then)
		})
	})
}

// request sends a request to the node that the consumer believes to be the coordinator.
func (m *consumer) request(what string, handle func(g *group.Coordinator) any, done func(response any)) {
	m.callCoordinator(consumersID, &m.c.consumersPartition, what, handle, done)
}

func (m *consumer) sendHeartbeat(g *group.Coordinator, req *wire.ConsumerGroupHeartbeatRequest) any {
	return g.ConsumerGroupHeartbeat(group.Client{ID: "c", Host: "10.0.0.1"}, 1, req, func(string) bool { return true })
}

func (m *consumer) heartbeat(then func()) {
	req := &wire.ConsumerGroupHeartbeatRequest{GroupId: consumersID, MemberId: m.id(), MemberEpoch: m.epoch, RebalanceTimeoutMs: -1,
		TopicPartitions: []wire.ConsumerGroupHeartbeatRequestTopicPartitions{}}
	if m.epoch == 0 || m.full {
		req.RebalanceTimeoutMs, req.SubscribedTopicNames = 60_000, []string{steadyTopic, recreatedTopic}
	}
	for _, topic := range slices.SortedFunc(maps.Keys(m.owned), func(a, b wire.UUID) int { return bytes.Compare(a[:], b[:]) }) {
		req.TopicPartitions = append(req.TopicPartitions, wire.ConsumerGroupHeartbeatRequestTopicPartitions{
			TopicId: topic, Partitions: m.owned[topic],
		})
	}
	sent := m.w.now()
	m.request("consumer heartbeat", func(g *group.Coordinator) any { return m.sendHeartbeat(g, req) }, func(response any) {
		resp, _ := response.(*wire.ConsumerGroupHeartbeatResponse)
		switch {
		case resp == nil:
			m.full = true
			m.refresh(then)
			return
		case resp.ErrorCode == wire.FencedMemberEpoch || resp.ErrorCode == wire.UnknownMemberId:
			m.w.note("%s is fenced: %v", m.id(), resp.ErrorCode)
			m.epoch, m.owned, m.full = 0, map[wire.UUID][]int32{}, false
			then()
			return
		case resp.ErrorCode != wire.None:
			m.full = true
			m.refresh(then)
			return
		}
		m.epoch, m.alive, m.full = resp.MemberEpoch, sent, false
		if resp.Assignment != nil {
			m.applyAssignment(resp.Assignment)
		}
		then()
	})
}

// applyAssignment applies an assignment and verifies that no other live member still owns any of its partitions.
func (m *consumer) applyAssignment(a *wire.ConsumerGroupHeartbeatResponseAssignment) {
	m.owned = map[wire.UUID][]int32{}
	for _, topic := range a.TopicPartitions {
		m.owned[topic.TopicId] = topic.Partitions
		for _, other := range m.c.consumers {
			if other == m || m.w.now()-other.alive > consumerSession-staleResponseWindow {
				continue
			}
			for _, p := range topic.Partitions {
				if slices.Contains(other.owned[topic.TopicId], p) {
					m.w.fail("I13 exclusive ownership: %s was assigned partition %d of %v in epoch %d, but %s still owns it in epoch %d",
						m.id(), p, topic.TopicId, m.epoch, other.id(), other.epoch)
				}
			}
		}
	}
	m.w.note("%s owns %v in epoch %d", m.id(), a.TopicPartitions, m.epoch)
}

// partitionsOf returns the partitions of the steady topic.
func (m *consumer) partitionsOf(owned map[wire.UUID][]int32) []int32 {
	if t := m.image.TopicByName(steadyTopic); t != nil {
		return owned[t.ID]
	}
	return nil
}

func (m *consumer) commitOf(member string, epoch, partition int32, offset int64) *wire.OffsetCommitRequest {
	p := wire.OffsetCommitRequestPartition{PartitionIndex: partition, CommittedOffset: offset, CommittedLeaderEpoch: -1}
	return &wire.OffsetCommitRequest{GroupId: consumersID, GenerationIdOrMemberEpoch: epoch, MemberId: member, RetentionTimeMs: -1,
		Topics: []wire.OffsetCommitRequestTopic{{Name: steadyTopic, Partitions: []wire.OffsetCommitRequestPartition{p}}}}
}

// commit commits an offset, larger than all earlier ones, for an owned partition. If the outcome is unknown, the commit
// may still be in flight, so the consumer restarts as a new member.
func (m *consumer) commit(then func()) {
	has := m.partitionsOf(m.owned)
	if len(has) == 0 {
		m.heartbeat(then)
		return
	}
	m.c.nextCommit++
	partition, offset := has[m.rng.IntN(len(has))], m.c.nextCommit
	h := &m.w.seen.h
	place := len(h.Commits)
	h.Commits = append(h.Commits, history.Commit{
		Partition: history.Partition{Topic: steadyTopic, Number: partition}, Group: consumersID, Offset: offset, Invoked: m.w.now(),
	})
	req := m.commitOf(m.id(), m.epoch, partition, offset)
	m.request("consumer commit", func(g *group.Coordinator) any { return g.OffsetCommit(9, req) }, func(response any) {
		resp, _ := response.(*wire.OffsetCommitResponse)
		one := &h.Commits[place]
		one.Ended = m.w.now()
		if resp == nil {
			m.restart(false, then)
			return
		}
		switch code := resp.Topics[0].Partitions[0].ErrorCode; code {
		case wire.None:
			one.Outcome = history.OK
			m.c.consumerCommits++
			then()
		case wire.StaleMemberEpoch, wire.UnknownMemberId:
			one.Outcome = history.Failed
			m.heartbeat(then)
		default:
			m.restart(false, then)
		}
	})
}

// fetch requests a committed offset.
func (m *consumer) fetch(then func()) {
	invoked, partition := m.w.now(), int32(m.rng.IntN(2))
	req := &wire.OffsetFetchRequest{
		GroupId: consumersID, Topics: []wire.OffsetFetchRequestTopic{{Name: steadyTopic, PartitionIndexes: []int32{partition}}},
	}
	m.request("committed", func(g *group.Coordinator) any { return g.OffsetFetch(5, req) }, func(response any) {
		resp, _ := response.(*wire.OffsetFetchResponse)
		if resp == nil || resp.ErrorCode != wire.None || resp.Topics[0].Partitions[0].ErrorCode != wire.None {
			m.refresh(then)
			return
		}
		m.w.seen.h.Commits = append(m.w.seen.h.Commits,
			history.Commit{Partition: history.Partition{Topic: steadyTopic, Number: partition}, Group: consumersID, Fetched: true,
				Offset: resp.Topics[0].Partitions[0].CommittedOffset, Invoked: invoked, Ended: m.w.now(), Outcome: history.OK})
		then()
	})
}

// checkConsumersConverged checks invariant I28: all consumers are in the same epoch, and the partitions are evenly assigned. It
// returns a description of the violation, or "".
func (c *clients) checkConsumersConverged() string {
	least, most, epoch := math.MaxInt, 0, c.consumers[0].epoch
	holders := map[string]int{}
	for _, m := range c.consumers {
		n := 0
		for topic, partitions := range m.owned {
			n += len(partitions)
			for _, p := range partitions {
				holders[fmt.Sprint(topic, p)]++
			}
		}
		if least, most = min(least, n), max(most, n); m.epoch != epoch || epoch == 0 {
			return fmt.Sprintf("%s is in epoch %d, but %s is in epoch %d", m.id(), m.epoch, c.consumers[0].id(), epoch)
		}
	}
	all := 0
	for _, name := range []string{steadyTopic, recreatedTopic} {
		if t := c.w.newestImage().TopicByName(name); t != nil {
			for p := range int32(t.PartitionCount()) {
				if all++; holders[fmt.Sprint(t.ID, p)] != 1 {
					return fmt.Sprintf("%d consumers own %s-%d", holders[fmt.Sprint(t.ID, p)], name, p)
				}
			}
		}
	}
	if len(holders) != all || most-least > 1 {
		return fmt.Sprintf("the consumers own %d of %d partitions, between %d and %d each", len(holders), all, least, most)
	}
	return ""
}
