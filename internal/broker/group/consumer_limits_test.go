package group

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// The topic index contains the current subscriptions and no deleted groups.
func TestTopicIndex(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		groups := func(topic string) string {
			var ids []string
			for id := range w.machine().state.topics[topic] {
				ids = append(ids, id)
			}
			slices.Sort(ids)
			return strings.Join(ids, " ")
		}
		a, b := w.newConsumer("a", "1", "t"), w.newConsumer("b", "1", "u")
		regex := "t|u"
		b.regex = &regex
		wantCode(t, "join a", a.heartbeat(), wire.None)
		wantCode(t, "join b", b.heartbeat(), wire.None)
		if got := groups("t") + "/" + groups("u"); got != "a b/b" {
			t.Errorf("the topics are wanted by %s", got)
		}
		wantCode(t, "leave b", b.leave(leaveEpoch), wire.None)
		a.topics, a.epoch = []string{"u"}, joinEpoch
		wantCode(t, "another subscription", a.heartbeat(), wire.None)
		if got := groups("t") + "/" + groups("u"); got != "/a" {
			t.Errorf("then the topics are wanted by %s", got)
		}
		wantCode(t, "leave a", a.leave(leaveEpoch), wire.None)
		if n := len(w.machine().state.topics); n != 0 {
			t.Errorf("%d indexed topics have no subscriber", n)
		}
	})
}

// librdkafka joins with an empty pattern and no topic names right after unsubscribing, and would treat an error as
// fatal.
func TestJoinWithoutTopics(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		for _, regex := range []*string{new(string), nil} {
			req := w.newConsumer("g", "1").request()
			req.SubscribedTopicNames, req.SubscribedTopicRegex = nil, regex
			want := wire.None
			if regex == nil {
				want = wire.InvalidRequest
			}
			wantCode(t, "join", w.newConsumer("g", "1").send(req).ErrorCode, want)
		}
		req := w.newConsumer("g", "2", "t").request()
		req.TopicPartitions, req.RebalanceTimeoutMs = nil, -1
		wantCode(t, "short heartbeat that joins", w.newConsumer("g", "2").send(req).ErrorCode, wire.UnknownMemberId)
	})
}

// A member is rejected if the target assignment would no longer fit into one batch.
func TestGroupTooLargeForABatch(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		w.topics.put("t", 1, 300)
		name := strings.Repeat("x", 30_000)
		joined := 0
		for ; ; joined++ {
			code := w.newConsumer("g", fmt.Sprint(joined, name), "t").heartbeat()
			if code == wire.GroupMaxSizeReached {
				break
			}
			wantCode(t, fmt.Sprint("join ", joined), code, wire.None)
		}
		w.advance(2 * time.Second)
		g := w.machine().consumerGroup("g")
		if joined < 200 || g.targetEpoch != g.epoch {
			t.Errorf("%d members have targets of epoch %d in epoch %d", joined, g.targetEpoch, g.epoch)
		}
	})
}
