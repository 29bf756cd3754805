package group

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// simpleAssignor is the assignor for share groups. It works like uniformAssignor, but if there are more members than
// partitions, members share partitions so that each has at least one.
type simpleAssignor struct{}

func (simpleAssignor) assign(input *assignorInput) map[string]assignment {
	targets := uniformAssignor{}.assign(input)

	counts := map[topicPartition]int{} // number of members that each partition is assigned to
	for _, target := range targets {
		for _, p := range target {
			counts[p.topicPartition]++
		}
	}

	idle := map[int]bool{}
	for i := range input.members {
		idle[i] = len(targets[input.members[i].id]) == 0
	}

	// The first pass lets idle members keep a previous partition; the second assigns the rest.
	for _, keepPrevious := range []bool{true, false} {
		for i := range input.members {
			if !idle[i] {
				continue
			}
			mem := &input.members[i]
			partition, ok := leastShared(input, mem.topics, counts)
			if !ok {
				continue // its topics have no partitions
			}

			// A previous partition is kept only if that is as good for the balance as the least shared one.
			if keepPrevious {
				fewest := counts[partition]
				at := slices.IndexFunc(mem.previous, func(had assignedPartition) bool {
					_, subscribed := slices.BinarySearchFunc(mem.topics, had.topic, compareIDs)
					return subscribed && had.number < input.topics[had.topic].partitions && counts[had.topicPartition] <= fewest
				})
				if at < 0 {
					continue
				}
				partition = mem.previous[at].topicPartition
			}

			targets[mem.id] = assignment{{partition, 0}}
			idle[i] = false
			counts[partition]++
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
