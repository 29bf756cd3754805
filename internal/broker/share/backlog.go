package share

import (
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/memory"
)

// A blocked record is only an offset in the backlog of its key. records.ranges hides it: there it looks complete and stored, so that it
// merges with its neighbors, and the cost of a request does not depend on how many are blocked. Two rules keep it from being lost:
//
//   - A hidden offset is never in an unwritten range, so no write covers it.
//   - compact reveals the successors of complete heads before it advances the start offset.

const (
	// maxBlocked is the number of blocked records beyond which a partition reads no more keys. The coordinator stores up to 20 bytes for
	// each, in one record of at most shard.MaxBatchBytes.
	maxBlocked = 300_000
	// blockedBytes is charged for each blocked record. It covers its offset, and its stored range in a coordinator, which has no budget
	// of its own.
	blockedBytes = 48
	// maxAheadBytes limits the entries of one backlog.
	maxAheadBytes = 64 << 10
)

// backlog has the blocked records of a key that has a head.
type backlog struct {
	offsets []int64
	shifted int // the number of offsets that were removed from the front of the slice's array
	// ahead has the entries of the first offsets. Any other record is read again once it is the head.
	ahead []keyEntry

	retries keyRetries
}

// blockedTotals describes all backlogs of an index.
type blockedTotals struct {
	records int
	// shown has the blocked offsets that are not hidden, because they were delivered before the group had an order, or are being skipped.
	shown map[int64]bool
	// charged is what each account pays for the offsets.
	charged map[*memory.Account]int64
}

// release removes n records from the totals, and releases their memory.
func (t *blockedTotals) release(n int) {
	t.records -= n
	left := int64(n) * blockedBytes
	for account, bytes := range t.charged {
		released := min(bytes, left)
		account.Release(released)
		t.charged[account] -= released
		left -= released
	}
}

// block appends a record to a backlog, and reports whether it must be hidden. The entry's account must have been charged blockedBytes.
func (r *records) block(b *backlog, e keyEntry) (hide bool) {
	totals := &r.keys.blocked
	b.offsets = append(b.offsets, e.offset)
	totals.records++
	totals.charged[e.account] += blockedBytes
	r.keys.keepAhead(b, e)

	// Hiding a record that was delivered would lose its lock or its delivery count.
	if i := r.find(e.offset); i < len(r.ranges) {
		if s := &r.ranges[i]; s.state != available || s.count > 0 || s.unwritten {
			totals.shown[e.offset] = true
			return false
		}
	}
	return true
}

// keepAhead keeps an entry if it is the first that a backlog lacks, and releases it otherwise. The keys share half of the memory for
// copies evenly, so that a stuck one takes little of it. b may be nil.
func (x *keyIndex) keepAhead(b *backlog, e keyEntry) {
	if b != nil && len(b.ahead) < len(b.offsets) && b.offsets[len(b.ahead)] == e.offset {
		if limit := min(maxCopiedBytes/2/len(x.backlogs), maxAheadBytes); (len(b.ahead)+1)*int(e.size()) <= limit {
			b.ahead = append(b.ahead, e)
			x.count(&e)
			return
		}
	}
	e.account.Release(e.size())
}

// dropAhead releases the entries of a backlog, which may be nil.
func (x *keyIndex) dropAhead(b *backlog) {
	if b == nil {
		return
	}
	for i := range b.ahead {
		x.forget(&b.ahead[i])
	}
	b.ahead = nil
}

// shift removes the first record from the backlog of a key, and returns it as the key's head. wasHidden is false if the ranges have its
// true state.
func (x *keyIndex) shift(key uint64, b *backlog) (head keyEntry, wasHidden bool) {
	head = keyEntry{offset: b.offsets[0], key: key, hasKey: true, batchCount: unread}
	if len(b.ahead) > 0 {
		head, b.ahead[0] = b.ahead[0], keyEntry{}
		b.ahead = b.ahead[1:]
	}
	head.backlog = b

	b.offsets = b.offsets[1:]
	if b.shifted++; b.shifted > len(b.offsets) { // only the remaining offsets are charged
		b.offsets, b.shifted = slices.Clone(b.offsets), 0
	}
	x.blocked.release(1)

	wasHidden = !x.blocked.shown[head.offset]
	delete(x.blocked.shown, head.offset)
	return head, wasHidden
}

// countBlocked returns the number of blocked records at or after an offset that are hidden, and that the ranges show as available. It first
// updates the index, because the successors of complete records would otherwise still count.
func (r *records) countBlocked(from int64) (hidden, shown int64) {
	if r.keys == nil {
		return 0, 0
	}

	r.updateKeys()
	for _, b := range r.keys.backlogs {
		before, _ := slices.BinarySearch(b.offsets, from)
		hidden += int64(len(b.offsets) - before)
	}
	for offset := range r.keys.blocked.shown {
		if offset < from {
			continue
		}
		hidden--
		if r.ranges[r.find(offset)].state == available {
			shown++
		}
	}
	return hidden, shown
}

// hidden returns the number of records that the ranges show as complete although they are not.
func (r *records) hidden() int64 {
	if r.keys == nil {
		return 0
	}
	return int64(r.keys.blocked.records - len(r.keys.blocked.shown))
}

// hide gives sorted offsets the state that completed ones have once they are stored; see forgetOutcomes.
func (r *records) hide(offsets []int64) { r.setRuns(offsets, acknowledged, math.MaxInt16) }

// reveal makes sorted hidden offsets available.
func (r *records) reveal(offsets []int64) { r.setRuns(offsets, available, 0) }

// setRuns sets the state and the delivery count of sorted offsets. The caller must call compact afterwards.
func (r *records) setRuns(offsets []int64, to state, count int16) {
	for len(offsets) > 0 {
		n := 1
		for n < len(offsets) && offsets[n] == offsets[0]+int64(n) {
			n++
		}

		r.extend(offsets[n-1] + 1)
		r.change(offsets[0], offsets[n-1], func(s *offsetRange) {
			*s = offsetRange{first: s.first, last: s.last, state: to, count: count}
		})
		offsets = offsets[n:]
	}
}

// revealAll makes all hidden records available, because the group no longer has an order.
func (r *records) revealAll() {
	var all []int64
	for _, b := range r.keys.backlogs {
		all = append(all, b.offsets...)
	}
	slices.Sort(all)
	r.reveal(slices.DeleteFunc(all, func(offset int64) bool { return r.keys.blocked.shown[offset] }))
}

// dropMissing archives the known records in [from, end) that are not among those found there, because retention or compaction has removed
// them. A record that is held stays, and goes on blocking its key. The caller must call compact afterwards.
func (r *records) dropMissing(found []keyEntry, from, end int64) {
	gaps := map[int]bool{} // by the position in found before which they lie
	isMissing := func(offset int64) bool {
		i, exists := findEntry(found, offset)
		gaps[i] = gaps[i] || !exists
		return !exists && !r.keys.blocked.shown[offset]
	}
	for _, head := range r.keys.entries {
		if from <= head.offset && head.offset < end {
			isMissing(head.offset)
		}
		if head.backlog != nil {
			r.keys.removeBlocked(head.backlog, from, end, isMissing)
		}
	}

	// The gaps no longer have hidden records, so they can be written as a whole.
	for i := range len(found) + 1 {
		if !gaps[i] {
			continue
		}
		first, last := from, end-1
		if i > 0 {
			first = found[i-1].offset + 1
		}
		if i < len(found) {
			last = found[i].offset - 1
		}

		r.skip(first, last)
		r.change(first, last, func(s *offsetRange) {
			if s.state.terminal() {
				s.count = 0 // makes forgetOutcomes have it written
			}
		})
	}
}

// removeBlocked removes the offsets in [from, end) that match from a backlog.
func (x *keyIndex) removeBlocked(b *backlog, from, end int64, matches func(offset int64) bool) {
	i, _ := slices.BinarySearch(b.offsets, from)
	j, _ := slices.BinarySearch(b.offsets, end)
	kept := slices.DeleteFunc(slices.Clone(b.offsets[i:j]), matches)
	if len(kept) == j-i {
		return
	}

	x.blocked.release(j - i - len(kept))
	b.offsets, b.shifted = slices.Concat(b.offsets[:i], kept, b.offsets[j:]), 0
	x.dropAhead(b)
}

// refreshKeys updates the known records in [from, end) with those that were found there again, and releases the entries that it does not
// keep.
func (r *records) refreshKeys(found []keyEntry, from, end int64) {
	index := r.keys
	r.dropMissing(found, from, end)
	r.updateKeys()

	for _, e := range found {
		if i, isHead := findEntry(index.entries, e.offset); isHead {
			e.headState = index.entries[i].headState
			index.put(e)
		} else {
			index.keepAhead(index.backlogs[e.key], e)
		}
	}
	r.compact()
}
