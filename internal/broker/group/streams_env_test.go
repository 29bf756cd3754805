package group

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

type (
	requestTopology    = wire.StreamsGroupHeartbeatRequestTopology
	requestSubtopology = wire.StreamsGroupHeartbeatRequestSubtopology
	requestTopicInfo   = wire.StreamsGroupHeartbeatRequestTopicInfo
	requestTasks       = wire.StreamsGroupHeartbeatRequestTaskIds
)

// defaultStreamsConfig returns Kafka's defaults, without the initial rebalance delay.
func defaultStreamsConfig() *StreamsGroupConfig {
	return &StreamsGroupConfig{
		ConsumerGroupConfig: ConsumerGroupConfig{SessionTimeoutMs: 45_000, HeartbeatIntervalMs: 5_000, AssignmentIntervalMs: 1_000},
		MaxSize:             1<<31 - 1, TaskOffsetIntervalMs: 60_000, AcceptableRecoveryLag: 10_000,
	}
}

// setStreams changes the settings of all streams groups.
func (w *testEnv) setStreams(change func(c *StreamsGroupConfig)) {
	c := *w.streams.Load()
	change(&c)
	w.streams.Store(&c)
}

// tableTopology has the stateful subtopology 0, which reads the topic "t" and uses "u" as its changelog.
func tableTopology() *requestTopology {
	return &requestTopology{Subtopologies: []requestSubtopology{
		{SubtopologyId: "0", SourceTopics: []string{"t"}, StateChangelogTopics: []requestTopicInfo{{Name: "u"}}},
	}}
}

// countTopology repartitions the topic "in" in subtopology 0, and has a store in subtopology 1.
func countTopology() *requestTopology {
	return &requestTopology{Subtopologies: []requestSubtopology{
		{SubtopologyId: "0", SourceTopics: []string{"in"}, RepartitionSinkTopics: []string{"repartition"}},
		{SubtopologyId: "1", RepartitionSourceTopics: []requestTopicInfo{{Name: "repartition"}},
			StateChangelogTopics: []requestTopicInfo{{Name: "changelog"}}},
	}}
}

// streamsMember is a stream thread of the group "g". It reports its tasks in every heartbeat and revokes them immediately.
type streamsMember struct {
	w           *testEnv
	id, process string
	instanceID  *string
	topology    *requestTopology
	endpoint    *wire.StreamsGroupHeartbeatRequestEndpoint
	tags        []wire.StreamsGroupHeartbeatRequestKeyValue
	shutdown    bool
	busy        bool // does not apply assignments

	epoch, endpointEpoch int32
	active, standby      []requestTasks
	last                 *wire.StreamsGroupHeartbeatResponse // the last successful response
	endpoints            []wire.StreamsGroupHeartbeatResponseEndpointToPartitions
	missing              []wire.CreateTopicsRequestCreatableTopic
}

// newStreamsMember returns a member that has a process of its own.
func (w *testEnv) newStreamsMember(id string) *streamsMember {
	return &streamsMember{w: w, id: id, process: id, topology: tableTopology(), endpointEpoch: -1}
}

func (m *streamsMember) request() *wire.StreamsGroupHeartbeatRequest {
	req := &wire.StreamsGroupHeartbeatRequest{
		GroupId: "g", MemberId: m.id, MemberEpoch: m.epoch, InstanceId: m.instanceID, RebalanceTimeoutMs: -1,
		EndpointInformationEpoch: m.endpointEpoch, ShutdownApplication: m.shutdown, WarmupTasks: []requestTasks{},
		ActiveTasks: append([]requestTasks{}, m.active...), StandbyTasks: append([]requestTasks{}, m.standby...),
	}
	if m.epoch == joinEpoch {
		req.RebalanceTimeoutMs, req.Topology, req.ProcessId = 20_000, m.topology, new(m.process)
		req.UserEndpoint, req.ClientTags = m.endpoint, m.tags
	}
	return req
}

func (m *streamsMember) send(req *wire.StreamsGroupHeartbeatRequest) (resp *wire.StreamsGroupHeartbeatResponse) {
	resp, m.missing = m.w.c.StreamsGroupHeartbeat(Client{ID: "client", Host: "127.0.0.1"}, 1, req)
	m.w.advance(0)
	return resp
}

// heartbeat sends a heartbeat and applies the response.
func (m *streamsMember) heartbeat() wire.ErrorCode {
	resp := m.send(m.request())
	switch resp.ErrorCode {
	case wire.None:
	case wire.FencedMemberEpoch, wire.UnknownMemberId:
		m.epoch, m.active, m.standby = joinEpoch, nil, nil
		return resp.ErrorCode
	default:
		return resp.ErrorCode
	}
	m.last, m.epoch, m.endpointEpoch = resp, resp.MemberEpoch, resp.EndpointInformationEpoch
	if resp.PartitionsByUserEndpoint != nil {
		m.endpoints = resp.PartitionsByUserEndpoint
	}
	if resp.ActiveTasks != nil && !m.busy {
		m.active, m.standby = nil, nil
		for _, ids := range resp.ActiveTasks {
			m.active = append(m.active, requestTasks(ids))
		}
		for _, ids := range resp.StandbyTasks {
			m.standby = append(m.standby, requestTasks(ids))
		}
	}
	return wire.None
}

func (m *streamsMember) leave(epoch int32) wire.ErrorCode {
	m.epoch, m.active, m.standby = epoch, nil, nil
	defer func() { m.epoch = joinEpoch }()
	return m.send(m.request()).ErrorCode
}

// taskNames lists tasks as Kafka Streams names them, such as 1_3.
func taskNames(list []requestTasks) (names []string) {
	for _, ids := range list {
		for _, p := range ids.Partitions {
			names = append(names, fmt.Sprint(ids.SubtopologyId, "_", p))
		}
	}
	return names
}

// has formats the member's tasks, as in "[0_0 0_1] and standby [0_2]".
func (m *streamsMember) has() string {
	text := fmt.Sprint(taskNames(m.active))
	if len(m.standby) > 0 {
		text += fmt.Sprint(" and standby ", taskNames(m.standby))
	}
	return text
}

// knownEndpoints formats the endpoint information that the member has.
func (m *streamsMember) knownEndpoints() string {
	var list []string
	for _, e := range m.endpoints {
		list = append(list, fmt.Sprint(e.UserEndpoint.Port, e.ActivePartitions, e.StandbyPartitions))
	}
	return strings.Join(list, "; ")
}

// settleStreams lets the members send heartbeats until the group is stable.
func (w *testEnv) settleStreams(members ...*streamsMember) {
	w.t.Helper()
	for range 200 {
		stable := w.describeStreams().GroupState == "Stable"
		for _, m := range members {
			before := fmt.Sprint(m.has(), m.epoch)
			stable = m.heartbeat() == wire.None && stable && before == fmt.Sprint(m.has(), m.epoch)
		}
		if stable && len(w.describeStreams().Members) == len(members) {
			return
		}
		w.advance(time.Second)
	}
	w.t.Fatalf("the group does not become stable: %+v", w.describeStreams())
}

func (w *testEnv) describeStreams() *describedStreamsGroup {
	return &w.c.StreamsGroupDescribe(&wire.StreamsGroupDescribeRequest{GroupIds: []string{"g"}, IncludeTopologyDescription: true}).Groups[0]
}

// doubleOwnership returns a description of a task that is active on two members or runs twice in a process, or "".
func doubleOwnership(members []*streamsMember) string {
	for i, a := range members {
		for _, b := range members[:i] {
			mine, theirs := taskNames(a.active), taskNames(b.active)
			if a.process == b.process {
				mine, theirs = append(mine, taskNames(a.standby)...), append(theirs, taskNames(b.standby)...)
			}
			if slices.ContainsFunc(mine, func(task string) bool { return slices.Contains(theirs, task) }) {
				return fmt.Sprintf("%s in %s has %s, and %s in %s has %s", a.id, a.process, a.has(), b.id, b.process, b.has())
			}
		}
	}
	return ""
}
