package simulator

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// member is a member of a classic consumer group. The group leader assigns all partitions to itself and commits
// increasing offsets while it owns them. After any unexpected response the member rejoins, so that commits still in
// flight belong to an older generation.
type member struct {
	client
	c          *clients
	id         string
	generation int32
	owner      bool
	joined     bool
}

const (
	groupID      = "group"
	groupSession = 700 * time.Millisecond
	groupWait    = 2 * time.Second
)

func (c *clients) addMember() {
	m := &member{client: c.client(), c: c}
	m.refresh(m.tick)
}

// request sends a request to the node that the member believes to be the coordinator, which
// handles it in a coroutine.
func (m *member) request(what string, handle func(g *group.Coordinator) any, done func(response any)) {
	m.callCoordinator(groupID, &m.c.groupPartition, what, handle, done)
}

// callCoordinator sends a request to the leader of the group's __consumer_offsets partition or, occasionally, to a
// random broker.
func (c *client) callCoordinator(id string, partition *int32, what string, handle func(g *group.Coordinator) any, done func(response any)) {
	to := c.anyNode()
	if t := c.image.TopicByName(metadata.OffsetsTopic); t != nil && t.Partition(*partition).Leader > 0 && c.rng.IntN(8) > 0 {
		to = t.Partition(*partition).Leader
	}
	c.w.request(c.id, nil, to, what, groupWait, func(p *process, reply func(any)) {
		*partition = p.groups.PartitionFor(id)
		p.call(func() {
			response := handle(p.groups)
			p.wakeFetches()
			reply(response)
		})
		p.wakeFetches()
	}, func(response any, _ error) { done(response) })
}

func (m *member) tick() {
	again := func() { m.w.after(m.pause(10*time.Millisecond, 120*time.Millisecond), nil, "member", m.tick) }
	switch {
	case m.w.stopped:
		again()
	case !m.joined || m.rng.IntN(100) == 0:
		m.join(again)
	case m.rng.IntN(4) == 0:
		m.fetch(again)
	case m.owner:
		m.commit(again)
	default:
		m.heartbeat(again)
	}
}

// lost makes the member rejoin the group after an unexpected response.
func (m *member) lost(then func()) {
	m.joined, m.owner = false, false
	if m.rng.IntN(2) == 0 {
		m.id = ""
	}
	m.refresh(then)
}

func (m *member) join(then func()) {
	req := &wire.JoinGroupRequest{GroupId: groupID, SessionTimeoutMs: int32(groupSession.Milliseconds()),
		RebalanceTimeoutMs: 900, MemberId: m.id,
		ProtocolType: "consumer", Protocols: []wire.JoinGroupRequestProtocol{{Name: "range"}}}
	m.owner = false
	m.request("join", func(g *group.Coordinator) any {
		return g.JoinGroup(group.Client{ID: "c", Host: "10.0.0.1"}, 3, req)
	}, func(response any) {
		resp, _ := response.(*wire.JoinGroupResponse)
		if resp == nil || resp.ErrorCode != wire.None {
			m.lost(then)
			return
		}
		m.id, m.generation = resp.MemberId, resp.GenerationId
		m.sync(resp, then)
	})
}

func (m *member) sync(joined *wire.JoinGroupResponse, then func()) {
	req := &wire.SyncGroupRequest{GroupId: groupID, GenerationId: m.generation, MemberId: m.id}
	if joined.Leader == m.id {
		req.Assignments = []wire.SyncGroupRequestAssignment{{MemberId: m.id, Assignment: []byte("all")}}
	}
	m.request("sync", func(g *group.Coordinator) any { return g.SyncGroup(2, req) }, func(response any) {
		resp, _ := response.(*wire.SyncGroupResponse)
		if resp == nil || resp.ErrorCode != wire.None {
			m.lost(then)
			return
		}
		m.joined, m.owner = true, string(resp.Assignment) == "all"
		m.w.note("member %s of generation %d, owner %v", m.id, m.generation, m.owner)
		then()
	})
}

func (m *member) heartbeat(then func()) {
	req := &wire.HeartbeatRequest{GroupId: groupID, GenerationId: m.generation, MemberId: m.id}
	m.request("member heartbeat", func(g *group.Coordinator) any { return g.Heartbeat(req) }, func(response any) {
		if resp, _ := response.(*wire.HeartbeatResponse); resp == nil || resp.ErrorCode != wire.None {
			m.lost(then)
			return
		}
		then()
	})
}

// commit commits an offset larger than all earlier ones. Sometimes a member that has missed a
// rebalance commits for an older generation.
func (m *member) commit(then func()) {
	m.c.nextCommit++
	offset, generation := m.c.nextCommit, m.generation
	if generation > 1 && m.rng.IntN(10) == 0 {
		offset, generation = 1, generation-1
	}
	h := &m.w.seen.h
	place := len(h.Commits)
	h.Commits = append(h.Commits, history.Commit{
		Partition: history.Partition{Topic: steadyTopic}, Group: groupID, Offset: offset, Invoked: m.w.now(),
	})
	p := wire.OffsetCommitRequestPartition{CommittedOffset: offset, CommittedLeaderEpoch: -1}
	req := &wire.OffsetCommitRequest{GroupId: groupID, GenerationIdOrMemberEpoch: generation, MemberId: m.id, RetentionTimeMs: -1,
		Topics: []wire.OffsetCommitRequestTopic{{Name: steadyTopic, Partitions: []wire.OffsetCommitRequestPartition{p}}}}
	m.request("commit", func(g *group.Coordinator) any { return g.OffsetCommit(8, req) }, func(response any) {
		resp, _ := response.(*wire.OffsetCommitResponse)
		one := &h.Commits[place]
		one.Ended = m.w.now()
		switch {
		case resp != nil && resp.Topics[0].Partitions[0].ErrorCode == wire.None:
			one.Outcome = history.OK
			m.w.note("committed %d in generation %d", offset, generation)
			if generation != m.generation {
				m.w.fail("I13 exclusive ownership: a commit from generation %d was accepted in generation %d", generation, m.generation)
			}
			then()
		case resp != nil && generation != m.generation:
			one.Outcome = history.Failed
			then()
		default:
			m.lost(then)
		}
	})
}

// fetch requests the committed offset.
func (m *member) fetch(then func()) {
	invoked := m.w.now()
	req := &wire.OffsetFetchRequest{
		GroupId: groupID, Topics: []wire.OffsetFetchRequestTopic{{Name: steadyTopic, PartitionIndexes: []int32{0}}},
	}
	m.request("committed", func(g *group.Coordinator) any { return g.OffsetFetch(5, req) }, func(response any) {
		resp, _ := response.(*wire.OffsetFetchResponse)
		if resp == nil || resp.ErrorCode != wire.None || resp.Topics[0].Partitions[0].ErrorCode != wire.None {
			m.refresh(then)
			return
		}
		m.w.seen.h.Commits = append(m.w.seen.h.Commits,
			history.Commit{Partition: history.Partition{Topic: steadyTopic}, Group: groupID, Fetched: true,
				Offset: resp.Topics[0].Partitions[0].CommittedOffset, Invoked: invoked, Ended: m.w.now(), Outcome: history.OK})
		then()
	})
}
