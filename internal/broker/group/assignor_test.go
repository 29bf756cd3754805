package group

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// randomGroup returns a group with random subscriptions, old targets and racks.
func randomGroup(rng *rand.Rand) *assignorInput {
	in := &assignorInput{topics: map[wire.UUID]assignorTopic{}}
	var ids []wire.UUID
	for i := range 1 + rng.IntN(4) {
		id := wire.UUID{15: byte(i + 1)}
		topic := assignorTopic{partitions: int32(1 + rng.IntN(12))}
		for range topic.partitions {
			topic.racks = append(topic.racks, []string{fmt.Sprint("r", rng.IntN(3)), fmt.Sprint("r", rng.IntN(3))})
		}
		in.topics[id] = topic
		ids = append(ids, id)
	}
	same := rng.IntN(2) == 0
	taken := map[topicPartition]bool{}
	for i := range 1 + rng.IntN(8) {
		s := subscriber{id: fmt.Sprint("m", i), rack: fmt.Sprint("r", rng.IntN(4))}
		for _, id := range ids {
			if same || rng.IntN(2) == 0 {
				s.topics = append(s.topics, id)
			}
			for number := range in.topics[id].partitions + 1 { // includes one partition that no longer exists
				if p := (topicPartition{id, number}); !taken[p] && rng.IntN(4) == 0 {
					taken[p] = true
					s.previous = append(s.previous, assignedPartition{p, 0})
				}
			}
		}
		in.members = append(in.members, s)
	}
	for _, id := range ids {
		if !slices.ContainsFunc(in.members, func(s subscriber) bool { return slices.Contains(s.topics, id) }) {
			delete(in.topics, id)
		}
	}
	in.sort()
	return in
}

// TestAssignors verifies that every subscribed partition is assigned to exactly one subscriber and that the result is
// deterministic. With equal subscriptions, the uniform assignor must also be balanced and stable.
func TestAssignors(t *testing.T) {
	for seed := range uint64(2_000) {
		in := randomGroup(rand.New(rand.NewPCG(seed, 1)))
		for name, a := range assignors {
			targets := a.assign(in)
			if again := a.assign(in); fmt.Sprint(again) != fmt.Sprint(targets) {
				t.Fatalf("seed %d: %s gives %v, then %v", seed, name, targets, again)
			}
			checkTargets(t, fmt.Sprintf("seed %d, %s", seed, name), in, targets, name == "uniform")
		}
	}
}

func checkTargets(t *testing.T, what string, in *assignorInput, targets map[string]assignment, even bool) {
	t.Helper()
	holder := map[topicPartition]string{}
	wanted := map[wire.UUID]bool{}
	least, most, equal := 1<<30, 0, true
	for i := range in.members {
		m := &in.members[i]
		target := targets[m.id]
		if !slices.IsSortedFunc(target, compareAssigned) {
			t.Fatalf("%s: not sorted: %v", what, target)
		}
		for _, p := range target {
			if other := holder[p.topicPartition]; other != "" {
				t.Fatalf("%s: %s has %v, which is also assigned to %q", what, m.id, p, other)
			}
			if !slices.Contains(m.topics, p.topic) {
				t.Fatalf("%s: %s has %v, but subscribes to %v", what, m.id, p, m.topics)
			}
			if count := in.topics[p.topic].partitions; p.number >= count {
				t.Fatalf("%s: %s has %v, but the topic has %d partitions", what, m.id, p, count)
			}
			holder[p.topicPartition] = m.id
		}
		for _, id := range m.topics {
			wanted[id] = true
		}
		least, most = min(least, len(target)), max(most, len(target))
		equal = equal && slices.Equal(m.topics, in.members[0].topics)
	}
	for id := range wanted {
		for number := range in.topics[id].partitions {
			if holder[topicPartition{id, number}] == "" {
				t.Fatalf("%s: %v-%d is unassigned", what, id, number)
			}
		}
	}
	if !even || !equal {
		return
	}
	if most > least+1 {
		t.Fatalf("%s: from %d to %d partitions for members with the same topics", what, least, most)
	}
	next := *in
	next.members = slices.Clone(in.members)
	for i := range next.members {
		next.members[i].previous = targets[next.members[i].id]
	}
	if again := (uniformAssignor{}).assign(&next); fmt.Sprint(again) != fmt.Sprint(targets) {
		t.Fatalf("%s: without a change %v becomes %v", what, targets, again)
	}
}

// Partitions go to members in the rack of a replica, as long as the assignment stays balanced.
func TestUniformPrefersRacks(t *testing.T) {
	id := wire.UUID{15: 1}
	in := &assignorInput{
		topics:  map[wire.UUID]assignorTopic{id: {partitions: 4, racks: [][]string{{"b"}, {"a"}, {"b"}, {"a"}}}},
		members: []subscriber{{id: "1", rack: "a", topics: []wire.UUID{id}}, {id: "2", rack: "b", topics: []wire.UUID{id}}},
	}
	targets := uniformAssignor{}.assign(in)
	if got := fmt.Sprint(targets["1"].numbers(), targets["2"].numbers()); got != "[1 3] [0 2]" {
		t.Errorf("racks a and b have %s", got)
	}
	// The first member owned all partitions and loses those in other racks.
	in.members[1].previous, in.members[0].previous = newAssignment([]assignedPartition{
		{topicPartition{id, 0}, 0}, {topicPartition{id, 1}, 0}, {topicPartition{id, 2}, 0}, {topicPartition{id, 3}, 0},
	}), nil
	targets = uniformAssignor{}.assign(in)
	if got := fmt.Sprint(targets["1"].numbers(), targets["2"].numbers()); got != "[1 3] [0 2]" {
		t.Errorf("after a second member joined, racks a and b have %s", got)
	}
}

func TestRangeCoPartitionsTopics(t *testing.T) {
	one, two := wire.UUID{15: 1}, wire.UUID{15: 2}
	topics := []wire.UUID{one, two}
	in := &assignorInput{topics: map[wire.UUID]assignorTopic{one: {partitions: 5}, two: {partitions: 5}}}
	for _, id := range []string{"a", "b", "c"} {
		in.members = append(in.members, subscriber{id: id, topics: topics})
	}
	targets := rangeAssignor{}.assign(in)
	if got := fmt.Sprint(targets["a"].numbers(), targets["b"].numbers(), targets["c"].numbers()); got != "[0 1 0 1] [2 3 2 3] [4 4]" {
		t.Error(got)
	}
}

// BenchmarkUniform assigns 10,000 partitions to 10,000 members, moving half of them.
func BenchmarkUniform(b *testing.B) {
	id, n := wire.UUID{15: 1}, 10_000
	in := &assignorInput{topics: map[wire.UUID]assignorTopic{id: {partitions: int32(n)}}}
	for i := range n {
		m := subscriber{id: fmt.Sprintf("m%05d", i), topics: []wire.UUID{id}}
		if i%2 == 0 {
			m.previous = assignment{{topicPartition{id, int32(i)}, 0}}
		}
		in.members = append(in.members, m)
	}
	for b.Loop() {
		uniformAssignor{}.assign(in)
	}
}
