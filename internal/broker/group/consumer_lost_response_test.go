package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// After a lost response, a consumer retries with its previous epoch. The retry is accepted, and the consumer keeps the
// partitions from the lost response.
func TestLostResponse(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.newConsumer("g", "a", "t"), w.newConsumer("g", "b", "t")
		wantCode(t, "join a", a.heartbeat(), wire.None)
		wantCode(t, "join b", b.heartbeat(), wire.None)
		w.advance(2 * time.Second)
		wantCode(t, "a revokes", a.heartbeat(), wire.None)
		wantCode(t, "a has revoked", a.heartbeat(), wire.None)
		if lost := b.send(b.request()); lost.Assignment == nil || lost.MemberEpoch == b.epoch {
			t.Fatalf("b gets %+v", lost)
		}
		wantCode(t, "b retries", b.heartbeat(), wire.None)
		if a.has() != "t:0,1" || b.has() != "t:2,3" {
			t.Errorf("a has %s, b has %s", a.has(), b.has())
		}
	})
}

// librdkafka retries a timed-out heartbeat without reporting its partitions. The assignment must therefore be resent
// until the consumer reports it; otherwise it would block another member for five minutes.
func TestLostAssignmentIsResent(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.newConsumer("g", "a", "t"), w.newConsumer("g", "b", "t")
		wantCode(t, "join a", a.heartbeat(), wire.None)
		wantCode(t, "a owns all partitions", a.heartbeat(), wire.None)
		wantCode(t, "join b", b.heartbeat(), wire.None)
		w.advance(2 * time.Second)
		short := a.request()
		short.TopicPartitions = nil
		if lost := a.send(short); lost.Assignment == nil {
			t.Fatalf("a has nothing to revoke: %+v", lost)
		}
		again := a.send(short)
		if again.Assignment == nil {
			t.Fatalf("the assignment was not resent to a: %+v", again)
		}
		if got := again.Assignment.TopicPartitions; len(got) != 1 || len(got[0].Partitions) != 2 {
			t.Fatalf("a was assigned %+v, want two partitions of one topic", got)
		}
		wantCode(t, "a revokes", a.heartbeat(), wire.None)
		wantCode(t, "a has revoked", a.heartbeat(), wire.None)
		if still := a.send(func() *wire.ConsumerGroupHeartbeatRequest {
			r := a.request()
			r.TopicPartitions = nil
			return r
		}()); still.Assignment != nil {
			t.Errorf("the assignment was resent after a reported it: %+v", still.Assignment)
		}
		wantCode(t, "b takes", b.heartbeat(), wire.None)
		if a.has() != "t:0,1" || b.has() != "t:2,3" {
			t.Errorf("a has %s, b has %s", a.has(), b.has())
		}
	})
}

// A heartbeat for a deleted group gets an error that makes the member rejoin. A leave request gets GROUP_ID_NOT_FOUND,
// as in Kafka, for every group type.
func TestMembersOfMissingGroup(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		consumer, shareMember := w.newConsumer("g", "a", "t"), w.newShareMember("s", "a", "t")
		wantCode(t, "a consumer leaves", consumer.leave(leaveEpoch), wire.GroupIdNotFound)
		wantCode(t, "a member of a share group leaves", shareMember.leave(), wire.GroupIdNotFound)
		consumer.epoch, shareMember.epoch = 3, 3
		wantCode(t, "a consumer returns", consumer.heartbeat(), wire.UnknownMemberId)
		wantCode(t, "a share group member returns", shareMember.heartbeat(), wire.UnknownMemberId)
	})
}

// The described regular expression is never null, as in Kafka, because clients expect a string.
func TestDescribedExpression(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		wantCode(t, "join", w.newConsumer("g", "a", "t").heartbeat(), wire.None)
		got := begin(w, "describe", func() *wire.ConsumerGroupDescribeResponse {
			return w.c.ConsumerGroupDescribe(&wire.ConsumerGroupDescribeRequest{GroupIds: []string{"g"}})
		}).result()
		if regex := got.Groups[0].Members[0].SubscribedTopicRegex; regex == nil || *regex != "" {
			t.Errorf("the expression is %v", regex)
		}
	})
}
