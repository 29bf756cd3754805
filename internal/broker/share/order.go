package share

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/broker/memory"
)

// With share.delivery.order=key, only the first incomplete record of each key, its head, can be acquired. The others are blocked.
//
// A record stops blocking as soon as it is complete in memory. That is safe because acquiring is not delivering: confirm holds back each
// response until all completions before it are stored. A fetch can therefore acknowledge a record and receive its successor with one write.

// keyIndex has the keys of a share partition's incomplete records. It is not persisted: a new leader reads the keys again.
type keyIndex struct {
	// entries has the heads before next, in offset order. Each other incomplete record before next is in the backlog of its head.
	entries  []keyEntry
	backlogs map[uint64]*backlog // by key; it may be empty
	blocked  blockedTotals
	next     int64 // the first offset whose key has not been read
	seed     maphash.Seed

	copied int // bytes in the copies of all entries
	// nodeCopied is Leader.copiedBytes, which includes copied.
	nodeCopied *atomic.Int64

	// lastTurn is the highest keyEntry.turn so far, and roundEnd the highest in the current round; see turns.go.
	lastTurn, roundEnd uint64
	// deliveredEnd is the offset after the last record that may have been delivered.
	deliveredEnd int64

	overdue   int    // the number of overdue heads
	successes uint64 // changes whenever a record is accepted

	// unreadable is the last batch whose keys could not be read, or nil. Reading it is tried again at retryMs.
	unreadable *batchSpan
	retryMs    int64
	// starved is set if the last read took fewer keys than it wanted, for lack of memory.
	starved bool
}

// keyEntry is an incomplete record.
type keyEntry struct {
	offset int64
	key    uint64 // a hash; a collision only serializes two keys
	// copy is the encoded record, or empty if it was not kept. It is valid only under the header whose headerHash is header.
	copy    []byte
	header  uint64
	account *memory.Account // is charged for the entry; nil for the first minKeys when memory is short

	headState
	batchCount int32 // the number of records that its batch had, or unread
	hasKey     bool  // a record without a key is a head that blocks nothing
}

// unread is the batchCount of a stale head, which must be read from the log again before it can be acquired.
const unread = -1

// headState is the part of a keyEntry that only a head has.
type headState struct {
	backlog *backlog // nil without a key
	turn    uint64   // orders the heads by when they became available; 0 if it is not
	state   state    // as of the last call of updateKeys
	overdue bool     // see overdue.go
}

// keyEntryBytes is the memory of a keyEntry without its copy. It includes spare capacity, and a head's offsetRange.
const keyEntryBytes = 192

// size returns the bytes that the entry is charged.
func (e *keyEntry) size() int64 { return int64(keyEntryBytes + len(e.copy)) }

// blocks returns the number of a head's successors.
func (e *keyEntry) blocks() int {
	if e.backlog == nil {
		return 0
	}
	return len(e.backlog.offsets)
}

// setOrdered creates or discards the index. A new one is empty, so nothing is delivered before the keys from the start offset on are read.
func (r *records) setOrdered(ordered bool, nodeCopied *atomic.Int64) {
	switch {
	case ordered && r.keys == nil:
		r.keys = &keyIndex{
			backlogs: map[uint64]*backlog{}, seed: maphash.MakeSeed(), nodeCopied: nodeCopied, deliveredEnd: r.end,
			blocked: blockedTotals{shown: map[int64]bool{}, charged: map[*memory.Account]int64{}},
		}
	case !ordered && r.keys != nil:
		r.revealAll()
		r.keys.forgetAll()
		r.keys = nil
	}
}

// forgetAll releases the memory of an index that is about to be discarded.
func (x *keyIndex) forgetAll() {
	for i := range x.entries {
		x.forget(&x.entries[i])
		x.dropAhead(x.entries[i].backlog)
	}
	x.blocked.release(x.blocked.records)
}

// findEntry returns the position of the entry for an offset, or the position where it belongs.
func findEntry(entries []keyEntry, offset int64) (i int, found bool) {
	i = sort.Search(len(entries), func(i int) bool { return entries[i].offset >= offset })
	return i, i < len(entries) && entries[i].offset == offset
}

// put adds an entry, or replaces the one with its offset.
func (x *keyIndex) put(e keyEntry) {
	if i, found := findEntry(x.entries, e.offset); found {
		x.forget(&x.entries[i])
		x.entries[i] = e
	} else {
		x.entries = slices.Insert(x.entries, i, e)
	}
	x.count(&e)
}

// count adds the copy of a new entry to the totals.
func (x *keyIndex) count(e *keyEntry) {
	x.copied += len(e.copy)
	x.nodeCopied.Add(int64(len(e.copy)))
}

// forget releases the memory of an entry that is about to be removed.
func (x *keyIndex) forget(e *keyEntry) {
	e.account.Release(e.size())
	x.copied -= len(e.copy)
	x.nodeCopied.Add(-int64(len(e.copy)))
}

// updateKeys replaces the complete heads with their successors, and notes the state of the others.
func (r *records) updateKeys() {
	// A successor may be complete too, if it was delivered before the group had an order.
	for successors := r.removeCompleteHeads(); len(successors) > 0; successors = r.removeCompleteHeads() {
		r.promote(successors)
	}
	r.keys.next = r.firstIncomplete(r.keys.next)
}

// removeCompleteHeads returns the complete heads that have successors. It notes the state of the remaining heads, and gives a turn to those
// that have become available.
func (r *records) removeCompleteHeads() (freed []keyEntry) {
	index, ranges := r.keys, r.ranges
	kept := index.entries[:0]
	for i := range index.entries {
		e := &index.entries[i]
		for len(ranges) > 0 && ranges[0].last < e.offset {
			ranges = ranges[1:]
		}
		e.state = available
		if len(ranges) > 0 {
			e.state = ranges[0].state
		}

		if e.offset < r.start || e.state.terminal() {
			if index.retire(e) {
				freed = append(freed, *e)
			}
			continue
		}

		if e.state == available && e.turn == 0 {
			index.lastTurn++
			e.turn = index.lastTurn
		}
		if kept = kept[:len(kept)+1]; len(kept) <= i { // otherwise it is already in its place
			kept[len(kept)-1] = *e
		}
	}

	clear(index.entries[len(kept):])
	index.entries = kept
	if len(kept)+len(freed) < cap(kept)/4 { // only the remaining entries are charged
		index.entries = slices.Clone(kept)
	}
	return freed
}

// retire forgets a complete head, and its key too unless it has a successor.
func (x *keyIndex) retire(e *keyEntry) (hasSuccessor bool) {
	x.forget(e)
	if e.overdue {
		x.overdue--
	}
	if e.backlog != nil && e.blocks() == 0 {
		delete(x.backlogs, e.key)
	}
	return e.blocks() > 0
}

// promote adds the successors of complete heads to the index. It overwrites heads.
func (r *records) promote(heads []keyEntry) {
	index := r.keys
	var hidden []int64
	for i := range heads {
		var wasHidden bool
		if heads[i], wasHidden = index.shift(heads[i].key, heads[i].backlog); wasHidden {
			hidden = append(hidden, heads[i].offset)
		}
	}
	slices.Sort(hidden)
	r.reveal(hidden)

	// The two sorted lists are merged from the back, which moves each entry once.
	slices.SortFunc(heads, func(a, b keyEntry) int { return cmp.Compare(a.offset, b.offset) })
	end := len(index.entries)
	index.entries = append(index.entries, heads...)
	for i, head := range slices.Backward(heads) {
		at, _ := findEntry(index.entries[:end], head.offset)
		copy(index.entries[at+i+1:], index.entries[at:end])
		index.entries[at+i], end = head, at
	}
}

// firstIncomplete returns the first offset at or after from that is not complete.
func (r *records) firstIncomplete(from int64) int64 {
	from = max(from, r.start)
	for i := r.find(from); i < len(r.ranges) && r.ranges[i].state.terminal(); i++ {
		from = r.ranges[i].last + 1
	}
	return from
}

// skip archives offsets that have no deliverable record, unless a member holds them or they are being dead-lettered. Unlike
// acquirer.archive, it goes beyond the window. The caller must call compact afterwards.
func (r *records) skip(first, last int64) {
	r.extend(min(last+1, r.start+maxFinished))
	r.change(first, last, func(s *offsetRange) {
		if s.state == available || s.state == waiting {
			s.state = archived
		}
	})
}

// window returns the heads that may be delivered. Blocked records do not count toward it, and neither do up to maxOverdue overdue ones.
func (x *keyIndex) window(locks int64) []keyEntry {
	return x.entries[:min(len(x.entries), x.windowSize(locks))]
}

func (x *keyIndex) windowSize(locks int64) int { return int(locks) + min(x.overdue, maxOverdue) }

// room returns the number of records whose keys may be read next, which is 0 if a limit has been reached. It allows for twice the window.
// Otherwise, a large batch would be decoded again whenever the window advances by a record.
func (x *keyIndex) room(c *GroupConfig) int {
	free := x.windowSize(c.Locks) - len(x.entries)
	if free <= 0 || x.blocked.records > c.blockedLimit() {
		return 0
	}
	return free + int(c.Locks)
}

// stopped reports whether the next key is in a batch that could not be read.
func (x *keyIndex) stopped() bool { return x.unreadable != nil && x.next <= x.unreadable.last }

// addKeys adds the records that were found from keyIndex.next up to end, and archives the offsets without one. Each entry has been charged
// its size and blockedBytes, and addKeys releases what it does not need.
func (r *records) addKeys(found []keyEntry, end int64) {
	index := r.keys
	gapStart := index.next
	var blocked []int64
	for _, e := range found {
		r.passGap(gapStart, e.offset)
		gapStart = e.offset + 1

		if index.next = r.firstIncomplete(index.next); e.offset != index.next {
			e.account.Release(e.size() + blockedBytes) // the record is complete, or follows one whose key is unknown
			continue
		}
		index.next++

		if b := index.backlogs[e.key]; b != nil && e.hasKey {
			if r.block(b, e) {
				blocked = append(blocked, e.offset)
			}
			continue
		}
		e.account.Release(blockedBytes)
		if e.hasKey {
			e.backlog = new(backlog)
			index.backlogs[e.key] = e.backlog
		}
		index.put(e)
	}
	r.passGap(gapStart, end)

	r.hide(blocked)
	r.compact()
	r.updateKeys()
}

// passGap archives the offsets in [first, end), which have no record, and advances keyIndex.next over them. A held record stays in its gap.
// Its key could be any, so the index ends there for now.
func (r *records) passGap(first, end int64) {
	if first < end {
		r.skip(first, end-1)
		r.keys.next = r.firstIncomplete(r.keys.next)
	}
}
