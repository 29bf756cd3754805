package group

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// assignor distributes the partitions of the subscribed topics among the members. It is a pure function of its input.
type assignor interface {
	assign(in *assignorInput) map[string]assignment
}

// assignors maps the names of Kafka's server-side assignors to their implementations.
var assignors = map[string]assignor{"uniform": uniformAssignor{}, "range": rangeAssignor{}}

// assignorInput is the input of an assignor: the sorted members and all subscribed topics.
type assignorInput struct {
	members []subscriber
	topics  map[wire.UUID]assignorTopic
}

// subscriber is a member of the group.
type subscriber struct {
	id, instance, rack string
	topics             []wire.UUID // sorted
	previous           assignment  // the previous target assignment
}

type assignorTopic struct {
	partitions int32
	// racks lists the racks of each partition's replicas. It is nil if they are unknown.
	racks [][]string
}

// sort puts static members first, ordered by instance ID, so that a member that rejoins with a new member ID keeps its
// position.
func (in *assignorInput) sort() {
	slices.SortFunc(in.members, func(a, b subscriber) int {
		if (a.instance == "") != (b.instance == "") {
			return cmp.Compare(b.instance, a.instance) // reversed, so that the empty instance ID comes last
		}
		return cmp.Or(cmp.Compare(a.instance, b.instance), cmp.Compare(a.id, b.id))
	})
}

// sortedTopics returns the topic IDs in ascending order.
func (in *assignorInput) sortedTopics() []wire.UUID {
	ids := make([]wire.UUID, 0, len(in.topics))
	for id := range in.topics {
		ids = append(ids, id)
	}
	slices.SortFunc(ids, compareIDs)
	return ids
}

func compareIDs(a, b wire.UUID) int { return bytes.Compare(a[:], b[:]) }

// rangeAssignor gives each subscriber of a topic a contiguous range of its partitions. Members with the same
// subscription get the same partition numbers of each topic (co-partitioning), which joins require.
type rangeAssignor struct{}

func (rangeAssignor) assign(input *assignorInput) map[string]assignment {
	subscribers := map[wire.UUID][]int{}
	for i := range input.members {
		for _, topic := range input.members[i].topics {
			subscribers[topic] = append(subscribers[topic], i)
		}
	}

	// assignorInput lists only topics that have a subscriber, so the divisor is never 0.
	parts := make([][]assignedPartition, len(input.members))
	for _, topic := range input.sortedTopics() {
		next, members := int32(0), subscribers[topic]
		partitions := input.topics[topic].partitions
		quota, extra := partitions/int32(len(members)), int(partitions)%len(members)
		for i, member := range members {
			end := next + quota
			if i < extra {
				end++
			}
			for ; next < end; next++ {
				parts[member] = append(parts[member], assignedPartition{topicPartition{topic, next}, 0})
			}
		}
	}

	targets := make(map[string]assignment, len(parts))
	for i := range input.members {
		targets[input.members[i].id] = parts[i] // already sorted by topic and partition
	}
	return targets
}
