package share

import (
	"cmp"
	"math"
	"slices"
)

// stateBatch is a range of offsets with the same delivery state and count, like Kafka's PersisterStateBatch.
type stateBatch struct {
	first, last int64
	state       int8
	count       int16 // delivery count
}

// outranks reports whether r supersedes o where they overlap. The higher delivery count wins, then the later state, so
// the merge result does not depend on arrival order.
func (r *stateBatch) outranks(o *stateBatch) bool {
	return cmp.Or(cmp.Compare(r.count, o.count), cmp.Compare(r.state, o.state)) > 0
}

// stateBatches is a sorted list of non-overlapping batches in which adjacent ones differ.
type stateBatches []stateBatch

// push appends a batch that starts after the last one, merging the two if possible. It takes the state and count from like, and ignores
// an empty range.
func (list stateBatches) push(first, last int64, like *stateBatch) stateBatches {
	if first > last {
		return list
	}
	if n := len(list); n > 0 && list[n-1].last == first-1 && list[n-1].state == like.state && list[n-1].count == like.count {
		list[n-1].last = last
		return list
	}
	return append(list, stateBatch{first: first, last: last, state: like.state, count: like.count})
}

// merge adds a batch that may overlap existing ones. It modifies list in place.
func (list stateBatches) merge(added stateBatch) stateBatches {
	added.first, added.last = max(added.first, 0), min(added.last, math.MaxInt64-1) // clamp to valid offsets, so that last+1 cannot overflow
	if added.first > added.last {
		return list
	}

	// Replace all batches that overlap or are adjacent to the new one.
	from, _ := slices.BinarySearchFunc(list, added.first, func(x stateBatch, first int64) int {
		if x.last < first-1 {
			return -1
		}
		return 1
	})
	to := from
	for to < len(list) && list[to].first-1 <= added.last {
		to++
	}
	if from == to {
		return slices.Insert(list, from, added)
	}

	parts := make(stateBatches, 0, to-from+2)
	next := added.first // next offset of added to place
	for i := range list[from:to] {
		old := &list[from+i]
		// First come the part of old before added, and the part of added before old. Either may be empty.
		parts = parts.push(old.first, min(old.last, added.first-1), old)
		parts = parts.push(next, min(old.first-1, added.last), &added)

		overlapFirst, overlapLast := max(old.first, added.first), min(old.last, added.last)
		if old.outranks(&added) {
			parts = parts.push(overlapFirst, overlapLast, old)
		} else {
			parts = parts.push(overlapFirst, overlapLast, &added)
		}
		next = max(next, overlapLast+1)

		// If old extends beyond added, the rest of added and the rest of old follow.
		if old.first > added.last || old.last > added.last {
			parts = parts.push(next, added.last, &added)
			next = max(next, added.last+1)
			parts = parts.push(max(old.first, added.last+1), old.last, old)
		}
	}

	parts = parts.push(next, added.last, &added)
	return slices.Replace(list, from, to, parts...)
}

// from drops the offsets below start. A negative start drops nothing. It modifies list in place.
func (list stateBatches) from(start int64) stateBatches {
	n := 0
	for n < len(list) && list[n].last < start {
		n++
	}
	list = slices.Delete(list, 0, n)
	if len(list) > 0 {
		list[0].first = max(list[0].first, start)
	}
	return list
}
