package node

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// consumerHeartbeat returns the heartbeat with which a member joins.
func consumerHeartbeat(group, member string) *wire.ConsumerGroupHeartbeatRequest {
	return &wire.ConsumerGroupHeartbeatRequest{
		GroupId: group, MemberId: member, RebalanceTimeoutMs: timeoutMs, SubscribedTopicNames: []string{probeTopic},
		TopicPartitions: []wire.ConsumerGroupHeartbeatRequestTopicPartitions{},
	}
}

func TestInvalidConsumerGroupHeartbeatsAreRejected(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	foreign, blank, unclosed := "sticky", " ", "(a+)+["
	tests := map[string]struct {
		spoil func(*wire.ConsumerGroupHeartbeatRequest)
		want  wire.ErrorCode
	}{
		"epoch -5": {func(h *wire.ConsumerGroupHeartbeatRequest) { h.MemberEpoch = -5 }, wire.InvalidRequest},
		"partitions on join": {func(h *wire.ConsumerGroupHeartbeatRequest) {
			h.TopicPartitions = make([]wire.ConsumerGroupHeartbeatRequestTopicPartitions, 1)
		}, wire.InvalidRequest},
		"no subscription":      {func(h *wire.ConsumerGroupHeartbeatRequest) { h.SubscribedTopicNames = nil }, wire.InvalidRequest},
		"no rebalance timeout": {func(h *wire.ConsumerGroupHeartbeatRequest) { h.RebalanceTimeoutMs = -1 }, wire.InvalidRequest},
		"blank group":          {func(h *wire.ConsumerGroupHeartbeatRequest) { h.GroupId = blank }, wire.InvalidRequest},
		"blank instance":       {func(h *wire.ConsumerGroupHeartbeatRequest) { h.InstanceId = &blank }, wire.InvalidRequest},
		"foreign assignor":     {func(h *wire.ConsumerGroupHeartbeatRequest) { h.ServerAssignor = &foreign }, wire.UnsupportedAssignor},
		"bad expression": {func(h *wire.ConsumerGroupHeartbeatRequest) {
			h.SubscribedTopicRegex = &unclosed
		}, wire.InvalidRegularExpression},
	}
	for name, tt := range tests {
		n.everyVersion(wire.APIKeyConsumerGroupHeartbeat, func(v int16) {
			if v == 0 && name == "bad expression" {
				return // version 0 has no regular expressions
			}
			req := consumerHeartbeat("g99", "m")
			tt.spoil(req)
			if got := roundTrip(n, req, v, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode; got != tt.want {
				t.Errorf("%s, version %d: %v, want %v", name, v, got.Name(), tt.want.Name())
			}
			n.mustBeHealthy("99 " + name)
		})
	}
	// RE2 matches this in linear time, although it makes backtracking engines hang.
	slow := strings.Repeat("(a*)*", 20) + "b"
	req := consumerHeartbeat("g99", "slow")
	req.SubscribedTopicNames, req.SubscribedTopicRegex = []string{}, &slow
	mustEqual(t, roundTrip(n, req, 1, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode, wire.None)
}

func TestWrongMemberEpochIsRejected(t *testing.T) {
	t.Parallel()
	n := startForGroups(t)
	defer n.stop()
	joined := roundTrip(n, consumerHeartbeat("g100", "m"), 1, &wire.ConsumerGroupHeartbeatResponse{})
	mustEqual(t, joined.ErrorCode, wire.None)
	for _, off := range []int32{3, 1000} {
		req := &wire.ConsumerGroupHeartbeatRequest{GroupId: "g100", MemberId: "m", MemberEpoch: joined.MemberEpoch + off, RebalanceTimeoutMs: -1}
		if got := roundTrip(n, req, 1, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode; got != wire.FencedMemberEpoch {
			t.Errorf("heartbeat %d epochs ahead: %v", off, got.Name())
		}
		commit := &wire.OffsetCommitRequest{GroupId: "g100", MemberId: "m", GenerationIdOrMemberEpoch: joined.MemberEpoch + off}
		commit.Topics = []wire.OffsetCommitRequestTopic{
			{Name: probeTopic, Partitions: []wire.OffsetCommitRequestPartition{{CommittedLeaderEpoch: -1}}},
		}
		if got := roundTrip(n, commit, 9, &wire.OffsetCommitResponse{}).Topics[0].Partitions[0].ErrorCode; got != wire.StaleMemberEpoch {
			t.Errorf("commit %d epochs ahead: %v", off, got.Name())
		}
	}
	req := &wire.ConsumerGroupHeartbeatRequest{GroupId: "g100", MemberId: "stranger", MemberEpoch: 1, RebalanceTimeoutMs: -1}
	mustEqual(t, roundTrip(n, req, 1, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode, wire.UnknownMemberId)
	n.mustBeHealthy("100")
}
