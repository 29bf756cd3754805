package share

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/broker/memory"
)

// With share.delivery.order=key, only the first incomplete record of each key, its head, can be acquired. The others are blocked.
//
// A record stops blocking as soon as it is complete in memory. That is safe because acquiring is not delivering: confirm holds back each
// response until all completions before it are stored. A fetch can therefore acknowledge a record and receive its successor with one write.

// keyIndex has the keys of a share partition's incomplete records. It is not persisted: a new leader reads the keys again.
type keyIndex struct {
	// entries has each incomplete record from the start offset up to next, in offset order. A held record keeps its entry even if next
	// moves back, because compaction may have removed its key from the log. updateKeys removes all other entries.
	entries []keyEntry
	next    int64 // the first offset whose key has not been read
	seed    maphash.Seed
	copied  int // bytes in the copies of all entries
	// nodeCopied is Leader.copiedBytes, which includes copied.
	nodeCopied *atomic.Int64
	// heads is the scratch space of link.
	heads map[uint64]*keyEntry
	// changed has the keyBit of each entry that was added or removed since the last call of link.
	changed uint64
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

	batchCount int32 // the number of records that its batch had
	blocks     int32 // for a head, the number of its successors
	state      state // as of the last call of updateKeys
	hasKey     bool  // a record without a key is a head that blocks nothing
	blocked    bool
}

// keyEntryBytes is the memory of a keyEntry without its copy. It includes spare capacity, keyIndex.heads and the record's offsetRange.
const keyEntryBytes = 192

// size returns the bytes that the entry is charged.
func (e *keyEntry) size() int64 { return int64(keyEntryBytes + len(e.copy)) }

// keyBit sorts the keys into 64 classes, so that link can skip most entries without looking them up.
func (e *keyEntry) keyBit() uint64 { return 1 << (e.key % 64) }

// setOrdered creates or discards the index. A new one is empty, so nothing is delivered before the keys from the start offset on are read.
func (r *records) setOrdered(ordered bool, nodeCopied *atomic.Int64) {
	switch {
	case ordered && r.keys == nil:
		r.keys = &keyIndex{seed: maphash.MakeSeed(), nodeCopied: nodeCopied}
	case !ordered && r.keys != nil:
		for i := range r.keys.entries {
			r.keys.forget(&r.keys.entries[i])
		}
		r.keys = nil
	}
}

// find returns the position of the entry for an offset, or the position where it belongs.
func (x *keyIndex) find(offset int64) (i int, found bool) {
	return slices.BinarySearchFunc(x.entries, offset, func(e keyEntry, offset int64) int { return cmp.Compare(e.offset, offset) })
}

// put adds an entry, or replaces the one that a held record has kept.
func (x *keyIndex) put(e keyEntry) {
	if i, found := x.find(e.offset); found {
		x.forget(&x.entries[i])
		x.entries[i] = e
	} else {
		x.entries = slices.Insert(x.entries, i, e)
	}
	x.changed |= e.keyBit()
	x.copied += len(e.copy)
	x.nodeCopied.Add(int64(len(e.copy)))
}

// forget releases the memory of an entry that is about to be removed.
func (x *keyIndex) forget(e *keyEntry) {
	e.account.Release(e.size())
	x.changed |= e.keyBit()
	x.copied -= len(e.copy)
	x.nodeCopied.Add(-int64(len(e.copy)))
}

// updateKeys removes the complete records from the index, which unblocks their successors, and those that must be read again. It notes
// the state of the others.
func (r *records) updateKeys() {
	index, ranges := r.keys, r.ranges
	index.next = r.firstIncomplete(index.next)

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

		complete := e.offset < r.start || e.state.terminal()
		held := e.state == acquired || e.state == archiving
		switch {
		case complete || (e.offset >= index.next && !held):
			index.forget(e)
		case len(kept) == i: // it is already in its place
			kept = kept[:i+1]
		default:
			kept = append(kept, *e)
		}
	}
	if len(kept) == len(index.entries) {
		return
	}

	clear(index.entries[len(kept):])
	index.entries = kept
	if len(kept) < cap(kept)/4 { // only the remaining entries are charged
		index.entries, index.heads = slices.Clone(kept), nil
	}
	index.link()
}

// link determines which entries are heads, for the keys that have changed.
func (x *keyIndex) link() {
	if x.heads == nil {
		x.heads = map[uint64]*keyEntry{}
	}
	defer clear(x.heads)

	for i := range x.entries {
		e := &x.entries[i]
		if x.changed&e.keyBit() == 0 {
			continue
		}
		head := x.heads[e.key]
		e.blocks, e.blocked = 0, e.hasKey && head != nil
		if e.blocked {
			head.blocks++
		} else if e.hasKey {
			x.heads[e.key] = e
		}
	}
	x.changed = 0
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

// nextUnread returns the offset from which to read keys. ok is false if the index covers the window, or if reading would be in vain.
func (r *records) nextUnread(locks, nowMs int64) (offset int64, ok bool) {
	index := r.keys
	covered := int64(len(index.entries)) >= locks || index.next-r.start >= maxFinished
	return index.next, !covered && (!index.stopped() || nowMs >= index.retryMs)
}

// stopped reports whether the next key is in a batch that could not be read.
func (x *keyIndex) stopped() bool { return x.unreadable != nil && x.next <= x.unreadable.last }

// addKeys adds the records that were found from keyIndex.next up to end, and archives the offsets without one. It releases the entries that
// it does not keep.
func (r *records) addKeys(found []keyEntry, end int64) {
	index := r.keys
	gapStart := index.next
	for _, e := range found {
		r.passGap(gapStart, e.offset)
		gapStart = e.offset + 1

		if e.offset != index.next {
			e.account.Release(e.size()) // the record is complete, or follows one whose key is unknown
			continue
		}
		index.put(e)
		index.next++
	}
	r.passGap(gapStart, end)

	r.compact()
	index.link()
	r.updateKeys()
}

// passGap archives the offsets in [first, end), which have no record, and advances keyIndex.next over them. A held record stays in its gap.
// If it has an entry, it blocks only its successors. Otherwise its key could be any, so the index ends there for now.
func (r *records) passGap(first, end int64) {
	if first >= end {
		return
	}
	r.skip(first, end-1)

	for index := r.keys; ; index.next++ {
		index.next = r.firstIncomplete(index.next)
		if _, known := index.find(index.next); !known || index.next >= end {
			return
		}
	}
}

// headCount describes the heads in the window.
type headCount struct {
	available, acquired int64
	first, last         int64 // the offsets of the first and the last available head
}

// countHeads describes the heads among the first locks incomplete records, which are the window of an ordered group.
func (x *keyIndex) countHeads(locks int64) (heads headCount) {
	for i := range min(int64(len(x.entries)), locks) {
		switch e := &x.entries[i]; {
		case e.blocked:
		case e.state == acquired:
			heads.acquired++
		case e.state == available:
			if heads.available == 0 {
				heads.first = e.offset
			}
			heads.available++
			heads.last = e.offset
		}
	}
	return heads
}

// share limits a fetch to its member's share of the keys, whatever its acquire mode. Otherwise, one member could take them all. maxBytes
// is the room in the response.
func (l *acquireLimits) share(heads headCount, sessions, maxBytes int) {
	l.records = min(l.records, max((heads.available+heads.acquired)/int64(sessions), 1))
	l.strict, l.lastHead, l.copiedBytes = true, heads.last, min(maxBytes, maxSparseBytes)
}

// takeHeads acquires the available heads in a batch.
func (a *acquirer) takeHeads(span batchSpan) {
	r, entries := a.records, a.records.keys.entries
	from, _ := r.keys.find(max(span.first, r.start))

	for _, e := range entries[from:] {
		if a.full || e.offset > min(span.last, a.limits.lastHead) {
			break
		}
		r.extend(e.offset + 1)
		s := &r.ranges[r.find(e.offset)]
		if e.blocked || s.state != available {
			continue
		}

		// Compaction may have removed this record. librdkafka never acknowledges a response without any of its acquired records, so the
		// key would wait for the lock to expire, once for each attempt. The keys are read again from here.
		if e.batchCount != span.count {
			r.keys.next, r.keys.unreadable = e.offset, nil
			a.full = true
			break
		}

		// The first record decides whether the member gets copies. If so, a record without one is left to the next fetch.
		allowed, reduced := a.allowance(s)
		fitsCopies := len(e.copy) > 0 && a.copiedBytes+len(e.copy) <= a.limits.copiedBytes
		if allowed <= 0 || (a.copies != nil && !fitsCopies) {
			a.full = true
			break
		}
		if fitsCopies && int64(len(a.copies)) == a.taken {
			a.addCopy(e)
		}

		a.take(e.offset, e.offset, false)
		a.full = reduced || allowed == 1 // a throttled redelivery goes alone, and this record may have used up the allowance
	}
	a.full = a.full || span.last >= a.limits.lastHead
}
