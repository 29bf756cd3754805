package share

import (
	"hash/maphash"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// maxSmallPoll is the most records for which a group without key order gets sparse batches. A larger poll spreads the cost of a whole
// batch over enough records, and decoding and compressing them again would slow down the broker.
const maxSmallPoll = 64

// Nothing evicts a cache for a key index, which needs its memory more, so caches stop at a quarter of each of its limits.
const (
	cacheDivisor       = 4 * indexDivisor
	maxNodeCachedBytes = maxNodeCopiedBytes / 4
)

// recordCache has copies of the records that follow the latest small poll of a group without key order, so that their batch is decoded
// only once. It uses the entries and the memory accounting of a keyIndex, but not its keys.
type recordCache struct {
	keyIndex
	first     int64  // the offsets from first up to next have been read
	principal string // for whom they were read
}

// reset empties the cache and releases its memory.
func (c *recordCache) reset() {
	c.forgetAll()
	*c = recordCache{}
}

// copyAcquired gives an acquisition without key order the copies of its records, as far as there are any.
func (f *fetchState) copyAcquired(claimed *claim, acquisition *acquirer) {
	p, acquired := claimed.partition, acquisition.acquired
	p.mu.Lock()
	defer p.mu.Unlock()

	cache := &p.cache
	first, last := acquired[0].First, acquired[len(acquired)-1].Last
	if first < cache.first || last >= cache.next {
		f.fillCacheLocked(claimed, first)
	}
	// Users do not share copies, and replacing another's would decode the batch again whenever they take turns.
	if cache.principal != f.meter.Owner().Principal {
		return
	}

	for _, r := range acquired {
		from, _ := findEntry(cache.entries, r.First)
		to, _ := findEntry(cache.entries, r.Last+1)
		for _, e := range cache.entries[from:to] {
			if len(e.copy) > 0 {
				acquisition.addCopy(e)
			}
		}
	}
}

// fillCacheLocked replaces the cache with the claimed records from offset first on. It releases the mutex while it reads them.
func (f *fetchState) fillCacheLocked(claimed *claim, first int64) {
	p := claimed.partition
	cache := &p.cache
	cache.reset()
	if f.leader.copiedBytes.Load() > maxNodeCachedBytes {
		return
	}
	cache.seed, cache.nodeCopied = maphash.MakeSeed(), &f.leader.copiedBytes

	reader := cache.newReader(2*int(f.config.Locks), 0)
	reader.copyRoom = min(reader.copyRoom, batch.OrdinaryOutput)
	finish := reader.begin(f, first, cacheDivisor)
	defer finish()
	if reader.copyRoom == 0 || f.meter.Scarce() { // the member holds locks, so it should not wait for memory
		return
	}

	p.withoutLock(func() { reader.read(claimed, noDeadline) })
	if p.closed != nil {
		return
	}

	reader.handOver(0)
	for _, e := range reader.found {
		cache.put(e)
	}
	cache.first, cache.next, cache.principal = first, reader.next, f.meter.Owner().Principal
	if reader.unreadable != nil {
		cache.next = reader.unreadable.last + 1 // so that not every poll tries again
	}
}
