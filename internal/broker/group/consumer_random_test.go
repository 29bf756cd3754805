package group

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// randomConsumer is a consumer whose requests may be delayed, fail or lose their responses.
type randomConsumer struct {
	*consumer
	heartbeating *call[*wire.ConsumerGroupHeartbeatResponse]
	sentMs       int64
	// aliveMs is when the last successful heartbeat was sent. No other consumer may own this one's partitions until its
	// session expires.
	aliveMs int64
	full    bool // the next heartbeat is a full request, because a response was lost
	lives   int
}

func nowMs() int64 { return time.Now().UnixMilli() }

// step sends the consumer's next request or injects a fault.
func (c *randomConsumer) step(others []*randomConsumer, mv move) {
	switch mv.action {
	case 0, 1: // the process restarts; a static member may leave temporarily
		if mv.action == 1 && c.heartbeating == nil && c.epoch > 0 {
			epoch := int32(leaveEpoch)
			if c.instanceID != nil && mv.detail%2 == 0 {
				epoch = staticLeaveEpoch
			}
			req := &wire.ConsumerGroupHeartbeatRequest{
				GroupId: c.group, MemberId: c.id, InstanceId: c.instanceID, MemberEpoch: epoch, RebalanceTimeoutMs: -1,
			}
			c.begin(req)
		}
		c.lives++
		c.id = fmt.Sprint(c.id[:2], "-", c.lives)
		c.epoch, c.heartbeating, c.full = joinEpoch, nil, false
		clear(c.owned)
	case 2: // the subscription changes
		c.topics, c.full = [][]string{{"t"}, {"u"}, {"t", "u"}}[mv.detail%3], true
	case 3: // a response is lost
		if c.heartbeating != nil {
			c.heartbeating, c.full = nil, true
		}
	default:
		c.collect(others)
		if c.heartbeating == nil {
			req := c.request()
			if c.full {
				req.RebalanceTimeoutMs, req.SubscribedTopicNames = 60_000, c.topics
			}
			c.sentMs, c.full = nowMs(), false
			c.heartbeating = c.begin(req)
		}
	}
}

func (c *randomConsumer) begin(req *wire.ConsumerGroupHeartbeatRequest) *call[*wire.ConsumerGroupHeartbeatResponse] {
	return begin(c.w, "heartbeat of "+c.id, func() *wire.ConsumerGroupHeartbeatResponse {
		return c.w.c.ConsumerGroupHeartbeat(Client{ID: "client", Host: "127.0.0.1"}, 1, req, func(string) bool { return true })
	})
}

// collect applies a response. It fails the test if another consumer still owns a newly assigned partition.
func (c *randomConsumer) collect(others []*randomConsumer) {
	if c.heartbeating == nil || !c.heartbeating.responded() {
		return
	}
	resp := c.heartbeating.result()
	c.heartbeating = nil
	switch resp.ErrorCode {
	case wire.None:
	case wire.FencedMemberEpoch, wire.UnknownMemberId, wire.UnreleasedInstanceId, wire.FencedInstanceId:
		c.epoch = joinEpoch
		clear(c.owned)
		return
	default:
		c.full = true
		return
	}
	c.epoch, c.aliveMs = resp.MemberEpoch, c.sentMs
	if resp.Assignment == nil {
		return
	}
	clear(c.owned)
	for _, topic := range resp.Assignment.TopicPartitions {
		c.owned[topic.TopicId] = topic.Partitions
	}
	const sessionMs = 45_000
	for _, o := range others {
		for id, owned := range c.owned {
			for _, p := range owned {
				if o != c && nowMs()-o.aliveMs < sessionMs && contains(o.owned[id], p) {
					c.w.t.Fatalf("%s gets partition %d of %v, which %s has", c.id, p, id, o.id)
				}
			}
		}
	}
}

func contains(list []int32, p int32) bool {
	for _, q := range list {
		if p == q {
			return true
		}
	}
	return false
}

// runConsumers applies a random sequence of client actions and faults to a consumer group, and then waits for the group
// to stabilize.
func runConsumers(tb *bubbleTB, moves []move) {
	w := newTestEnv(tb, nil)
	defer w.close()
	defer func() {
		if p := recover(); p != nil && p != (stopped{}) {
			panic(p)
		}
		w.log.Release()
	}()
	w.elect()
	consumers := make([]*randomConsumer, 5)
	for i := range consumers {
		consumers[i] = &randomConsumer{consumer: w.newConsumer("g", fmt.Sprint("c", i), "t")}
		if i > 2 {
			instance := fmt.Sprint("i", i)
			consumers[i].instanceID = &instance
		}
	}
	partitions := int32(4)
	for _, mv := range moves {
		switch {
		case mv.client < len(consumers):
			consumers[mv.client].step(consumers, mv)
		case mv.client == len(consumers):
			w.injectFault(mv)
		case mv.client == len(consumers)+1 && mv.action == 0:
			partitions++
			w.topics.put("t", 1, partitions)
			w.c.topicsChanged(w.topics.Version(), []string{"t"})
		default: // common case: advance the clock by one second and step every client
			w.advance(time.Second)
			for _, c := range consumers {
				c.step(consumers, move{action: 19})
			}
		}
		synctest.Wait()
	}
	w.log.FailAppends(nil)
	w.log.Release()
	for range 120 {
		w.advance(time.Second)
		for _, c := range consumers {
			c.step(consumers, move{action: 19})
		}
	}
	w.checkSettled(consumers)
	w.checkReplay()
}

// checkSettled verifies that every member has its target assignment in the latest epoch, and that each partition is
// assigned exactly once.
func (w *testEnv) checkSettled(consumers []*randomConsumer) {
	w.t.Helper()
	g := w.c.ConsumerGroupDescribe(&wire.ConsumerGroupDescribeRequest{GroupIds: []string{"g"}}).Groups[0]
	if g.GroupState != "Stable" {
		w.t.Fatalf("the group is %s, want Stable", g.GroupState)
	}
	if g.AssignmentEpoch != g.GroupEpoch {
		w.t.Fatalf("the assignment has the epoch %d, want %d", g.AssignmentEpoch, g.GroupEpoch)
	}
	if len(g.Members) != len(consumers) {
		w.t.Fatalf("the group has %d members, want %d", len(g.Members), len(consumers))
	}
	times, wanted := map[string]int{}, map[string]bool{}
	for _, c := range consumers {
		for _, name := range c.topics {
			wanted[name] = true
		}
		for id, partitions := range c.owned {
			topic, _ := w.topics.TopicByID(id)
			for _, p := range partitions {
				times[fmt.Sprint(topic.Name, "-", p)]++
			}
		}
	}
	for name := range wanted {
		topic, _ := w.topics.TopicByName(name)
		for p := range topic.Partitions {
			if n := times[fmt.Sprint(name, "-", p)]; n != 1 {
				w.t.Fatalf("%d members have %s-%d", n, name, p)
			}
		}
	}
	if n := len(w.machine().sessions); n != len(consumers) {
		w.t.Fatalf("%d sessions of %d members", n, len(consumers))
	}
}

// Under random client, disk and leader failures, no partition may have two live owners, and the group must eventually
// stabilize.
func TestRandomConsumers(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		moves := moves(rt)
		moves = moves[:len(moves)/2]
		tb := &bubbleTB{}
		synctest.Test(t, func(t *testing.T) {
			tb.TB = t
			runConsumers(tb, moves)
		})
		if tb.failure != "" {
			rt.Fatal(tb.failure)
		}
	})
}
