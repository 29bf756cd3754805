package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// uniformAssignor balances the number of partitions per member to within one, as far as the subscriptions allow. It is
// sticky: members keep their previous partitions, preferring those with a replica in their rack if they must give some
// up. Unassigned partitions also go first to members in the rack of a replica.
type uniformAssignor struct{}

func (uniformAssignor) assign(input *assignorInput) map[string]assignment {
	builder := &uniformBuilder{
		in:      input,
		parts:   make([][]assignedPartition, len(input.members)),
		taken:   map[topicPartition]struct{}{},
		byTopic: map[wire.UUID][]*peers{},
	}
	builder.findPeers()

	for _, p := range builder.peers {
		builder.keep(p)
	}
	builder.assignByRack()
	builder.assignRemaining()

	// A move can make another one possible, so repeat until nothing moves.
	for len(builder.peers) > 1 && builder.rebalance() {
	}

	targets := make(map[string]assignment, len(input.members))
	for i := range input.members {
		targets[input.members[i].id] = newAssignment(builder.parts[i])
	}
	return targets
}

// uniformBuilder is an assignment in progress. Members are identified by their index in the input.
type uniformBuilder struct {
	in    *assignorInput
	parts [][]assignedPartition // by member
	taken map[topicPartition]struct{}
	// peers has one entry per distinct subscription. Most groups have only one.
	peers   []*peers
	byTopic map[wire.UUID][]*peers
}

// peers is a set of members with the same subscription.
type peers struct {
	topics  []wire.UUID
	members []int
	quota   int // partitions per member, ignoring other subscriptions to the same topics
	// byCount buckets the members by their partition count. Entries whose count has changed are skipped lazily.
	byCount [][]int
	least   int // no bucket below this one has a member
}

// findPeers groups the members by subscription. It omits members without topics.
func (u *uniformBuilder) findPeers() {
	for i := range u.in.members {
		topics := u.in.members[i].topics
		if len(topics) == 0 {
			continue
		}

		// An equal subscription has the same first topic, so only the entries of that topic are searched.
		at := slices.IndexFunc(u.byTopic[topics[0]], func(p *peers) bool { return slices.Equal(p.topics, topics) })
		if at < 0 {
			at = len(u.byTopic[topics[0]])
			p := &peers{topics: topics}
			u.peers = append(u.peers, p)
			for _, topic := range topics {
				u.byTopic[topic] = append(u.byTopic[topic], p)
			}
		}

		p := u.byTopic[topics[0]][at]
		p.members = append(p.members, i)
	}
}

// keep lets each member retain its previous partitions, up to the quota. If the partitions do not divide evenly, as
// many members as the remainder may retain one more.
func (u *uniformBuilder) keep(set *peers) {
	total := 0
	for _, topic := range set.topics {
		total += int(u.in.topics[topic].partitions)
	}
	set.quota = total / len(set.members)
	extra := total % len(set.members)

	for _, i := range set.members {
		mem := &u.in.members[i]
		// Only a member that may have to give up partitions needs them in order of preference.
		had := mem.previous
		if mem.rack != "" && len(had) > set.quota {
			had = u.sortRackLocalFirst(had, mem.rack)
		}

		for _, previous := range had {
			if len(u.parts[i]) > set.quota || (len(u.parts[i]) == set.quota && extra == 0) {
				break
			}

			_, subscribed := slices.BinarySearchFunc(set.topics, previous.topic, compareIDs)
			_, taken := u.taken[previous.topicPartition] // previous assignments can overlap, as in a share group
			if subscribed && !taken && previous.number < u.in.topics[previous.topic].partitions {
				u.assignTo(i, previous.topicPartition)
			}
		}

		if len(u.parts[i]) > set.quota {
			extra--
		}
	}
}

// sortRackLocalFirst reorders the partitions so that those with a replica in the rack come first.
func (u *uniformBuilder) sortRackLocalFirst(had assignment, rack string) assignment {
	sorted, far := make(assignment, 0, len(had)), assignment(nil)
	for _, p := range had {
		if slices.Contains(u.racksOf(p.topicPartition), rack) {
			sorted = append(sorted, p)
		} else {
			far = append(far, p)
		}
	}
	return append(sorted, far...)
}

// racksOf returns the racks of a partition's replicas, or nil if they are unknown.
func (u *uniformBuilder) racksOf(p topicPartition) []string {
	if racks := u.in.topics[p.topic].racks; int(p.number) < len(racks) {
		return racks[p.number]
	}
	return nil
}

func (u *uniformBuilder) assignTo(member int, p topicPartition) {
	u.taken[p] = struct{}{}
	u.parts[member] = append(u.parts[member], assignedPartition{p, 0})
}

// eachUnassigned calls fn for each unassigned partition.
func (u *uniformBuilder) eachUnassigned(fn func(p topicPartition, racks []string)) {
	for _, id := range u.in.sortedTopics() {
		topic := u.in.topics[id]
		for number := range topic.partitions {
			p := topicPartition{id, number}
			if _, taken := u.taken[p]; taken {
				continue
			}
			fn(p, u.racksOf(p))
		}
	}
}

// assignByRack assigns unassigned partitions to members that are in the rack of a replica and below their quota.
func (u *uniformBuilder) assignByRack() {
	type place struct {
		p    *peers
		rack string
	}
	inRack := map[place][]int{} // the members that are below their quota
	for _, p := range u.peers {
		for _, i := range p.members {
			if rack := u.in.members[i].rack; rack != "" && len(u.parts[i]) < p.quota {
				inRack[place{p, rack}] = append(inRack[place{p, rack}], i)
			}
		}
	}
	if len(inRack) == 0 {
		return
	}

	u.eachUnassigned(func(p topicPartition, racks []string) {
		for _, rack := range racks {
			for _, peers := range u.byTopic[p.topic] {
				at := place{peers, rack}
				members := inRack[at]
				if len(members) == 0 {
					continue
				}

				// Assign round-robin, so that no member gets all partitions of one topic.
				i := members[0]
				u.assignTo(i, p)
				members = members[1:]
				if len(u.parts[i]) < peers.quota {
					members = append(members, i)
				}
				inRack[at] = members
				return
			}
		}
	})
}

// assignRemaining gives each unassigned partition to the subscriber with the fewest partitions.
func (u *uniformBuilder) assignRemaining() {
	// A bucket is a stack, so the members are queued in reverse for the first one to be served first.
	for _, p := range u.peers {
		for _, i := range slices.Backward(p.members) {
			u.queue(p, i)
		}
	}

	u.eachUnassigned(func(p topicPartition, _ []string) {
		if peers, i := u.leastLoaded(p.topic); peers != nil {
			u.assignTo(i, p)
			u.queue(peers, i)
		}
	})
}

// queue adds the member to the bucket for its current partition count.
func (u *uniformBuilder) queue(p *peers, i int) {
	n := len(u.parts[i])
	for len(p.byCount) <= n {
		p.byCount = append(p.byCount, nil)
	}
	p.byCount[n] = append(p.byCount[n], i)
	p.least = min(p.least, n)
}

// leastLoaded returns the subscriber of a topic that has the fewest partitions.
func (u *uniformBuilder) leastLoaded(topic wire.UUID) (*peers, int) {
	var best *peers
	member := -1
	for _, p := range u.byTopic[topic] {
		if i := p.leastLoaded(u); best == nil || len(u.parts[i]) < len(u.parts[member]) {
			best, member = p, i
		}
	}
	return best, member
}

// leastLoaded returns the member with the fewest partitions, and drops the outdated entries that it passes.
func (p *peers) leastLoaded(u *uniformBuilder) int {
	for {
		queue := p.byCount[p.least]
		if len(queue) == 0 {
			p.least++
			continue
		}

		i := queue[len(queue)-1]
		if len(u.parts[i]) == p.least {
			return i
		}
		p.byCount[p.least] = queue[:len(queue)-1]
	}
}

// rebalance moves partitions to members that have at least two fewer, and reports whether it moved any. Such an imbalance
// is only possible between members with different subscriptions.
func (u *uniformBuilder) rebalance() bool {
	moved := false
	for _, set := range u.peers {
		for _, i := range set.members {
			for k := 0; k < len(u.parts[i]); k++ {
				part := u.parts[i][k]
				recipientSet, recipient := u.leastLoaded(part.topic)
				if len(u.parts[recipient])+1 >= len(u.parts[i]) {
					continue
				}

				u.parts[i] = slices.Delete(u.parts[i], k, k+1)
				u.parts[recipient] = append(u.parts[recipient], part)
				u.queue(set, i)
				u.queue(recipientSet, recipient)
				moved = true
				k-- // the next partition has moved into this position
			}
		}
	}
	return moved
}
