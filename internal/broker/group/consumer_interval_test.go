package group

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// When many members start together, each must be assigned partitions only once and send few unproductive heartbeats,
// because requests dominate the broker's cost.
func TestManyMembersStart(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		const count, stepMs, joinsPerStep = 500, 10, 2
		w.topics.put("t", 1, count+1)
		members, dueMs := make([]*consumer, count), make([]int, count)
		for i := range members {
			members[i], dueMs[i] = w.newConsumer("g", fmt.Sprint("member-", i), "t"), i/joinsPerStep*stepMs
		}
		owned := func(c *consumer) (n int) {
			for _, partitions := range c.owned {
				n += len(partitions)
			}
			return n
		}
		heartbeats, changes, nowMs := 0, 0, 0
		for having := 0; having < count; nowMs += stepMs {
			if nowMs > 10_000 {
				t.Fatalf("after ten seconds %d members have partitions", having)
			}
			having = 0
			for i, c := range members {
				if dueMs[i] <= nowMs {
					had := owned(c)
					wantCode(t, c.id, c.heartbeat(), wire.None)
					heartbeats++
					dueMs[i] = nowMs + int(c.intervalMs)
					if has := owned(c); has != had {
						dueMs[i] = nowMs + stepMs // clients acknowledge a new assignment immediately
						changes++
					}
				}
				if n := owned(c); n == 1 || n == 2 {
					having++
				}
			}
			w.advance(stepMs * time.Millisecond)
		}
		t.Logf("%d heartbeats and %d assignments in %d ms", heartbeats, changes, nowMs)
		if changes > count+count/10 || heartbeats > 5*count {
			t.Errorf("%d members needed %d heartbeats, and their assignments changed %d times", count, heartbeats, changes)
		}
	})
}

// librdkafka 2.16 never rejoins if it unsubscribes and subscribes during a revocation. A consumer that changes its
// subscription several times in a row, as in librdkafka's test subscribe_many_updates, must therefore not get a
// revocation until its subscription is stable.
func TestSubscriptionChangeDefersRevocation(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a := w.newConsumer("g", "a", "t")
		wantCode(t, "join", a.heartbeat(), wire.None)
		for _, topics := range [][]string{{"t", "u"}, {"u"}} {
			req := a.request()
			req.SubscribedTopicNames = topics
			resp := a.send(req)
			if wantCode(t, "subscription", resp.ErrorCode, wire.None); resp.Assignment != nil || resp.HeartbeatIntervalMs > 100 {
				t.Errorf("response to the subscription to %s: interval %d ms, assignment %v", topics, resp.HeartbeatIntervalMs, resp.Assignment)
			}
		}
		for range 2 { // one heartbeat to revoke, one to assign
			wantCode(t, "heartbeat", a.heartbeat(), wire.None)
		}
		if got := a.has(); got != "u:0,1,2,3" || a.intervalMs < followMs {
			t.Errorf("the consumer has %s, interval %d ms", got, a.intervalMs)
		}
	})
}
