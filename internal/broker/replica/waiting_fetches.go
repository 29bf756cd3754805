package replica

import (
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// fetchWaiter is a fetch that waits for more bytes. It is part of a pooled Fetch, so waiting
// allocates nothing.
type fetchWaiter struct {
	ch      chan struct{} // capacity 1
	missing atomic.Int64  // bytes still needed to complete the fetch
	// downloaded is set when a download has ended, which may happen before the fetch starts to wait.
	downloaded atomic.Bool
}

func (w *fetchWaiter) downloadEnded() {
	w.downloaded.Store(true)
	w.wake()
}

// wake makes the fetch read its partitions again. Spurious wakeups are harmless.
func (w *fetchWaiter) wake() {
	sched.Notify(w.ch)
}

// waitEntry is a fetchWaiter's entry in a partition's wait list.
type waitEntry struct {
	waiter     *fetchWaiter
	p          *Partition // nil while not in a list
	prev, next *waitEntry

	seenEnd   int64 // high watermark at the last read
	seenBytes int64 // log size at the last read
	// stable is the last stable offset if an open transaction is blocking a read_committed fetch, and unknownOffset
	// otherwise.
	stable int64
}

// addWaitingFetch adds an entry to the partition's wait list. If the partition has changed since the read, it returns false without
// adding it, and the caller must read again.
func (p *Partition) addWaitingFetch(entry *waitEntry, result *FetchResult) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	roleChanged := p.lead.Load() != result.lead || p.follow.Load() != result.follow
	if roleChanged || p.removed.Load() || p.watermark.Load() != entry.seenEnd {
		return false
	}

	entry.p = p
	entry.prev, entry.next = nil, p.fetches
	if entry.next != nil {
		entry.next.prev = entry
	}
	p.fetches = entry
	entry.seenBytes = p.log.Size()
	return true
}

// leave removes n from its list, if it is in one.
func (n *waitEntry) leave() {
	p := n.p
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if n.next != nil {
		n.next.prev = n.prev
	}
	if n.prev != nil {
		n.prev.next = n.next
	} else {
		p.fetches = n.next
	}
	n.p, n.prev, n.next = nil, nil, nil
}

// wakeFetchesLocked wakes the waiting fetches that have enough data after a high watermark change. The number of newly
// readable bytes is estimated from the growth of the log; a fetch that is woken too early waits again. The estimate omits
// records that were appended before the fetch registered, so a fetch that needs more than one byte may wait until its timeout. A fetch
// blocked by an open transaction is woken when the transaction ends, because a small marker can make many bytes readable.
func (p *Partition) wakeFetchesLocked() {
	p.wakeIdleLocked()
	if p.fetches == nil {
		return
	}

	size := p.log.Size()
	end := p.watermark.Load()
	for entry := p.fetches; entry != nil; entry = entry.next {
		if entry.stable != unknownOffset {
			if p.log.MayBeStableBeyond(entry.stable, end) { // a commit round may be the caller, so this must not wait
				entry.waiter.wake()
			}
			continue
		}

		// The high watermark can advance over records that the log already had, so every advance counts as at least one byte.
		grown := max(size-entry.seenBytes, 1)
		entry.seenEnd, entry.seenBytes = end, size
		if entry.waiter.missing.Add(-grown) <= 0 {
			entry.waiter.wake()
		}
	}
}
