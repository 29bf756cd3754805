package simulator

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/group"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// keeper is an administrator who commits, lists and deletes the offsets of groups without members. When it does not
// learn the outcome of a change, the change may still come, and it goes on with another group. It also tries to
// delete what a group with members needs.
type keeper struct {
	script
	c      *clients
	groups []*keptGroup // the last one is in use
	denied int          // attempts on a group with members that were refused
}

// keptGroup is what a group may have committed, for each partition of the steady topic.
type keptGroup struct {
	id      string
	offsets [2]keptOffsets
}

// keptOffsets are the offsets that a partition had or may have, noOffset if it has none.
type keptOffsets []keptOffset

type keptOffset struct {
	offset int64
	until  time.Duration // when it was certainly replaced
}

const (
	noOffset = -1
	still    = time.Duration(math.MaxInt64)
)

// set replaces all offsets by one, which the coordinator has confirmed.
func (k *keptOffsets) set(offset int64, now time.Duration) {
	for i := range *k {
		(*k)[i].until = min((*k)[i].until, now)
	}
	k.perhaps(offset)
}

// perhaps adds an offset whose fate is unknown.
func (k *keptOffsets) perhaps(offset int64) { *k = append(*k, keptOffset{offset, still}) }

// may reports whether a coordinator that was asked at that time may tell the offset.
func (k keptOffsets) may(offset int64, asked time.Duration) bool {
	return slices.ContainsFunc(k, func(o keptOffset) bool {
		return o.offset == offset && (o.until == still || o.until+staleAnswers > asked)
	})
}

func (c *clients) addKeeper() {
	k := &keeper{c: c}
	c.keeper = k
	c.perform(&k.script, k.run)
}

func (k *keeper) run() {
	k.update()
	k.next()
	for !k.w.stopped {
		g := k.groups[len(k.groups)-1]
		switch choice := k.rng.IntN(20); {
		case choice < 8:
			k.commit(g)
		case choice < 13:
			k.list(g)
		case choice < 16:
			k.deleteOffset(g)
		case choice < 18:
			k.deleteGroup(g)
		default:
			k.trespass()
		}
		k.sleep(10*time.Millisecond, 120*time.Millisecond)
	}
}

// next goes on with a new group.
func (k *keeper) next() {
	g := &keptGroup{id: fmt.Sprint("kept-", len(k.groups))}
	for i := range g.offsets {
		g.offsets[i].perhaps(noOffset)
	}
	k.groups = append(k.groups, g)
}

func (k *keeper) commit(g *keptGroup) {
	k.c.nextCommit++
	number, offset := int32(k.rng.IntN(2)), k.c.nextCommit
	p := wire.OffsetCommitRequestPartition{PartitionIndex: number, CommittedOffset: offset, CommittedLeaderEpoch: -1}
	req := &wire.OffsetCommitRequest{GroupId: g.id, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1,
		Topics: []wire.OffsetCommitRequestTopic{{Name: steadyTopic, Partitions: []wire.OffsetCommitRequestPartition{p}}}}
	resp, _ := k.askGroup(g.id, "admin commits", func(c *group.Coordinator) any { return c.OffsetCommit(9, req) }).(*wire.OffsetCommitResponse)
	if resp == nil || resp.Topics[0].Partitions[0].ErrorCode != wire.None {
		g.offsets[number].perhaps(offset)
		k.next()
		k.update()
		return
	}
	g.offsets[number].set(offset, k.w.now())
}

// offsetsOf asks for all offsets of a group.
func offsetsOf(c *group.Coordinator, id string) *wire.OffsetFetchResponse {
	return c.OffsetFetch(5, &wire.OffsetFetchRequest{
		GroupId: id, Topics: []wire.OffsetFetchRequestTopic{{Name: steadyTopic, PartitionIndexes: []int32{0, 1}}},
	})
}

func (k *keeper) list(g *keptGroup) {
	asked := k.w.now()
	resp, _ := k.askGroup(g.id, "admin lists", func(c *group.Coordinator) any { return offsetsOf(c, g.id) }).(*wire.OffsetFetchResponse)
	if resp == nil || resp.ErrorCode != wire.None {
		k.update()
		return
	}
	k.compare(g, resp, asked)
}

// compare is I12: offsets are neither lost nor invented, and those that were deleted are gone.
func (k *keeper) compare(g *keptGroup, resp *wire.OffsetFetchResponse, asked time.Duration) {
	for _, p := range resp.Topics[0].Partitions {
		if may := g.offsets[p.PartitionIndex]; p.ErrorCode == wire.None && !may.may(p.CommittedOffset, asked) {
			k.w.fail("I12 group offsets: %s has %d for partition %d at %v, it had %v", g.id, p.CommittedOffset, p.PartitionIndex, asked, may)
		}
	}
}

func (k *keeper) deleteOffset(g *keptGroup) {
	number, asked := int32(k.rng.IntN(2)), k.w.now()
	code := k.forget(g.id, number)
	switch code {
	case wire.None:
		g.offsets[number].set(noOffset, k.w.now())
	case wire.GroupIdNotFound:
		k.missing(g, asked)
	default:
		g.offsets[number].perhaps(noOffset)
		k.next()
		k.update()
	}
}

// forget deletes the offset of a partition.
func (k *keeper) forget(id string, number int32) wire.ErrorCode {
	req := &wire.OffsetDeleteRequest{
		GroupId: id, Topics: []wire.OffsetDeleteRequestTopic{
			{Name: steadyTopic, Partitions: []wire.OffsetDeleteRequestPartition{{PartitionIndex: number}}},
		},
	}
	resp, _ := k.askGroup(id, "admin deletes offsets", func(c *group.Coordinator) any {
		return c.OffsetDelete(req)
	}).(*wire.OffsetDeleteResponse)
	switch {
	case resp == nil:
		return wire.RequestTimedOut
	case resp.ErrorCode != wire.None:
		return resp.ErrorCode
	}
	return resp.Topics[0].Partitions[0].ErrorCode
}

// missing is called when a coordinator knows no such group. It must not have offsets.
func (k *keeper) missing(g *keptGroup, asked time.Duration) {
	for number, may := range g.offsets {
		if !may.may(noOffset, asked) {
			k.w.fail("I12 group offsets: %s is not there at %v, but had %v for partition %d", g.id, asked, may, number)
		}
	}
}

func (k *keeper) deleteGroup(g *keptGroup) {
	asked := k.w.now()
	switch code := k.remove(g.id); code {
	case wire.None:
		for i := range g.offsets {
			g.offsets[i].set(noOffset, k.w.now())
		}
	case wire.GroupIdNotFound:
		k.missing(g, asked)
	default:
		for i := range g.offsets {
			g.offsets[i].perhaps(noOffset)
		}
		k.next()
		k.update()
	}
}

// remove deletes a group.
func (s *script) remove(id string) wire.ErrorCode {
	resp, _ := s.askGroup(id, "admin deletes a group", func(c *group.Coordinator) any {
		return c.DeleteGroups(&wire.DeleteGroupsRequest{GroupsNames: []string{id}})
	}).(*wire.DeleteGroupsResponse)
	if resp == nil {
		return wire.RequestTimedOut
	}
	return resp.Results[0].ErrorCode
}

// trespass tries to delete the consumers' group, or an offset of theirs. They are several, so that never all of
// them have left.
func (k *keeper) trespass() {
	present := func() (n int) {
		for _, m := range k.c.consumers {
			if m.epoch > 0 && k.w.now()-m.alive < consumerSession/4 {
				n++
			}
		}
		return n
	}
	if present() < 2 {
		return
	}
	what := "the group"
	var code wire.ErrorCode
	if k.rng.IntN(2) == 0 {
		code = k.remove(consumersID)
	} else {
		what, code = "an offset", k.forget(consumersID, int32(k.rng.IntN(2)))
	}
	switch code {
	case wire.None:
		k.w.fail("I12 group offsets: %s of consumers that are there was deleted", what)
	case wire.NonEmptyGroup, wire.GroupSubscribedToTopic:
		k.denied++
	}
}

// check compares all groups at the end, also as whoever replays the log of any replica sees them.
func (k *keeper) check() {
	groups := func(p *process) *group.Coordinator { return p.groups }
	for number := range int32(2) {
		var mine []*keptGroup
		for _, g := range k.groups {
			if shard.PartitionOf(g.id, 2) == number {
				mine = append(mine, g)
			}
		}
		all, _ := sameOnReplicas(k.w, metadata.OffsetsTopic, number, groups,
			(*process).newGroups, func(c *group.Coordinator) (any, wire.ErrorCode) {
				var all []*wire.OffsetFetchResponse
				for _, g := range mine {
					resp := offsetsOf(c, g.id)
					if resp.ErrorCode != wire.None {
						return nil, resp.ErrorCode
					}
					if code := resp.Topics[0].Partitions[0].ErrorCode; code != wire.None {
						return nil, code
					}
					all = append(all, resp)
				}
				return all, wire.None
			}).([]*wire.OffsetFetchResponse)
		for i, resp := range all {
			k.compare(mine[i], resp, k.w.now()+staleAnswers)
		}
	}
}
