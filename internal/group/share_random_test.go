package group

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/wire"
)

// randomSharer is a member of a share group whose requests may take long, fail or lose their answers.
type randomSharer struct {
	*sharer
	beating *call[*wire.ShareGroupHeartbeatResponse]
	nextMs  int64
	lives   int
}

func (s *randomSharer) step(mv move) {
	switch mv.what {
	case 0, 1: // the process restarts, with or without a word
		if mv.what == 1 && s.beating == nil && s.epoch > 0 {
			s.send(&wire.ShareGroupHeartbeatRequest{GroupId: s.group, MemberId: s.id, MemberEpoch: leaveEpoch})
		}
		s.lives++
		s.id = fmt.Sprint(s.id[:2], "-", s.lives)
		s.epoch, s.beating, s.nextMs = joinEpoch, nil, 0
		clear(s.owned)
	case 2: // the subscription changes
		s.topics, s.full = [][]string{{"t"}, {"u"}, {"t", "u"}}[mv.detail%3], true
	case 3: // an answer is lost
		if s.beating != nil {
			s.beating, s.full = nil, true
		}
	default:
		if s.beating != nil && s.beating.answered() {
			if code := s.follow(s.beating.result()); code != wire.None {
				s.full = true
			}
			s.nextMs, s.beating = nowMs()+int64(s.intervalMs), nil
		}
		if s.beating == nil && (nowMs() >= s.nextMs || s.full || s.epoch == joinEpoch) {
			req := s.request()
			s.full, s.beating = false, s.send(req)
		}
	}
}

// playSharers executes a random run and then lets the group come to rest.
func playSharers(tb *bubbleTB, moves []move) {
	w := newWorld(tb, nil)
	defer w.close()
	defer func() {
		if p := recover(); p != nil && p != (stopped{}) {
			panic(p)
		}
		w.log.Release()
	}()
	w.elect()
	members := make([]*randomSharer, 6)
	for i := range members {
		members[i] = &randomSharer{sharer: w.newSharer("g", fmt.Sprint("s", i), "t")}
	}
	partitions := int32(4)
	for _, mv := range moves {
		switch {
		case mv.who < len(members):
			members[mv.who].step(mv)
		case mv.who == len(members):
			w.disturb(mv)
		case mv.who == len(members)+1:
			w.disturbShares(mv, &partitions)
		default:
			w.advance(time.Second)
			for _, s := range members {
				s.step(move{what: 19})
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
				s.step(move{what: 19})
			}
		}
	}
	w.shares.refuse(wire.None)
	rest(60) // until the sessions of those that are gone are over
	w.shares.refuse(wire.CoordinatorNotAvailable)
	w.disturbShares(move{what: 0}, &partitions)
	rest(10)
	w.shares.refuse(wire.None)
	rest(50)
	w.checkShared(members)
	w.checkReplay()
}

// disturbShares lets an administrator, the topics or the share coordinators interfere.
func (w *world) disturbShares(mv move, partitions *int32) {
	switch mv.what {
	case 0:
		*partitions++
		w.topics.put("t", 1, *partitions)
		w.c.topicsChanged(w.topics.Version(), []string{"t"})
	case 1, 2:
		w.shares.refuse(wire.CoordinatorNotAvailable)
	case 3, 4, 5:
		w.shares.refuse(wire.None)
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

// checkShared: everybody has its target in the newest epoch, each partition has a state and a member,
// and each member a partition.
func (w *world) checkShared(members []*randomSharer) {
	w.t.Helper()
	g := w.c.ShareGroupDescribe(&wire.ShareGroupDescribeRequest{GroupIds: []string{"g"}}).Groups[0]
	if g.GroupState != "Stable" || g.GroupEpoch != g.AssignmentEpoch || len(g.Members) != len(members) {
		w.t.Fatalf("the group does not come to rest: %s, epochs %d and %d, %d members",
			g.GroupState, g.GroupEpoch, g.AssignmentEpoch, len(g.Members))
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
					w.t.Fatalf("nobody has %s-%d, or it has no state: %s", name, p, w.shares.starts("g"))
				}
			}
		}
	}
	if n := len(w.machine().sessions); n != len(members) {
		w.t.Fatalf("%d sessions of %d members", n, len(members))
	}
}

// Whatever clients, disks, leaders, administrators and share coordinators do, in the end the group comes
// to rest with every partition.
func TestRandomSharers(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		moves := moves(rt)
		moves = moves[:len(moves)/4]
		tb := &bubbleTB{}
		synctest.Test(t, func(t *testing.T) {
			tb.TB = t
			playSharers(tb, moves)
		})
		if tb.failure != "" {
			rt.Fatal(tb.failure)
		}
	})
}

// TestSimpleAssignor: every partition has a member, every member a partition, and nobody much more than
// others; the next assignment changes nothing.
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
		if least == 0 || most-least > 1 || len(counts) != total {
			t.Fatalf("members have %d to %d partitions, %d of %d are assigned", least, most, len(counts), total)
		}
		fewest, highest := members, 0
		for _, n := range counts {
			fewest, highest = min(fewest, n), max(highest, n)
		}
		if highest-fewest > 1 {
			t.Fatalf("partitions have %d to %d members", fewest, highest)
		}
		for i := range in.members {
			in.members[i].had = before[in.members[i].id]
		}
		for id, target := range (simpleAssignor{}).assign(in) {
			if !target.same(before[id]) {
				t.Fatalf("%s had %v and gets %v", id, before[id], target)
			}
		}
	})
}

// FuzzShareGroupHeartbeat: no request makes the coordinator fail, and what it stores can be read again.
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
		inWorld(t, nil, func(w *world) {
			a := w.newSharer("g", "a", "t")
			wantCode(t, "join", a.heartbeat(), wire.None)
			for range 2 {
				a.send(&req).result()
			}
		})
	})
}
