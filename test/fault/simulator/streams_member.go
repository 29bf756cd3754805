package simulator

import (
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	streamsGroupID = "streams"
	// streamsProcesses is the number of application instances. The first one has two members, the others one.
	streamsProcesses = 3
)

// streamsConfig returns the settings of the streams group.
func streamsConfig(string) *group.StreamsGroupConfig {
	return &group.StreamsGroupConfig{
		ConsumerGroupConfig: group.ConsumerGroupConfig{
			SessionTimeoutMs: int32(consumerSession.Milliseconds()), HeartbeatIntervalMs: 300, AssignmentIntervalMs: 200,
		},
		MaxSize: 100, InitialRebalanceDelayMs: 300, StandbyReplicas: 1,
	}
}

// streamsTopology has three stateful subtopologies with two tasks each. Only the partition counts of the topics matter,
// because the members process no records.
func streamsTopology() *wire.StreamsGroupHeartbeatRequestTopology {
	t := &wire.StreamsGroupHeartbeatRequestTopology{}
	for i := range 3 {
		t.Subtopologies = append(t.Subtopologies, wire.StreamsGroupHeartbeatRequestSubtopology{
			SubtopologyId: fmt.Sprint(i), SourceTopics: []string{steadyTopic},
			StateChangelogTopics: []wire.StreamsGroupHeartbeatRequestTopicInfo{{Name: steadyTopic}},
		})
	}
	return t
}

const streamsTasks = 3 * 2

// streamsTask is a task of the streams group.
type streamsTask struct {
	subtopology string
	partition   int32
}

// streamsApp is a Kafka Streams application that uses a streams group (KIP-1071).
type streamsApp struct {
	members   []*streamsMember
	partition int32 // __consumer_offsets partition of the group
}

// streamsMember is a stream thread. It takes a while to close a revoked task, and occasionally restarts as a new member.
type streamsMember struct {
	client
	app           *streamsApp
	name, process string
	static        bool
	restarts      int
	epoch         int32
	alive         time.Duration // send time of the last acknowledged heartbeat
	// active and standby are the running tasks. pending is an assignment that has not been applied yet.
	active, standby []streamsTask
	pending         *wire.StreamsGroupHeartbeatResponse
}

func (c *clients) addStreamsApp() {
	for i := range streamsProcesses + 1 {
		m := &streamsMember{
			client: c.client(), app: &c.streams, name: fmt.Sprint("thread", i), process: fmt.Sprint("process", i%streamsProcesses), static: i == 1,
		}
		c.streams.members = append(c.streams.members, m)
		m.refresh(m.tick)
	}
}

func (m *streamsMember) id() string { return fmt.Sprint(m.name, "-", m.restarts) }

func (m *streamsMember) tick() {
	again := func() { m.w.after(m.pause(50*time.Millisecond, 350*time.Millisecond), nil, "streams member", m.tick) }
	if m.pending != nil && (m.w.stopped || m.rng.IntN(2) == 0) {
		m.apply()
	}
	if !m.w.stopped && m.rng.IntN(40) == 0 {
		m.restart(again)
		return
	}
	m.heartbeat(again)
}

func (m *streamsMember) reset() { m.epoch, m.active, m.standby, m.pending = 0, nil, nil, nil }

// restart closes all tasks and starts a new member. The old one leaves, leaves temporarily or has crashed.
func (m *streamsMember) restart(then func()) {
	leave := m.request()
	leave.MemberEpoch, leave.Topology = leaveEpoch, nil
	if m.static {
		leave.MemberEpoch = -2
	}
	m.restarts++
	m.reset()
	if m.rng.IntN(3) == 0 {
		m.refresh(then)
		return
	}
	m.send(leave, func(*wire.StreamsGroupHeartbeatResponse) { m.refresh(then) })
}

func (m *streamsMember) request() *wire.StreamsGroupHeartbeatRequest {
	list := func(tasks []streamsTask) []wire.StreamsGroupHeartbeatRequestTaskIds {
		ids := []wire.StreamsGroupHeartbeatRequestTaskIds{}
		for _, t := range tasks {
			ids = append(ids, wire.StreamsGroupHeartbeatRequestTaskIds{SubtopologyId: t.subtopology, Partitions: []int32{t.partition}})
		}
		return ids
	}
	req := &wire.StreamsGroupHeartbeatRequest{
		GroupId: streamsGroupID, MemberId: m.id(), MemberEpoch: m.epoch, RebalanceTimeoutMs: -1,
		ActiveTasks: list(m.active), StandbyTasks: list(m.standby), WarmupTasks: list(nil),
	}
	if m.static {
		req.InstanceId = &m.name
	}
	if m.epoch == 0 {
		req.RebalanceTimeoutMs, req.Topology, req.ProcessId = 60_000, streamsTopology(), &m.process
	}
	return req
}

func (m *streamsMember) send(req *wire.StreamsGroupHeartbeatRequest, done func(*wire.StreamsGroupHeartbeatResponse)) {
	m.callCoordinator(streamsGroupID, &m.app.partition, "streams heartbeat", func(g *group.Coordinator) any {
		resp, _ := g.StreamsGroupHeartbeat(group.Client{ID: "c", Host: "10.0.0.1"}, 1, req)
		return resp
	}, func(response any) {
		resp, _ := response.(*wire.StreamsGroupHeartbeatResponse)
		done(resp)
	})
}

func (m *streamsMember) heartbeat(then func()) {
	sent := m.w.now()
	m.send(m.request(), func(resp *wire.StreamsGroupHeartbeatResponse) {
		switch {
		case resp == nil:
		case resp.ErrorCode == wire.None:
			if m.epoch, m.alive = resp.MemberEpoch, sent; resp.ActiveTasks != nil {
				m.start(resp)
			}
			then()
			return
		case resp.ErrorCode == wire.FencedMemberEpoch, resp.ErrorCode == wire.UnknownMemberId, resp.ErrorCode == wire.FencedInstanceId:
			m.w.note("%s is fenced: %v", m.id(), resp.ErrorCode)
			m.reset()
		case resp.ErrorCode == wire.InvalidRequest, resp.ErrorCode == wire.GroupIdNotFound:
			m.w.fail("%s got the fatal error %v", m.id(), resp.ErrorCode)
		}
		m.refresh(then)
	})
}

func tasksOf(list []wire.StreamsGroupHeartbeatResponseTaskIds) (tasks []streamsTask) {
	for _, ids := range list {
		for _, p := range ids.Partitions {
			tasks = append(tasks, streamsTask{ids.SubtopologyId, p})
		}
	}
	return tasks
}

// start starts the new tasks of an assignment at once. The revoked ones keep running until apply. It verifies that no
// other live member runs one of the active tasks, and that the process does not run a task twice.
func (m *streamsMember) start(resp *wire.StreamsGroupHeartbeatResponse) {
	active, standby := tasksOf(resp.ActiveTasks), tasksOf(resp.StandbyTasks)
	m.w.note("%s is assigned %v and standby %v in epoch %d", m.id(), active, standby, m.epoch)
	live := func(o *streamsMember) bool { return m.w.now()-o.alive <= consumerSession-staleResponseWindow }
	for _, other := range m.app.members {
		if other == m || !live(other) || !live(m) {
			continue
		}
		for _, task := range slices.Concat(active, standby) {
			switch {
			case slices.Contains(active, task) && slices.Contains(other.active, task):
				m.w.fail("I13 exclusive ownership: %s was assigned the active task %v in epoch %d, but %s still owns it in epoch %d",
					m.id(), task, m.epoch, other.id(), other.epoch)
			case other.process == m.process && (slices.Contains(other.active, task) || slices.Contains(other.standby, task)):
				m.w.fail("I13 exclusive ownership: %s was assigned task %v in epoch %d, but %s runs it in the same process",
					m.id(), task, m.epoch, other.id())
			}
		}
	}
	union := func(running, assigned []streamsTask) []streamsTask {
		return append(slices.DeleteFunc(running, func(t streamsTask) bool { return slices.Contains(assigned, t) }), assigned...)
	}
	// A promoted standby task continues as the active task.
	m.standby = slices.DeleteFunc(m.standby, func(t streamsTask) bool { return slices.Contains(active, t) })
	m.active, m.standby, m.pending = union(m.active, active), union(m.standby, standby), resp
}

// apply closes the revoked tasks.
func (m *streamsMember) apply() {
	m.active, m.standby, m.pending = tasksOf(m.pending.ActiveTasks), tasksOf(m.pending.StandbyTasks), nil
}

// checkConverged checks invariant I28: all members are in the same epoch, every task has one owner and one standby, and the
// active tasks are evenly assigned. It returns a description of the violation, or "".
func (a *streamsApp) checkConverged() string {
	active, standby := map[streamsTask]int{}, map[streamsTask]int{}
	for _, m := range a.members {
		if quota := streamsTasks / len(a.members); m.epoch == 0 || m.epoch != a.members[0].epoch ||
			len(m.active) < quota || len(m.active) > quota+1 {
			return fmt.Sprintf("%s has %v in epoch %d, and %s is in epoch %d", m.id(), m.active, m.epoch, a.members[0].id(), a.members[0].epoch)
		}
		for _, task := range m.active {
			active[task]++
		}
		for _, task := range m.standby {
			standby[task]++
		}
	}
	complete := len(active) == streamsTasks
	for task, owners := range active {
		complete = complete && owners == 1 && standby[task] == 1
	}
	if !complete {
		return fmt.Sprintf("the streams tasks have the owners %v and the standbys %v", active, standby)
	}
	return ""
}

// checkStreamsGroup checks that the streams group has stabilized (I28), and that its coordinator's state matches every
// replica's log (I18).
func (w *simulation) checkStreamsGroup() {
	describe := func(c *group.Coordinator) (any, wire.ErrorCode) {
		g := &c.StreamsGroupDescribe(&wire.StreamsGroupDescribeRequest{GroupIds: []string{streamsGroupID}}).Groups[0]
		return g, g.ErrorCode
	}
	number := shard.PartitionOf(streamsGroupID, 2)
	var g *wire.StreamsGroupDescribeResponseDescribedGroup
	if !w.await(2*consumerSession, func() bool {
		leader := w.node(w.newestImage().TopicByName(metadata.OffsetsTopic).Partition(number).Leader).proc
		g, _ = queryCoordinator(w, leader, leader.groups, describe).(*wire.StreamsGroupDescribeResponseDescribedGroup)
		return g != nil && g.GroupState == "Stable" && len(g.Members) == len(w.clients.streams.members)
	}) {
		w.fail("I28: the streams group did not stabilize: %+v", g)
	}
	sameOnReplicas(w, metadata.OffsetsTopic, number, func(p *process) *group.Coordinator { return p.groups }, (*process).newGroups, describe)
}
