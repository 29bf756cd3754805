package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/wire"
)

// A consumer whose answer was lost says again what it said before. It goes on from there, and what it
// was given while nobody heard it is still its own.
func TestLostAnswer(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		a, b := w.newConsumer("g", "a", "t"), w.newConsumer("g", "b", "t")
		wantCode(t, "join a", a.heartbeat(), wire.None)
		wantCode(t, "join b", b.heartbeat(), wire.None)
		w.advance(2 * time.Second)
		wantCode(t, "a gives up", a.heartbeat(), wire.None)
		wantCode(t, "a has given up", a.heartbeat(), wire.None)
		if lost := b.send(b.request()); lost.Assignment == nil || lost.MemberEpoch == b.epoch {
			t.Fatalf("b gets %+v", lost)
		}
		wantCode(t, "b says again what it had", b.heartbeat(), wire.None)
		if a.has() != "t:0,1" || b.has() != "t:2,3" {
			t.Errorf("a has %s, b has %s", a.has(), b.has())
		}
	})
}

// librdkafka repeats a heartbeat whose answer did not come in time, and does not say again what it has. So
// the consumer is told its partitions until it has reported them: otherwise it would keep for five minutes what
// another one waits for.
func TestLostAnswerIsRepeated(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		a, b := w.newConsumer("g", "a", "t"), w.newConsumer("g", "b", "t")
		wantCode(t, "join a", a.heartbeat(), wire.None)
		wantCode(t, "a has everything", a.heartbeat(), wire.None)
		wantCode(t, "join b", b.heartbeat(), wire.None)
		w.advance(2 * time.Second)
		short := a.request()
		short.TopicPartitions = nil
		if lost := a.send(short); lost.Assignment == nil {
			t.Fatalf("a has nothing to give up: %+v", lost)
		}
		again := a.send(short)
		if again.Assignment == nil || len(again.Assignment.TopicPartitions) != 1 || len(again.Assignment.TopicPartitions[0].Partitions) != 2 {
			t.Fatalf("a is not told again: %+v", again)
		}
		wantCode(t, "a gives up", a.heartbeat(), wire.None)
		wantCode(t, "a has given up", a.heartbeat(), wire.None)
		if still := a.send(func() *wire.ConsumerGroupHeartbeatRequest {
			r := a.request()
			r.TopicPartitions = nil
			return r
		}()); still.Assignment != nil {
			t.Errorf("a is told what it has reported: %+v", still.Assignment)
		}
		wantCode(t, "b takes", b.heartbeat(), wire.None)
		if a.has() != "t:0,1" || b.has() != "t:2,3" {
			t.Errorf("a has %s, b has %s", a.has(), b.has())
		}
	})
}

// A member of a group that is gone joins anew. Who only wants to leave is told that there is no such group,
// by Kafka's code, whatever the kind.
func TestMembersOfMissingGroup(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		consumer, sharer := w.newConsumer("g", "a", "t"), w.newSharer("s", "a", "t")
		wantCode(t, "a consumer leaves", consumer.leave(leaveEpoch), wire.GroupIdNotFound)
		wantCode(t, "a member of a share group leaves", sharer.leave(), wire.GroupIdNotFound)
		consumer.epoch, sharer.epoch = 3, 3
		wantCode(t, "a consumer comes back", consumer.heartbeat(), wire.UnknownMemberId)
		wantCode(t, "a member of a share group comes back", sharer.heartbeat(), wire.UnknownMemberId)
	})
}

// Clients read the expression as a string, which Kafka never leaves out.
func TestDescribedExpression(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		wantCode(t, "join", w.newConsumer("g", "a", "t").heartbeat(), wire.None)
		got := begin(w, "describe", func() *wire.ConsumerGroupDescribeResponse {
			return w.c.ConsumerGroupDescribe(&wire.ConsumerGroupDescribeRequest{GroupIds: []string{"g"}})
		}).result()
		if regex := got.Groups[0].Members[0].SubscribedTopicRegex; regex == nil || *regex != "" {
			t.Errorf("the expression is %v", regex)
		}
	})
}
