package group

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// topicPartition identifies a partition by topic ID, so that a recreated topic is distinct from the deleted one.
type topicPartition struct {
	topic  wire.UUID
	number int32
}

func (p topicPartition) compare(o topicPartition) int {
	if c := bytes.Compare(p.topic[:], o.topic[:]); c != 0 {
		return c
	}
	return cmp.Compare(p.number, o.number)
}

// assignedPartition is a partition in a member's current or target assignment.
type assignedPartition struct {
	topicPartition
	// since is the member epoch in which the partition was assigned (KIP-1251). It is 0 in a target assignment.
	since int32
}

// assignment is an immutable set of partitions, sorted by topic ID and partition number.
type assignment []assignedPartition

func compareAssigned(a, b assignedPartition) int { return a.compare(b.topicPartition) }

// has reports whether the partition is in the set.
func (a assignment) has(p topicPartition) bool {
	_, found := a.find(p)
	return found
}

// find returns the partition with the epoch in which it was assigned.
func (a assignment) find(p topicPartition) (assignedPartition, bool) {
	i, found := slices.BinarySearchFunc(a, p, func(x assignedPartition, p topicPartition) int { return x.compare(p) })
	if !found {
		return assignedPartition{}, false
	}
	return a[i], true
}

// split returns the partitions for which keep is true, and the others.
func (a assignment) split(keep func(p topicPartition) bool) (kept, others assignment) {
	for _, p := range a {
		if keep(p.topicPartition) {
			kept = append(kept, p)
		} else {
			others = append(others, p)
		}
	}
	return kept, others
}

// with returns the union of a and more, which must be disjoint.
func (a assignment) with(more assignment) assignment {
	if len(more) == 0 {
		return a
	}
	both := slices.Concat(a, more)
	slices.SortFunc(both, compareAssigned)
	return both
}

// same reports whether both sets have the same partitions.
func (a assignment) same(b assignment) bool {
	return slices.EqualFunc(a, b, func(x, y assignedPartition) bool { return x.topicPartition == y.topicPartition })
}

// topics calls yield for each topic with its partitions.
func (a assignment) topics(yield func(topic wire.UUID, partitions assignment) bool) {
	for from := 0; from < len(a); {
		to := from + 1
		for to < len(a) && a[to].topic == a[from].topic {
			to++
		}
		if !yield(a[from].topic, a[from:to]) {
			return
		}
		from = to
	}
}

// numbers returns the partition numbers.
func (a assignment) numbers() []int32 {
	n := make([]int32, len(a))
	for i := range a {
		n[i] = a[i].number
	}
	return n
}

// newAssignment sorts the partitions and removes duplicates.
func newAssignment(partitions []assignedPartition) assignment {
	slices.SortFunc(partitions, compareAssigned)
	return slices.CompactFunc(partitions, func(a, b assignedPartition) bool { return a.topicPartition == b.topicPartition })
}
