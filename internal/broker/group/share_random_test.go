package group

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// randomShareMember is a share group member whose requests may be delayed, fail or lose their responses.
type randomShareMember struct {
	*shareMember
	heartbeating *call[*wire.ShareGroupHeartbeatResponse]
	nextMs       int64
	lives        int
}

func (s *randomShareMember) step(mv move) {
	switch mv.action {
	case 0, 1: // the process restarts, with or without leaving the group
		if mv.action == 1 && s.heartbeating == nil && s.epoch > 0 {
			s.send(&wire.ShareGroupHeartbeatRequest{GroupId: s.group, MemberId: s.id, MemberEpoch: leaveEpoch})
		}
		s.lives++
		s.id = fmt.Sprint(s.id[:2], "-", s.lives)
		s.epoch, s.heartbeating, s.nextMs = joinEpoch, nil, 0
		clear(s.owned)
	case 2: // the subscription changes
		s.topics, s.full = [][]string{{"t"}, {"u"}, {"t", "u"}}[mv.detail%3], true
	case 3: // a response is lost
		if s.heartbeating != nil {
			s.heartbeating, s.full = nil, true
		}
	default:
		if s.heartbeating != nil && s.heartbeating.responded() {
			if code := s.follow(s.heartbeating.result()); code != wire.None {
				s.full = true
			}
			s.nextMs, s.heartbeating = nowMs()+int64(s.intervalMs), nil
		}
		if s.heartbeating == nil && (nowMs() >= s.nextMs || s.full || s.epoch == joinEpoch) {
			req := s.request()
			s.full, s.heartbeating = false, s.send(req)
		}
	}
}

// runShareMembers applies a random sequence of client actions and faults to a share group, and then waits for the group
// to stabilize.
func runShareMembers(tb *bubbleTB, moves []move) {
	w := newTestEnv(tb, nil)
	defer w.close()
	defer func() {
		if p := recover(); p != nil && p != (stopped{}) {
			panic(p)
		}
		w.log.Release()
	}()
	w.elect()
	members := make([]*randomShareMember, 6)
	for i := range members {
		members[i] = &randomShareMember{shareMember: w.newShareMember("g", fmt.Sprint("s", i), "t")}
	}
	partitions := int32(4)
	for _, mv := range moves {
		switch {
		case mv.client < len(members):
			members[mv.client].step(mv)
		case mv.client == len(members):
			w.injectFault(mv)
		case mv.client == len(members)+1:
			w.injectShareFault(mv, &partitions)
		default:
			w.advance(time.Second)
			for _, s := range members {
				s.step(move{action: 19})
			}
		}
		synctest.Wait()
	}
	w.log.FailAppends(nil)
	w.log.Release()
	rest := func(seconds int) {
		for range seconds {
			w.advance(time.Second)
			for _, s := range members {
				s.step(move{action: 19})
			}
		}
	}
	w.shares.fail(wire.None)
	rest(60) // until the sessions of dead members have expired
	w.shares.fail(wire.CoordinatorNotAvailable)
	w.injectShareFault(move{action: 0}, &partitions)
	rest(10)
	w.shares.fail(wire.None)
	rest(50)
	w.checkShared(members)
	w.checkReplay()
}

// injectShareFault injects an administrative action, a topic change or a share coordinator failure.
func (w *testEnv) injectShareFault(mv move, partitions *int32) {
	switch mv.action {
	case 0:
		*partitions++
		w.topics.put("t", 1, *partitions)
		w.c.topicsChanged(w.topics.Version(), []string{"t"})
	case 1, 2:
		w.shares.fail(wire.CoordinatorNotAvailable)
	case 3, 4, 5:
		w.shares.fail(wire.None)
	case 6, 7:
		begin(w, "alter", func() *wire.AlterShareGroupOffsetsResponse {
			return w.c.AlterShareGroupOffsets(&wire.AlterShareGroupOffsetsRequest{GroupId: "g", Topics: []wire.AlterShareGroupOffsetsRequestTopic{
				{TopicName: "t", Partitions: []wire.AlterShareGroupOffsetsRequestPartition{{PartitionIndex: int32(mv.detail % 4), StartOffset: 7}}},
			}})
		})
	case 8, 9:
		begin(w, "forget", func() *wire.DeleteShareGroupOffsetsResponse {
			return w.c.DeleteShareGroupOffsets(&wire.DeleteShareGroupOffsetsRequest{
				GroupId: "g", Topics: []wire.DeleteShareGroupOffsetsRequestTopic{{TopicName: "t"}},
			})
		})
	case 10:
		begin(w, "delete", func() *wire.DeleteGroupsResponse {
			return w.c.DeleteGroups(&wire.DeleteGroupsRequest{GroupsNames: []string{"g"}})
		})
	}
}

// checkShared verifies that every member has a non-empty target assignment in the latest epoch, and that each partition
// is initialized and assigned.
func (w *testEnv) checkShared(members []*randomShareMember) {
	w.t.Helper()
	g := w.c.ShareGroupDescribe(&wire.ShareGroupDescribeRequest{GroupIds: []string{"g"}}).Groups[0]
	if g.GroupState != "Stable" {
		w.t.Fatalf("the group is %s, want Stable", g.GroupState)
	}
	if g.AssignmentEpoch != g.GroupEpoch {
		w.t.Fatalf("the assignment has the epoch %d, want %d", g.AssignmentEpoch, g.GroupEpoch)
	}
	if len(g.Members) != len(members) {
		w.t.Fatalf("the group has %d members, want %d", len(g.Members), len(members))
	}
	times := map[topicPartition]int{}
	for _, s := range members {
		if s.epoch != g.GroupEpoch || len(s.owned) == 0 {
			w.t.Fatalf("%s has %s in epoch %d of %d", s.id, s.has(), s.epoch, g.GroupEpoch)
		}
		for id, partitions := range s.owned {
			for _, p := range partitions {
				times[topicPartition{id, p}]++
			}
		}
	}
	for _, s := range members {
		for _, name := range s.topics {
			topic, _ := w.topics.TopicByName(name)
			for p := range topic.Partitions {
				if times[topicPartition{topic.ID, p}] == 0 || w.shares.states[shareKey("g", topic.ID, p)] == nil {
					w.t.Fatalf("%s-%d is unassigned or uninitialized: %s", name, p, w.shares.starts("g"))
				}
			}
		}
	}
	if n := len(w.machine().sessions); n != len(members) {
		w.t.Fatalf("%d sessions of %d members", n, len(members))
	}
}

func TestMembersGetPartitionsAfterAFailedDeletion(t *testing.T) {
	const faults, shareFaults = 6, 7
	alter, failShareCoordinator, deleteGroup := move{shareFaults, 6, 0}, move{shareFaults, 1, 0}, move{faults, 7, 0}
	tb := &bubbleTB{}
	synctest.Test(t, func(t *testing.T) {
		tb.TB = t
		runShareMembers(tb, []move{alter, failShareCoordinator, deleteGroup})
	})
	if tb.failure != "" {
		t.Fatal(tb.failure)
	}
}

// Under random failures and administrative actions, the group must eventually stabilize with every partition assigned.
func TestRandomShareMembers(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		moves := moves(rt)
		moves = moves[:len(moves)/4]
		tb := &bubbleTB{}
		synctest.Test(t, func(t *testing.T) {
			tb.TB = t
			runShareMembers(tb, moves)
		})
		if tb.failure != "" {
			rt.Fatal(tb.failure)
		}
	})
}

// TestSimpleAssignor verifies that every partition has a member, every member has a partition, and the assignment is
// balanced and stable.
func TestSimpleAssignor(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := &assignorInput{topics: map[wire.UUID]assignorTopic{}}
		var topics []wire.UUID
		total := 0
		for i := range rapid.IntRange(1, 3).Draw(t, "topics") {
			id := wire.UUID{15: byte(i + 1)}
			n := rapid.Int32Range(1, 7).Draw(t, "partitions")
			in.topics[id], topics, total = assignorTopic{partitions: n}, append(topics, id), total+int(n)
		}
		members := rapid.IntRange(1, 20).Draw(t, "members")
		for i := range members {
			in.members = append(in.members, subscriber{id: fmt.Sprint("m", i), topics: topics})
		}
		in.sort()
		before := simpleAssignor{}.assign(in)
		counts, least, most := map[topicPartition]int{}, total, 0
		for _, target := range before {
			least, most = min(least, len(target)), max(most, len(target))
			for _, p := range target {
				counts[p.topicPartition]++
			}
		}
		if least == 0 {
			t.Fatal("a member has no partition")
		}
		if most-least > 1 {
			t.Fatalf("members have %d to %d partitions, want a difference of at most 1", least, most)
		}
		if len(counts) != total {
			t.Fatalf("%d partitions are assigned, want %d", len(counts), total)
		}
		fewest, highest := members, 0
		for _, n := range counts {
			fewest, highest = min(fewest, n), max(highest, n)
		}
		if highest-fewest > 1 {
			t.Fatalf("partitions have %d to %d members", fewest, highest)
		}
		for i := range in.members {
			in.members[i].previous = before[in.members[i].id]
		}
		for id, target := range (simpleAssignor{}).assign(in) {
			if !target.same(before[id]) {
				t.Fatalf("%s had %v and gets %v", id, before[id], target)
			}
		}
	})
}

// FuzzShareGroupHeartbeat checks that no request crashes the coordinator and that all stored records can be replayed.
func FuzzShareGroupHeartbeat(f *testing.F) {
	for _, req := range []wire.ShareGroupHeartbeatRequest{
		{GroupId: "g", MemberId: "a", SubscribedTopicNames: []string{"t"}},
		{GroupId: "g", MemberId: "b", SubscribedTopicNames: []string{"t", "t", "none"}},
		{GroupId: "g", MemberId: "a", MemberEpoch: 2},
		{GroupId: "g", MemberId: "a", MemberEpoch: leaveEpoch},
	} {
		f.Add(req.Append(nil, 1))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var req wire.ShareGroupHeartbeatRequest
		r := wire.NewReader(b)
		if req.Decode(r, 1); r.Err() != nil {
			return
		}
		withEnv(t, nil, func(w *testEnv) {
			a := w.newShareMember("g", "a", "t")
			wantCode(t, "join", a.heartbeat(), wire.None)
			for range 2 {
				a.send(&req).result()
			}
		})
	})
}
