package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// simpleAssignor is the assignor for share groups. It works like uniformAssignor, but if there are more members than
// partitions, members share partitions so that each has at least one.
type simpleAssignor struct{}

func (simpleAssignor) assign(in *assignorInput) map[string]assignment {
	targets := uniformAssignor{}.assign(in)

	counts := map[topicPartition]int{} // number of members that each partition is assigned to
	for _, target := range targets {
		for _, p := range target {
			counts[p.topicPartition]++
		}
	}

	idle := map[int]bool{}
	for i := range in.members {
		idle[i] = len(targets[in.members[i].id]) == 0
	}

	// The first pass lets idle members keep a previous partition; the second assigns the rest.
	for _, keeps := range []bool{true, false} {
		for i := range in.members {
			if !idle[i] {
				continue
			}
			mem := &in.members[i]
			p, ok := leastShared(in, mem.topics, counts)

			// A previous partition is kept only if that is as good for the balance as the least shared one.
			if ok && keeps {
				most := counts[p]
				at := slices.IndexFunc(mem.previous, func(had assignedPartition) bool {
					_, wanted := slices.BinarySearchFunc(mem.topics, had.topic, compareIDs)
					return wanted && had.number < in.topics[had.topic].partitions && counts[had.topicPartition] <= most
				})
				if at < 0 {
					continue
				}
				p = mem.previous[at].topicPartition
			}

			if ok {
				targets[mem.id], idle[i] = assignment{{p, 0}}, false
				counts[p]++
			}
		}
	}
	return targets
}

// leastShared returns the partition of the given topics that is assigned to the fewest members.
func leastShared(in *assignorInput, topics []wire.UUID, counts map[topicPartition]int) (best topicPartition, ok bool) {
	for _, id := range topics {
		for number := range in.topics[id].partitions {
			if p := (topicPartition{id, number}); !ok || counts[p] < counts[best] {
				best, ok = p, true
			}
		}
	}
	return best, ok
}
