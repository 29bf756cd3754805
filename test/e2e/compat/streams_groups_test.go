//go:build integration

package compat

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aymanbagabas/go-udiff"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

type (
	streamsRequest  = wire.StreamsGroupHeartbeatRequest
	streamsResponse = wire.StreamsGroupHeartbeatResponse
	subtopology     = wire.StreamsGroupHeartbeatRequestSubtopology
	internalTopic   = wire.StreamsGroupHeartbeatRequestTopicInfo
	streamsTasks    = wire.StreamsGroupHeartbeatRequestTaskIds
)

// streamsTranscript records a broker's responses.
type streamsTranscript struct {
	*testing.T
	admin  *harness.WireClient // a super user
	client *harness.WireClient // sends the recorded requests
	text   strings.Builder
}

// TestStreamsGroupsMatchKafka compares the responses of the streams group APIs, including their errors and authorization,
// with a recording of Kafka 4.4. With COMPAT_TARGET=kafka it checks the recording, and with BROLGA_RECORD=1 as well it
// replaces it.
func TestStreamsGroupsMatchKafka(t *testing.T) {
	t.Parallel()
	login := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	b := harness.Start(t, fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://%s", harness.FreePort(t), login),
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+authzUsers, "super.users=User:admin;User:ANONYMOUS",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "offsets.topic.num.partitions=1",
		"group.streams.initial.rebalance.delay.ms=0", "group.streams.assignment.interval.ms=0", "group.streams.max.size=2",
		"group.streams.topology.description.plugin.class=org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin")
	harness.CreateTopic(t, b.Address, "two", 2)
	harness.CreateTopic(t, b.Address, "three", 3)
	s := &streamsTranscript{T: t, admin: harness.DialWire(t, b.Address)}
	s.client = s.admin
	waittest.Eventually(t, func() error {
		s.admin.RoundTrip(&wire.FindCoordinatorRequest{Key: "g"}, 3, new(wire.FindCoordinatorResponse))
		if code := s.describe("g").ErrorCode; code != wire.GroupIdNotFound {
			return code
		}
		return nil
	})
	s.invalidRequests()
	s.topologies()
	s.membership()
	s.staticMembership()
	s.otherAPIs()
	s.descriptions()
	s.client = harness.DialWire(t, login)
	s.client.Login("alice", "p")
	s.authorization()

	const file = "testdata/streams_groups.txt"
	if harness.Kafka() && os.Getenv("BROLGA_RECORD") == "1" {
		if err := os.WriteFile(file, []byte(s.text.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := udiff.Unified("Kafka", "broker", string(want), s.text.String()); diff != "" {
		t.Error(diff)
	}
}

func (s *streamsTranscript) note(what string, values ...any) {
	text, err := json.Marshal(values)
	if err != nil {
		s.Fatal(err)
	}
	fmt.Fprintf(&s.text, "%s: %s\n", what, text)
}

// streamsJoin returns a request to join with the subtopologies, which are numbered. The default one reads the topic "two".
func streamsJoin(group, member string, subtopologies ...subtopology) *streamsRequest {
	if len(subtopologies) == 0 {
		subtopologies = []subtopology{{SourceTopics: []string{"two"}}}
	}
	for i := range subtopologies {
		subtopologies[i].SubtopologyId = fmt.Sprint(i)
	}
	req := streamsBeat(group, member, 0)
	req.RebalanceTimeoutMs, req.ProcessId = 60_000, new("process")
	req.Topology = &wire.StreamsGroupHeartbeatRequestTopology{Subtopologies: subtopologies}
	return owning(req)
}

func streamsBeat(group, member string, epoch int32) *streamsRequest {
	return &streamsRequest{GroupId: group, MemberId: member, MemberEpoch: epoch, RebalanceTimeoutMs: -1}
}

// owning reports active tasks of subtopology 0.
func owning(req *streamsRequest, partitions ...int32) *streamsRequest {
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = []streamsTasks{}, []streamsTasks{}, []streamsTasks{}
	if len(partitions) > 0 {
		req.ActiveTasks = []streamsTasks{{SubtopologyId: "0", Partitions: partitions}}
	}
	return req
}

func (s *streamsTranscript) send(req *streamsRequest) *streamsResponse {
	resp := new(streamsResponse)
	s.client.RoundTrip(req, 1, resp)
	return resp
}

// beat records the response to a heartbeat. It omits the heartbeat interval, which brolga shortens during a rebalance.
func (s *streamsTranscript) beat(what string, req *streamsRequest) *streamsResponse {
	r := s.send(req)
	if r.ErrorCode != wire.None {
		s.note(what, r.ErrorCode.Name(), r.ErrorMessage)
	} else {
		s.note(what, r.MemberId, r.MemberEpoch, r.Status, r.ActiveTasks, r.StandbyTasks, r.WarmupTasks, r.PartitionsByUserEndpoint,
			r.TaskOffsetIntervalMs, r.AcceptableRecoveryLag)
	}
	return r
}

// until sends heartbeats until a response satisfies the condition, and returns that response.
func (s *streamsTranscript) until(req *streamsRequest, done func(r *streamsResponse) bool) (r *streamsResponse) {
	s.Helper()
	waittest.Eventually(s.T, func() error {
		if r = s.send(req); r.ErrorCode == wire.None && done(r) {
			return nil
		}
		req.MemberEpoch = r.MemberEpoch
		return fmt.Errorf("group %s: %+v", req.GroupId, r)
	})
	return r
}

func (s *streamsTranscript) describe(group string) *wire.StreamsGroupDescribeResponseDescribedGroup {
	var resp wire.StreamsGroupDescribeResponse
	s.client.RoundTrip(&wire.StreamsGroupDescribeRequest{
		GroupIds: []string{group}, IncludeAuthorizedOperations: true, IncludeTopologyDescription: true,
	}, 1, &resp)
	g := &resp.Groups[0]
	slices.SortFunc(g.Members, func(a, b wire.StreamsGroupDescribeResponseMember) int { return cmp.Compare(a.MemberId, b.MemberId) })
	return g
}

func (s *streamsTranscript) invalidRequests() {
	first := func(r *streamsRequest) *subtopology { return &r.Topology.Subtopologies[0] }
	offset := wire.StreamsGroupHeartbeatRequestTaskOffset{SubtopologyId: "0"}
	for _, c := range []struct {
		what   string
		change func(r *streamsRequest)
	}{
		{"no member ID", func(r *streamsRequest) { r.MemberId = "" }},
		{"blank group ID", func(r *streamsRequest) { r.GroupId = " " }},
		{"empty instance ID", func(r *streamsRequest) { r.InstanceId = new("") }},
		{"empty rack", func(r *streamsRequest) { r.RackId = new("") }},
		{"no rebalance timeout", func(r *streamsRequest) { r.RebalanceTimeoutMs = -1 }},
		{"join with tasks", func(r *streamsRequest) { owning(r, 0) }},
		{"join with null tasks", func(r *streamsRequest) { r.StandbyTasks = nil }},
		{"no topology", func(r *streamsRequest) { r.Topology = nil }},
		{"topology without a join", func(r *streamsRequest) { r.MemberEpoch = 1 }},
		{"some null tasks", func(r *streamsRequest) { r.MemberEpoch, r.WarmupTasks = 1, nil }},
		{"static leave without an instance ID", func(r *streamsRequest) { r.MemberEpoch = -2 }},
		{"epoch -3", func(r *streamsRequest) { r.MemberEpoch = -3 }},
		{"leave of an unknown group", func(r *streamsRequest) { r.MemberEpoch, r.Topology = -1, nil }},
		{"duplicate offsets", func(r *streamsRequest) { r.TaskOffsets = append(r.TaskOffsets, offset, offset) }},
		{"source regex", func(r *streamsRequest) { first(r).SourceTopicRegex = []string{"t.*"} }},
		{"internal source", func(r *streamsRequest) { first(r).SourceTopics = []string{"__consumer_offsets", "__transaction_state"} }},
		{"invalid names", func(r *streamsRequest) { first(r).RepartitionSinkTopics = []string{"a b", ".."} }},
		{"changelog with a count", func(r *streamsRequest) { first(r).StateChangelogTopics = []internalTopic{{Name: "c", Partitions: 2}} }},
		{"no sources", func(r *streamsRequest) { first(r).SourceTopics = nil }},
		{"repartition topic without a writer", func(r *streamsRequest) { first(r).RepartitionSourceTopics = []internalTopic{{Name: "r"}} }},
		{"loop", func(r *streamsRequest) {
			*first(r) = subtopology{RepartitionSinkTopics: []string{"r"}, RepartitionSourceTopics: []internalTopic{{Name: "r"}}}
		}},
	} {
		req := streamsJoin("invalid", "a")
		c.change(req)
		s.beat(c.what, req)
	}
	s.note("describe an unknown group", s.describe("invalid"))
	s.note("describe an empty group ID", s.describe(""))
}

func (s *streamsTranscript) topologies() {
	join := func(sources, repartition []int16) []wire.StreamsGroupHeartbeatRequestCopartitionGroup {
		return []wire.StreamsGroupHeartbeatRequestCopartitionGroup{{SourceTopics: sources, RepartitionSourceTopics: repartition}}
	}
	s.beat("missing sources", streamsJoin("missing", "a", subtopology{SourceTopics: strings.Fields("e d c b a two")}))
	s.note("describe missing sources", s.describe("missing"))
	for _, state := range []string{"not_ready", "Stable"} {
		var list wire.ListGroupsResponse
		s.client.RoundTrip(&wire.ListGroupsRequest{StatesFilter: []string{state}, TypesFilter: []string{"Streams"}}, 5, &list)
		s.note("list "+state, list.Groups)
	}
	s.beat("not copartitioned", streamsJoin("copartition", "a",
		subtopology{SourceTopics: []string{"two", "three"}, CopartitionGroups: join([]int16{0, 1}, nil)}))
	s.beat("fixed count differs", streamsJoin("fixed", "a", subtopology{SourceTopics: []string{"two"}, RepartitionSinkTopics: []string{"r"}},
		subtopology{SourceTopics: []string{"three"}, RepartitionSourceTopics: []internalTopic{{Name: "r", Partitions: 4}},
			CopartitionGroups: join([]int16{0}, []int16{0})}))
	s.beat("changelog differs", streamsJoin("changelog", "a",
		subtopology{SourceTopics: []string{"two"}, StateChangelogTopics: []internalTopic{{Name: "three"}}}))

	compact := []wire.StreamsGroupHeartbeatRequestKeyValue{{Key: "cleanup.policy", Value: "compact"}}
	r := s.send(streamsJoin("create", "a", subtopology{SourceTopics: []string{"two"}, RepartitionSinkTopics: []string{"create-r"}},
		subtopology{SourceTopics: []string{"three"}, RepartitionSourceTopics: []internalTopic{{Name: "create-r"}},
			StateChangelogTopics: []internalTopic{{Name: "create-c", ReplicationFactor: 1, TopicConfigs: compact}},
			CopartitionGroups:    join([]int16{0}, []int16{0})}))
	s.note("missing internal topics", r.Status[0].StatusCode, r.ActiveTasks)
	r = s.until(streamsBeat("create", "a", r.MemberEpoch), func(r *streamsResponse) bool { return len(r.ActiveTasks) > 0 })
	s.note("created", r.Status, r.ActiveTasks, s.describe("create").Topology)
	var configs wire.DescribeConfigsResponse
	s.client.RoundTrip(&wire.DescribeConfigsRequest{Resources: []wire.DescribeConfigsRequestDescribeConfigsResource{
		{ResourceType: 2, ResourceName: "create-c", ConfigurationKeys: []string{"cleanup.policy"}},
	}}, 4, &configs)
	s.note("changelog config", configs.Results[0].Configs[0].Value)

	r = s.send(streamsJoin("replicas", "a",
		subtopology{SourceTopics: []string{"two"}, StateChangelogTopics: []internalTopic{{Name: "replicas-c", ReplicationFactor: 3}}}))
	r = s.until(streamsBeat("replicas", "a", r.MemberEpoch), func(r *streamsResponse) bool {
		return strings.Contains(r.Status[0].StatusDetail, "failed")
	})
	s.note("creation failed", r.Status)
}

func (s *streamsTranscript) membership() {
	join := streamsJoin("g", "a")
	join.Topology.Epoch, join.RackId, join.UserEndpoint = 1, new("rack"), &wire.StreamsGroupHeartbeatRequestEndpoint{Host: "h", Port: 80}
	join.ClientTags = []wire.StreamsGroupHeartbeatRequestKeyValue{{Key: "zone", Value: "x"}}
	join.EndpointInformationEpoch = -1
	s.note("join", s.send(join).ActiveTasks)
	beat := func(member string, epoch int32) *streamsRequest {
		req := streamsBeat("g", member, epoch)
		req.EndpointInformationEpoch = -1
		return req
	}
	first := owning(beat("a", 2), 0, 1)
	first.TaskOffsets = []wire.StreamsGroupHeartbeatRequestTaskOffset{{SubtopologyId: "0", Partition: 1, Offset: 7}}
	s.beat("heartbeat", first)
	s.note("describe", s.describe("g"))
	s.beat("unknown member", beat("x", 2))
	s.beat("leave of an unknown member", beat("x", -1))
	s.beat("greater epoch", beat("a", 9))
	s.beat("smaller epoch", beat("a", 1))
	s.beat("task out of range", owning(beat("a", 2), 2))
	unknown := owning(beat("a", 2), 0)
	unknown.ActiveTasks[0].SubtopologyId = "x"
	s.beat("unknown subtopology", unknown)
	other := streamsJoin("g", "b", subtopology{SourceTopics: []string{"three"}})
	other.Topology.Epoch = 1
	s.beat("other topology", other)
	other = streamsJoin("g", "b")
	other.Topology.Epoch = 2
	s.beat("newer topology", other)
	r := s.send(streamsJoin("g", "b"))
	s.note("stale topology", r.Status)
	s.beat("full group", streamsJoin("g", "c"))

	s.until(beat("b", r.MemberEpoch), func(r *streamsResponse) bool { return r.MemberEpoch == 3 })
	kept := s.beat("revoke", beat("a", 2)).ActiveTasks[0].Partitions
	s.beat("wait for the revocation", beat("b", 3))
	s.note("reconciling", s.describe("g").GroupState)
	s.beat("revoked", owning(beat("a", 2), kept...))
	s.beat("take over", beat("b", 3))
	s.note("commit in the previous epoch", s.commit("g", "a", 2, 9, kept[0]), s.commit("g", "a", 2, 9, 1-kept[0]))
	shutdown := beat("b", -1)
	shutdown.ShutdownApplication = true
	s.beat("leave with a shutdown request", shutdown)
	s.note("shutdown", s.send(beat("a", 3)).Status)
	s.beat("leave", beat("a", -1))
	s.note("describe an empty group", s.describe("g"))
}

func (s *streamsTranscript) staticMembership() {
	static := func(req *streamsRequest, instance string) *streamsRequest {
		req.InstanceId = &instance
		return req
	}
	s.beat("static join", static(streamsJoin("static", "a"), "i"))
	s.beat("instance in use", static(streamsJoin("static", "b"), "i"))
	s.beat("fenced instance", static(streamsBeat("static", "b", 2), "i"))
	s.beat("fenced leave", static(streamsBeat("static", "b", -2), "i"))
	s.beat("unknown instance", static(streamsBeat("static", "a", 2), "j"))
	s.beat("leave of an unknown instance", static(streamsBeat("static", "a", -2), "j"))
	s.beat("static leave", static(streamsBeat("static", "a", -2), "i"))
	s.note("describe an absent member", s.describe("static"))
	s.beat("static rejoin", static(streamsJoin("static", "b"), "i"))
	s.beat("permanent leave", static(streamsBeat("static", "b", -1), "i"))
}

func (s *streamsTranscript) commit(group, member string, epoch int32, version int16, partition int32) string {
	var resp wire.OffsetCommitResponse
	s.client.RoundTrip(&wire.OffsetCommitRequest{
		GroupId: group, MemberId: member, GenerationIdOrMemberEpoch: epoch, RetentionTimeMs: -1,
		Topics: []wire.OffsetCommitRequestTopic{
			{Name: "two", Partitions: []wire.OffsetCommitRequestPartition{{PartitionIndex: partition, CommittedOffset: 5}}},
		},
	}, version, &resp)
	return resp.Topics[0].Partitions[0].ErrorCode.Name()
}

func (s *streamsTranscript) otherAPIs() {
	fetch := func(member *string, epoch int32) []any {
		var resp wire.OffsetFetchResponse
		s.client.RoundTrip(&wire.OffsetFetchRequest{
			Groups: []wire.OffsetFetchRequestGroup{{GroupId: "o", MemberId: member, MemberEpoch: epoch}},
		}, 9, &resp)
		return []any{resp.Groups[0].ErrorCode.Name(), len(resp.Groups[0].Topics)}
	}
	others := func(when string) {
		var offsets wire.OffsetDeleteResponse
		s.client.RoundTrip(&wire.OffsetDeleteRequest{GroupId: "o", Topics: []wire.OffsetDeleteRequestTopic{
			{Name: "two", Partitions: []wire.OffsetDeleteRequestPartition{{PartitionIndex: 1}}},
			{Name: "three", Partitions: []wire.OffsetDeleteRequestPartition{{}}},
		}}, 0, &offsets)
		slices.SortFunc(offsets.Topics, func(a, b wire.OffsetDeleteResponseTopic) int { return cmp.Compare(a.Name, b.Name) })
		var consumer wire.ConsumerGroupHeartbeatResponse
		s.client.RoundTrip(&wire.ConsumerGroupHeartbeatRequest{
			GroupId: "o", MemberId: "c", RebalanceTimeoutMs: 1_000, SubscribedTopicNames: []string{"two"},
			TopicPartitions: []wire.ConsumerGroupHeartbeatRequestTopicPartitions{},
		}, 1, &consumer)
		var classic wire.DescribeGroupsResponse
		s.client.RoundTrip(&wire.DescribeGroupsRequest{Groups: []string{"o"}}, 6, &classic)
		s.note(when, offsets, consumer.ErrorCode.Name(), consumer.ErrorMessage, classic.Groups[0].ErrorMessage, s.commit("o", "", -1, 9, 0))
	}
	classicJoin := func() *wire.JoinGroupResponse {
		resp := new(wire.JoinGroupResponse)
		s.client.RoundTrip(&wire.JoinGroupRequest{
			GroupId: "o", SessionTimeoutMs: 30_000, RebalanceTimeoutMs: 30_000, ProtocolType: "consumer",
			Protocols: []wire.JoinGroupRequestProtocol{{Name: "stream", Metadata: make([]byte, 10)}},
		}, 3, resp)
		return resp
	}
	deleteGroup := func(group string) string {
		var resp wire.DeleteGroupsResponse
		s.client.RoundTrip(&wire.DeleteGroupsRequest{GroupsNames: []string{group}}, 2, &resp)
		return resp.Results[0].ErrorCode.Name()
	}
	s.note("commit without a group", s.commit("o", "", -1, 9, 0))
	s.beat("heartbeat of a classic group", streamsBeat("o", "a", 1))
	s.beat("join an empty classic group", streamsJoin("o", "a"))
	s.note("commits", s.commit("o", "a", 2, 9, 1), s.commit("o", "a", 3, 9, 1), s.commit("o", "a", 1, 9, 1), s.commit("o", "x", 2, 9, 1),
		s.commit("o", "a", 2, 8, 1))
	s.note("fetches", fetch(nil, -1), fetch(new("a"), 2), fetch(new("a"), 1), fetch(new("x"), 2))
	others("other APIs with a member")
	s.note("classic join and deletion with a member", classicJoin().ErrorCode.Name(), deleteGroup("o"))
	s.send(streamsBeat("o", "a", -1))
	others("other APIs without members")
	s.note("classic join of an empty group", classicJoin().ErrorCode.Name(), fetch(nil, -1), s.describe("o"))
	s.beat("join a classic group", streamsJoin("o", "a"))
	s.note("delete an empty group", deleteGroup("g"), s.describe("g"))
}

func (s *streamsTranscript) update(group, member string, epoch int32) []any {
	req := &wire.StreamsGroupTopologyDescriptionUpdateRequest{GroupId: group, MemberId: member, TopologyEpoch: epoch}
	req.TopologyDescription.Subtopologies = []wire.StreamsGroupTopologyDescriptionUpdateRequestTopologyDescriptionSubtopology{{
		SubtopologyId: "0", Nodes: []wire.StreamsGroupTopologyDescriptionUpdateRequestTopologyDescriptionNode{
			{Name: "source", NodeType: 1, SourceTopics: []string{"two"}, Successors: []string{"count"}},
			{Name: "count", NodeType: 2, Stores: []string{"counts"}, Successors: []string{"sink"}},
			{Name: "sink", NodeType: 3, SinkTopic: new("three")},
		},
	}}
	var resp wire.StreamsGroupTopologyDescriptionUpdateResponse
	s.client.RoundTrip(req, 0, &resp)
	return []any{resp.ErrorCode.Name(), resp.ErrorMessage}
}

func (s *streamsTranscript) descriptions() {
	s.note("description required", s.send(streamsJoin("d", "a")).TopologyDescriptionRequired)
	s.note("invalid updates", s.update("", "a", 0), s.update("d", "", 0), s.update("none", "a", 0), s.update("o", "a", 0),
		s.update("d", "x", 0), s.update("d", "a", 1))
	s.note("update", s.update("d", "a", 0), s.send(streamsBeat("d", "a", 2)).TopologyDescriptionRequired)
	g := s.describe("d")
	s.note("description", g.TopologyDescriptionStatus, g.TopologyDescription)
}

// grant allows alice an operation and waits until the broker has applied the ACL.
func (s *streamsTranscript) grant(op auth.Operation, kind auth.ResourceType, name string) {
	s.admin.RoundTrip(&wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{{
		ResourceType: int8(kind), ResourceName: name, ResourcePatternType: 3, Principal: "User:alice", Host: "*",
		Operation: int8(op), PermissionType: 3,
	}}}, 3, new(wire.CreateAclsResponse))
	waittest.Eventually(s.T, func() error {
		var resp wire.DescribeAclsResponse
		s.admin.RoundTrip(&wire.DescribeAclsRequest{
			ResourceTypeFilter: int8(kind), ResourceNameFilter: &name, PatternTypeFilter: 3, Operation: int8(op), PermissionType: 3,
		}, 3, &resp)
		if len(resp.Resources) == 0 {
			return fmt.Errorf("the ACL on %s is not in effect", name)
		}
		return nil
	})
}

func (s *streamsTranscript) authorization() {
	join := func() *streamsRequest {
		return streamsJoin("app", "a", subtopology{SourceTopics: []string{"two"}, StateChangelogTopics: []internalTopic{{Name: "app-c"}}})
	}
	s.beat("join without permissions", join())
	s.note("describe and update without permissions", s.describe("d"), s.update("d", "a", 0))
	s.grant(auth.Describe, auth.Group, "d")
	s.note("describe without DESCRIBE on the topic", s.describe("d"))
	s.note("update without READ", s.update("d", "a", 0))
	s.grant(auth.Read, auth.Group, "app")
	s.beat("join with an internal topic", streamsJoin("app", "a", subtopology{SourceTopics: []string{"__consumer_offsets"}}))
	s.grant(auth.Describe, auth.Topic, "two")
	s.note("describe with DESCRIBE", s.describe("d").AuthorizedOperations)
	s.beat("join without DESCRIBE on the changelog", join())
	s.grant(auth.Describe, auth.Topic, "app-c")
	s.beat("join without CREATE", join())
	s.beat("heartbeat without CREATE", streamsBeat("app", "a", 2))
	s.grant(auth.Create, auth.Topic, "app-c")
	s.note("with CREATE", s.until(streamsBeat("app", "a", 2), func(r *streamsResponse) bool { return len(r.ActiveTasks) > 0 }).ActiveTasks)
}
