package simulator

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// offsetAdmin is an admin client that commits, lists and deletes the offsets of groups without members. If the outcome of a
// change is unknown, the change may still be applied later, so it switches to a new group. It also attempts deletions
// on a group with members, which must fail.
type offsetAdmin struct {
	script
	c      *clients
	groups []*trackedGroup // the last one is in use
	denied int             // number of rejected attempts on a group with members
}

// trackedGroup tracks the possible committed offsets of a group, for each partition of the steady topic.
type trackedGroup struct {
	id      string
	offsets [2]possibleOffsets
}

// possibleOffsets lists the past and possible offsets of a partition. noOffset means that none is committed.
type possibleOffsets []possibleOffset

type possibleOffset struct {
	offset int64
	until  time.Duration // time by which it was definitely superseded
}

const (
	noOffset = -1
	still    = time.Duration(math.MaxInt64)
)

// set records an offset that the coordinator has confirmed, which supersedes all earlier ones.
func (k *possibleOffsets) set(offset int64, now time.Duration) {
	for i := range *k {
		(*k)[i].until = min((*k)[i].until, now)
	}
	k.addPossible(offset)
}

// addPossible adds an offset whose commit has an unknown outcome.
func (k *possibleOffsets) addPossible(offset int64) { *k = append(*k, possibleOffset{offset, still}) }

// allows reports whether offset is a valid response to a request sent at the given time.
func (k possibleOffsets) allows(offset int64, sentAt time.Duration) bool {
	return slices.ContainsFunc(k, func(o possibleOffset) bool {
		return o.offset == offset && (o.until == still || o.until+staleResponseWindow > sentAt)
	})
}

func (c *clients) addOffsetAdmin() {
	k := &offsetAdmin{c: c}
	c.offsetAdmin = k
	c.perform(&k.script, k.run)
}

func (k *offsetAdmin) run() {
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
			k.tryForbiddenChange()
		}
		k.sleep(10*time.Millisecond, 120*time.Millisecond)
	}
}

// next switches to a new group.
func (k *offsetAdmin) next() {
	g := &trackedGroup{id: fmt.Sprint("kept-", len(k.groups))}
	for i := range g.offsets {
		g.offsets[i].addPossible(noOffset)
	}
	k.groups = append(k.groups, g)
}

func (k *offsetAdmin) commit(g *trackedGroup) {
	k.c.nextCommit++
	number, offset := int32(k.rng.IntN(2)), k.c.nextCommit
	p := wire.OffsetCommitRequestPartition{PartitionIndex: number, CommittedOffset: offset, CommittedLeaderEpoch: -1}
	req := &wire.OffsetCommitRequest{GroupId: g.id, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1,
		Topics: []wire.OffsetCommitRequestTopic{{Name: steadyTopic, Partitions: []wire.OffsetCommitRequestPartition{p}}}}
	resp, _ := k.callGroup(g.id, "admin commits", func(c *group.Coordinator) any {
		return c.OffsetCommit(9, req)
	}).(*wire.OffsetCommitResponse)
	if resp == nil || resp.Topics[0].Partitions[0].ErrorCode != wire.None {
		g.offsets[number].addPossible(offset)
		k.next()
		k.update()
		return
	}
	g.offsets[number].set(offset, k.w.now())
}

// offsetsOf fetches all offsets of a group.
func offsetsOf(c *group.Coordinator, id string) *wire.OffsetFetchResponse {
	return c.OffsetFetch(5, &wire.OffsetFetchRequest{
		GroupId: id, Topics: []wire.OffsetFetchRequestTopic{{Name: steadyTopic, PartitionIndexes: []int32{0, 1}}},
	})
}

func (k *offsetAdmin) list(g *trackedGroup) {
	sentAt := k.w.now()
	resp, _ := k.callGroup(g.id, "admin lists", func(c *group.Coordinator) any { return offsetsOf(c, g.id) }).(*wire.OffsetFetchResponse)
	if resp == nil || resp.ErrorCode != wire.None {
		k.update()
		return
	}
	k.compare(g, resp, sentAt)
}

// compare checks invariant I12: offsets are neither lost nor fabricated, and deleted offsets stay deleted.
func (k *offsetAdmin) compare(g *trackedGroup, resp *wire.OffsetFetchResponse, sentAt time.Duration) {
	for _, p := range resp.Topics[0].Partitions {
		if may := g.offsets[p.PartitionIndex]; p.ErrorCode == wire.None && !may.allows(p.CommittedOffset, sentAt) {
			k.w.fail("I12 group offsets: %s has offset %d for partition %d at %v, expected one of "+
				"%v", g.id, p.CommittedOffset, p.PartitionIndex, sentAt, may)
		}
	}
}

func (k *offsetAdmin) deleteOffset(g *trackedGroup) {
	number, sentAt := int32(k.rng.IntN(2)), k.w.now()
	code := k.deleteGroupOffset(g.id, number)
	switch code {
	case wire.None:
		g.offsets[number].set(noOffset, k.w.now())
	case wire.GroupIdNotFound:
		k.missing(g, sentAt)
	default:
		g.offsets[number].addPossible(noOffset)
		k.next()
		k.update()
	}
}

// deleteGroupOffset deletes the offset of a partition.
func (k *offsetAdmin) deleteGroupOffset(id string, number int32) wire.ErrorCode {
	req := &wire.OffsetDeleteRequest{
		GroupId: id, Topics: []wire.OffsetDeleteRequestTopic{
			{Name: steadyTopic, Partitions: []wire.OffsetDeleteRequestPartition{{PartitionIndex: number}}},
		},
	}
	resp, _ := k.callGroup(id, "admin deletes offsets", func(c *group.Coordinator) any {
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

// missing is called when the coordinator returns GROUP_ID_NOT_FOUND. It verifies that the group may have no offsets.
func (k *offsetAdmin) missing(g *trackedGroup, sentAt time.Duration) {
	for number, may := range g.offsets {
		if !may.allows(noOffset, sentAt) {
			k.w.fail("I12 group offsets: %s was not found at %v, but had %v for partition %d", g.id, sentAt, may, number)
		}
	}
}

func (k *offsetAdmin) deleteGroup(g *trackedGroup) {
	sentAt := k.w.now()
	switch code := k.remove(g.id); code {
	case wire.None:
		for i := range g.offsets {
			g.offsets[i].set(noOffset, k.w.now())
		}
	case wire.GroupIdNotFound:
		k.missing(g, sentAt)
	default:
		for i := range g.offsets {
			g.offsets[i].addPossible(noOffset)
		}
		k.next()
		k.update()
	}
}

// remove deletes a group.
func (s *script) remove(id string) wire.ErrorCode {
	resp, _ := s.callGroup(id, "admin deletes a group", func(c *group.Coordinator) any {
		return c.DeleteGroups(&wire.DeleteGroupsRequest{GroupsNames: []string{id}})
	}).(*wire.DeleteGroupsResponse)
	if resp == nil {
		return wire.RequestTimedOut
	}
	return resp.Results[0].ErrorCode
}

// tryForbiddenChange attempts to delete the consumer group or one of its offsets, which must be rejected. It requires two live
// members, so that the group cannot be empty.
func (k *offsetAdmin) tryForbiddenChange() {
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
		what, code = "an offset", k.deleteGroupOffset(consumersID, int32(k.rng.IntN(2)))
	}
	switch code {
	case wire.None:
		k.w.fail("I12 group offsets: %s was deleted although the group has members", what)
	case wire.NonEmptyGroup, wire.GroupSubscribedToTopic:
		k.denied++
	}
}

// check verifies the final offsets of all groups, both on the coordinator and by replaying each replica's log.
func (k *offsetAdmin) check() {
	groups := func(p *process) *group.Coordinator { return p.groups }
	for number := range int32(2) {
		var mine []*trackedGroup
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
			k.compare(mine[i], resp, k.w.now()+staleResponseWindow)
		}
	}
}
