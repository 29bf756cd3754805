package node

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// This file tests invalid JoinGroup and SyncGroup requests (see test/repo/lint/testdata/bad-input.md).

func joinRequest(group string) *wire.JoinGroupRequest {
	return &wire.JoinGroupRequest{
		GroupId: group, SessionTimeoutMs: timeoutMs, RebalanceTimeoutMs: timeoutMs, ProtocolType: "consumer",
		Protocols: []wire.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte("m")}},
	}
}

// join makes a client join a group. From version 4 on this takes two requests.
func (r *testNode) join(version int16, req *wire.JoinGroupRequest) *wire.JoinGroupResponse {
	r.t.Helper()
	resp := roundTrip(r, req, version, &wire.JoinGroupResponse{})
	if resp.ErrorCode == wire.MemberIdRequired {
		again := *req
		again.MemberId = resp.MemberId
		resp = roundTrip(r, &again, version, &wire.JoinGroupResponse{})
	}
	return resp
}

// member creates a group with a single member and gives it an assignment.
func (r *testNode) member(group string) *wire.JoinGroupResponse {
	r.t.Helper()
	joined := r.join(9, joinRequest(group))
	if joined.ErrorCode != wire.None {
		r.t.Fatalf("joining %q: %v", group, joined.ErrorCode.Name())
	}
	protocolType, protocol := "consumer", "range"
	sync := roundTrip(r, &wire.SyncGroupRequest{
		GroupId: group, MemberId: joined.MemberId, GenerationId: joined.GenerationId, ProtocolType: &protocolType, ProtocolName: &protocol,
		Assignments: []wire.SyncGroupRequestAssignment{{MemberId: joined.MemberId, Assignment: []byte("a")}},
	}, 5, &wire.SyncGroupResponse{})
	if sync.ErrorCode != wire.None {
		r.t.Fatalf("syncing %q: %v", group, sync.ErrorCode.Name())
	}
	return joined
}

// startForGroups starts a node and waits until its coordinator is ready.
func startForGroups(t *testing.T, more ...string) *testNode {
	t.Helper()
	n := startForBadInput(t, append([]string{"offsets.topic.num.partitions=1"}, more...)...)
	n.awaitGroups()
	return n
}

// awaitGroups waits until the coordinator of the group g is ready.
func (r *testNode) awaitGroups() {
	r.t.Helper()
	ready := func() wire.ErrorCode {
		if code := roundTrip(r, &wire.FindCoordinatorRequest{Key: "g"}, 3, &wire.FindCoordinatorResponse{}).ErrorCode; code != wire.None {
			return code
		}
		return roundTrip(r, &wire.DescribeGroupsRequest{Groups: []string{"g"}}, 5, &wire.DescribeGroupsResponse{}).Groups[0].ErrorCode
	}
	waittest.Until(r.t, "the coordinator is ready", func() bool { return ready() == wire.None })
}

func TestEmptyGroupIDIsOnlyValidForOffsets(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	check := func(what string, version int16, got, want wire.ErrorCode) {
		t.Helper()
		if got != want {
			t.Errorf("%s %d: %v, want %v", what, version, got.Name(), want.Name())
		}
		n.mustBeHealthy("90 " + what)
	}
	n.everyVersion(wire.APIKeyJoinGroup, func(v int16) {
		check("JoinGroup", v, roundTrip(n, joinRequest(""), v, &wire.JoinGroupResponse{}).ErrorCode, wire.InvalidGroupId)
	})
	text := "x"
	n.everyVersion(wire.APIKeySyncGroup, func(v int16) {
		req := &wire.SyncGroupRequest{MemberId: "m", ProtocolType: &text, ProtocolName: &text}
		check("SyncGroup", v, roundTrip(n, req, v, &wire.SyncGroupResponse{}).ErrorCode, wire.InvalidGroupId)
	})
	n.everyVersion(wire.APIKeyHeartbeat, func(v int16) {
		check("Heartbeat", v, roundTrip(n, &wire.HeartbeatRequest{MemberId: "m"}, v, &wire.HeartbeatResponse{}).ErrorCode, wire.InvalidGroupId)
	})
	n.everyVersion(wire.APIKeyLeaveGroup, func(v int16) {
		req := &wire.LeaveGroupRequest{MemberId: "m", Members: []wire.LeaveGroupRequestMemberIdentity{{MemberId: "m"}}}
		check("LeaveGroup", v, roundTrip(n, req, v, &wire.LeaveGroupResponse{}).ErrorCode, wire.InvalidGroupId)
	})
	n.everyVersion(wire.APIKeyConsumerGroupDescribe, func(v int16) {
		resp := roundTrip(n, &wire.ConsumerGroupDescribeRequest{GroupIds: []string{""}}, v, &wire.ConsumerGroupDescribeResponse{})
		check("ConsumerGroupDescribe", v, resp.Groups[0].ErrorCode, wire.InvalidGroupId)
	})
	// Legacy consumers that only commit offsets may use an empty group ID.
	n.everyVersion(wire.APIKeyOffsetCommit, func(v int16) {
		check("OffsetCommit", v, n.commit(v, "", 7), wire.None)
	})
	n.everyVersion(wire.APIKeyOffsetFetch, func(v int16) {
		if offset, code := n.fetchOffset(v, ""); offset != 7 {
			t.Errorf("OffsetFetch %d: offset %d, %v", v, offset, code.Name())
		}
	})
}

// commit commits an offset for mustBeHealthy's topic without being a member.
func (r *testNode) commit(version int16, group string, offset int64) wire.ErrorCode {
	r.t.Helper()
	req := &wire.OffsetCommitRequest{}
	req.SetDefaults()
	req.GroupId = group
	req.Topics = []wire.OffsetCommitRequestTopic{{
		Name: probeTopic, TopicId: r.publisher.Image().TopicByName(probeTopic).ID,
		Partitions: []wire.OffsetCommitRequestPartition{{CommittedOffset: offset, CommittedLeaderEpoch: -1}},
	}}
	return roundTrip(r, req, version, &wire.OffsetCommitResponse{}).Topics[0].Partitions[0].ErrorCode
}

// fetchOffset fetches the offset that commit stored.
func (r *testNode) fetchOffset(version int16, group string) (int64, wire.ErrorCode) {
	r.t.Helper()
	req := &wire.OffsetFetchRequest{}
	req.SetDefaults()
	id := r.publisher.Image().TopicByName(probeTopic).ID
	req.GroupId = group
	req.Topics = []wire.OffsetFetchRequestTopic{{Name: probeTopic, PartitionIndexes: []int32{0}}}
	g := wire.OffsetFetchRequestGroup{}
	g.SetDefaults()
	g.GroupId = group
	g.Topics = []wire.OffsetFetchRequestTopics{{Name: probeTopic, TopicId: id, PartitionIndexes: []int32{0}}}
	req.Groups = []wire.OffsetFetchRequestGroup{g}
	resp := roundTrip(r, req, version, &wire.OffsetFetchResponse{})
	if version >= 8 {
		p := resp.Groups[0].Topics[0].Partitions[0]
		return p.CommittedOffset, p.ErrorCode
	}
	p := resp.Topics[0].Partitions[0]
	return p.CommittedOffset, p.ErrorCode
}

// hostileGroups returns group IDs with special characters. Group IDs are never used as file names, and are escaped
// wherever they are displayed.
func hostileGroups() []string {
	return []string{"../x", "a\x00b", "\x1b[31mred\n[2026-01-01] FATAL forged", "<script>", "\"", strings.Repeat("g", 32_767)}
}

func TestUnusualGroupIDsAreTreatedAsData(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	before := entries(t, n.dir)
	n.everyVersion(wire.APIKeyJoinGroup, func(version int16) {
		for _, id := range hostileGroups() {
			joined := n.join(version, joinRequest(id))
			if joined.ErrorCode != wire.None {
				t.Errorf("version %d, %.20q: %v", version, id, joined.ErrorCode.Name())
				continue
			}
			roundTrip(n, &wire.LeaveGroupRequest{GroupId: id, MemberId: joined.MemberId}, 2, &wire.LeaveGroupResponse{})
			described := roundTrip(n, &wire.DescribeGroupsRequest{Groups: []string{id}}, 5, &wire.DescribeGroupsResponse{})
			if got := described.Groups[0]; got.GroupId != id || got.ErrorCode != wire.None {
				t.Errorf("version %d: described as %.20q, %v", version, got.GroupId, got.ErrorCode.Name())
			}
		}
		n.mustBeHealthy("91")
	})
	if after := entries(t, n.dir); fmt.Sprint(before) != fmt.Sprint(after) {
		t.Errorf("directories before %v, after %v", before, after)
	}
	for line := range strings.Lines(n.text.String()) {
		if strings.HasPrefix(line, "[2026-01-01]") {
			t.Errorf("logged a forged line: %.80q", line)
		}
		if strings.ContainsAny(line, "\x1b\x00") {
			t.Errorf("logged a control character: %.80q", line)
		}
		if len(line) > 4096 {
			t.Errorf("logged a line of %d bytes, want at most 4096: %.80q", len(line), line)
		}
	}
	// A one-megabyte group ID exceeds the maximum string length. Before version 6, such a length cannot be encoded.
	n.everyVersion(wire.APIKeyJoinGroup, func(version int16) {
		if version < 6 {
			return
		}
		b := wire.AppendInt32(wire.AppendInt16(wire.AppendInt16(make([]byte, 4), wire.APIKeyJoinGroup), version), 1)
		b = append(b, 0xff, 0xff, 0) // no client ID, no tagged fields
		b = append(wire.AppendUVarint(b, 1<<20+1), make([]byte, 1<<20+100)...)
		binary.BigEndian.PutUint32(b, uint32(len(b)-4))
		c := n.raw()
		if _, err := c.c.Write(b); err != nil {
			t.Fatal(err)
		}
		c.mustBeClosed(fmt.Sprint("a group id of a megabyte, version ", version))
		n.mustBeHealthy("a megabyte")
	})
}

func TestJoinRejectsSessionTimeoutOutOfBounds(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	n.everyVersion(wire.APIKeyJoinGroup, func(version int16) {
		for _, ms := range []int32{-1, 0, 5999, 1_800_001, 1<<31 - 1, -1 << 31} {
			req := joinRequest("g92")
			req.SessionTimeoutMs = ms
			if code := roundTrip(n, req, version, &wire.JoinGroupResponse{}).ErrorCode; code != wire.InvalidSessionTimeout {
				t.Errorf("version %d, %d ms: %v", version, ms, code.Name())
			}
		}
		for _, ms := range []int32{6000, 1_800_000} {
			req := joinRequest(fmt.Sprint("g92-", version, ms))
			req.SessionTimeoutMs = ms
			if code := n.join(version, req).ErrorCode; code != wire.None {
				t.Errorf("version %d, %d ms: %v", version, ms, code.Name())
			}
		}
		n.mustBeHealthy("92")
	})
}

func TestJoinRejectsNegativeRebalanceTimeout(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	n.everyVersion(wire.APIKeyJoinGroup, func(version int16) {
		if version == 0 {
			return // this version has no rebalance timeout
		}
		for ms, want := range map[int32]wire.ErrorCode{
			-1: wire.InvalidRequest, -1 << 31: wire.InvalidRequest, 0: wire.None, 1<<31 - 1: wire.None,
		} {
			req := joinRequest(fmt.Sprint("g93-", version, ms))
			req.RebalanceTimeoutMs = ms
			if code := n.join(version, req).ErrorCode; code != want {
				t.Errorf("version %d, %d ms: %v, want %v", version, ms, code.Name(), want.Name())
			}
		}
		n.mustBeHealthy("93")
	})
}

func TestJoinRejectsInconsistentProtocols(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	many := make([]wire.JoinGroupRequestProtocol, 10_000)
	for i := range many {
		many[i] = wire.JoinGroupRequestProtocol{Name: fmt.Sprint("p", i), Metadata: []byte{}}
	}
	n.everyVersion(wire.APIKeyJoinGroup, func(version int16) {
		group := fmt.Sprint("g94-", version)
		for what, change := range map[string]func(*wire.JoinGroupRequest){
			"no protocol":      func(r *wire.JoinGroupRequest) { r.Protocols = nil },
			"10,000 protocols": func(r *wire.JoinGroupRequest) { r.Protocols = many },
			"no type":          func(r *wire.JoinGroupRequest) { r.ProtocolType = "" },
		} {
			req := joinRequest(group)
			change(req)
			if code := roundTrip(n, req, version, &wire.JoinGroupResponse{}).ErrorCode; code != wire.InconsistentGroupProtocol {
				t.Errorf("%s, version %d: %v", what, version, code.Name())
			}
		}
		member := n.member(group)
		for what, change := range map[string]func(*wire.JoinGroupRequest){
			"another type":     func(r *wire.JoinGroupRequest) { r.ProtocolType = "connect" },
			"another protocol": func(r *wire.JoinGroupRequest) { r.Protocols[0].Name = "sticky" },
		} {
			req := joinRequest(group)
			change(req)
			if code := roundTrip(n, req, version, &wire.JoinGroupResponse{}).ErrorCode; code != wire.InconsistentGroupProtocol {
				t.Errorf("%s, version %d: %v", what, version, code.Name())
			}
		}
		n.mustBeMember(group, member)
		n.mustBeHealthy("94")
	})
}

// mustBeMember checks that a group is unaffected: its only member is in its generation, and
// there is no rebalance.
func (r *testNode) mustBeMember(group string, m *wire.JoinGroupResponse) {
	r.t.Helper()
	beat := &wire.HeartbeatRequest{GroupId: group, MemberId: m.MemberId, GenerationId: m.GenerationId}
	if code := roundTrip(r, beat, 4, &wire.HeartbeatResponse{}).ErrorCode; code != wire.None {
		r.t.Errorf("the member of %s: %v", group, code.Name())
	}
}

func TestOversizedMemberMetadataAndAssignmentsAreRejected(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	n := startForGroups(t)
	defer n.stop()
	huge := make([]byte, 50<<20)
	n.everyVersion(wire.APIKeyJoinGroup, func(version int16) {
		group := fmt.Sprint("g95-", version)
		member := n.member(group)
		req := joinRequest(group)
		req.Protocols[0].Metadata = huge
		used, _ := cost(t, func() {
			if code := roundTrip(n, req, version, &wire.JoinGroupResponse{}).ErrorCode; code != wire.InvalidRequest {
				t.Errorf("JoinGroup %d: %v", version, code.Name())
			}
		})
		if used > 6*uint64(len(huge)) { // allow for the test's own encoding buffer
			t.Errorf("JoinGroup %d: %d MiB were allocated", version, used>>20)
		}
		n.mustBeMember(group, member)
		n.mustBeHealthy("95")
	})
	n.everyVersion(wire.APIKeySyncGroup, func(version int16) {
		group := fmt.Sprint("g95s-", version)
		joined := n.join(9, joinRequest(group))
		text, protocol := "consumer", "range"
		req := &wire.SyncGroupRequest{
			GroupId: group, MemberId: joined.MemberId, GenerationId: joined.GenerationId, ProtocolType: &text, ProtocolName: &protocol,
		}
		req.Assignments = []wire.SyncGroupRequestAssignment{{MemberId: joined.MemberId, Assignment: huge}}
		if code := roundTrip(n, req, version, &wire.SyncGroupResponse{}).ErrorCode; code != wire.InvalidRequest {
			t.Errorf("SyncGroup %d: %v", version, code.Name())
		}
		req.Assignments[0].Assignment = []byte("small")
		if code := roundTrip(n, req, version, &wire.SyncGroupResponse{}).ErrorCode; code != wire.None {
			t.Errorf("SyncGroup %d afterwards: %v", version, code.Name())
		}
		n.mustBeMember(group, joined)
		n.mustBeHealthy("assignments")
	})
}

// TestEmbeddedProtocolIsPassedThroughUnchanged verifies that the broker does not interpret the data that members
// exchange.
func TestEmbeddedProtocolIsPassedThroughUnchanged(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	n.everyVersion(wire.APIKeyJoinGroup, func(version int16) {
		for i, metadata := range [][]byte{{}, {0}, {0, 1, 0xff, 0xff, 0xff, 0xff}, {0x7f, 0xff, 0xff}, []byte("\x00\x00\x7f\xff\xff\xff")} {
			req := joinRequest(fmt.Sprint("g96-", version, i))
			req.Protocols[0].Metadata = metadata
			if code := n.join(version, req).ErrorCode; code != wire.None {
				t.Errorf("version %d, %x: %v", version, metadata, code.Name())
			}
			roundTrip(n, &wire.DescribeGroupsRequest{Groups: []string{req.GroupId}}, 5, &wire.DescribeGroupsResponse{})
			del := roundTrip(n, &wire.OffsetDeleteRequest{
				GroupId: req.GroupId, Topics: []wire.OffsetDeleteRequestTopic{{Name: probeTopic, Partitions: []wire.OffsetDeleteRequestPartition{{}}}},
			}, 0, &wire.OffsetDeleteResponse{})
			if del.ErrorCode != wire.None {
				t.Errorf("OffsetDelete of a group with the metadata %x: %v", metadata, del.ErrorCode.Name())
			}
		}
		n.mustBeHealthy("96")
	})
}
