package remotelog

import (
	"cmp"
	"container/list"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// itemOverhead is the memory that an item needs in addition to its content.
	itemOverhead = 512
	// unreadMaxAge is how long read-ahead is protected from other read-ahead.
	unreadMaxAge = 10 * time.Second
	// throttleRecheck limits how long a change of the throttle's rate goes unnoticed.
	throttleRecheck = time.Second
)

// class determines the order in which items are evicted.
type class int

const (
	consumed class = iota // batches that have been read to their end
	unread                // batches that a reader is expected to need
	section               // manifests, footers and snapshots
	classes
)

// itemKey identifies a section or a block. It includes the partition, so that an item which has passed the identity check
// for one partition is not found by another.
type itemKey struct {
	log      metadata.PartitionID
	object   wire.UUID
	position int32
}

// item is the result of one request to the store: a decoded section, or an extent, which is a run of blocks.
type item struct {
	keys []itemKey // one per block
	size int64     // bytes of the content
	// load downloads the content and returns the number of keys that it is valid for. It is nil once it has started.
	load func() (value any, valid int, err error)

	done  chan struct{} // closed once value and err are set
	value any
	err   error

	class    class
	pins     int   // readers that use the item or are waiting for it
	reserved int64 // bytes of the budget
	usedAt   time.Time
	in       *list.List // the queue or eviction list that holds element
	element  *list.Element
}

// cache holds downloaded items within the memory budget, and schedules their downloads.
//
// A new item waits for the throttle, then for memory and a download slot. Once loaded, it can be evicted whenever it is not
// pinned. A failed item is removed, so errors and corrupt data are never cached.
type cache struct {
	opts     *Options
	capacity int64
	buffers  bufferPool

	mu        sync.Mutex
	items     map[itemKey]*item
	throttled list.List          // items that are waiting for the throttle
	waiting   list.List          // items that are waiting for memory or a download slot
	evictable [classes]list.List // least recently used first
	bytes     [classes]int64     // reserved, including pinned and loading items
	downloads int                // in progress
	timerSet  bool               // a timer will examine the throttled items again
	starting  []func()           // downloads that were admitted while mu was held
}

func (c *cache) init(opts *Options) {
	// A quarter of the budget is left for evicted buffers that have been neither reused nor collected yet.
	c.capacity = opts.CacheBytes - opts.CacheBytes/4
	c.opts = opts
	c.items = map[itemKey]*item{}
}

func (c *cache) reserved() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.usedLocked()
}

func (c *cache) usedLocked() int64 { return c.bytes[consumed] + c.bytes[unread] + c.bytes[section] }

// cost returns the reservation for an item. It is limited, so that a batch larger than the budget can still be read, and
// does not have to wait until all other readers have finished.
func (c *cache) cost(it *item) int64 { return min(it.size+itemOverhead, c.capacity/2) }

// moveTo moves the item from its list, if any, to the end of l, which may be nil.
func (it *item) moveTo(l *list.List) {
	if it.in != nil {
		it.in.Remove(it.element)
	}
	it.in, it.element = l, nil
	if l != nil {
		it.element = l.PushBack(it)
	}
}

func front(l *list.List) *item {
	if e := l.Front(); e != nil {
		return e.Value.(*item)
	}
	return nil
}

// pinLoaded pins and returns the item for key, or returns nil if it is absent or still loading.
func (c *cache) pinLoaded(key itemKey) *item {
	c.mu.Lock()
	defer c.mu.Unlock()
	it := c.items[key]
	if it == nil || !sched.Closed(it.done) {
		return nil
	}
	it.pins++
	it.moveTo(nil)
	return it
}

// pin pins and returns the item for key. If there is none, it queues the download of the one that create returns. create
// is called with the cache locked, and its item must not have keys for which cached returns true.
func (c *cache) pin(key itemKey, throttled bool, create func(cached func(itemKey) bool) *item) *item {
	c.mu.Lock()
	defer c.admitAndUnlock()

	it := c.items[key]
	switch {
	case it == nil:
		it = create(c.hasLocked)
		c.addLocked(it)
		it.moveTo(&c.waiting)
		if throttled && c.opts.Throttle != nil {
			it.moveTo(&c.throttled)
		}
	case sched.Closed(it.done):
		it.moveTo(nil) // it is no longer evictable, whereas a queued item keeps its place
	}
	it.pins++
	return it
}

func (c *cache) hasLocked(key itemKey) bool { return c.items[key] != nil }

func (c *cache) addLocked(it *item) {
	it.done = make(chan struct{})
	for _, key := range it.keys {
		c.items[key] = it
	}
}

// unpin undoes pin or pinLoaded. exhausted reports that the reader has received the last batch of an extent.
func (c *cache) unpin(it *item, exhausted bool) {
	c.mu.Lock()
	defer c.admitAndUnlock()

	if exhausted {
		c.bytes[it.class] -= it.reserved
		it.class = consumed
		c.bytes[it.class] += it.reserved
	}

	if it.pins--; it.pins > 0 {
		return
	}
	// If neither case applies, the download is running, and retires the item when it ends.
	switch {
	case it.load != nil:
		c.removeLocked(it) // nobody is waiting for the download any more
	case sched.Closed(it.done):
		c.retireLocked(it)
	}
}

// retireLocked makes a loaded item without pins evictable, or removes it if it has failed.
func (c *cache) retireLocked(it *item) {
	if len(it.keys) == 0 {
		c.removeLocked(it)
		return
	}
	it.usedAt = c.opts.Now()
	it.moveTo(&c.evictable[it.class])
}

// removeLocked removes an item without pins.
func (c *cache) removeLocked(it *item) {
	if x, ok := it.value.(extent); ok && it.err == nil { // after an error, the store may still write to the buffer
		c.buffers.put(x.data)
	}

	it.value = nil
	c.truncateLocked(it, 0)
	it.moveTo(nil)
	c.bytes[it.class] -= it.reserved
	it.reserved = 0
}

// truncateLocked removes all but the first n keys of an item.
func (c *cache) truncateLocked(it *item, n int) {
	for _, key := range it.keys[n:] {
		delete(c.items, key)
	}
	it.keys = it.keys[:n]
}

// reserveLocked reserves memory for an item, evicting others if necessary. If spare is set, it evicts nothing that is
// likely to be needed.
func (c *cache) reserveLocked(it *item, spare bool) bool {
	for c.usedLocked()+c.cost(it) > c.capacity {
		victim := c.victimLocked(spare)
		if victim == nil {
			return false
		}
		c.removeLocked(victim)
	}

	it.reserved = c.cost(it)
	c.bytes[it.class] += it.reserved
	return true
}

// victimLocked returns the item to evict next, or nil. The order is that of the classes, except that sections go first while they take
// more than a quarter of the capacity. If spare is set, it returns only those and consumed items.
func (c *cache) victimLocked(spare bool) *item {
	oldestSection := front(&c.evictable[section])
	if oldestSection != nil && c.bytes[section] > c.capacity/4 {
		return oldestSection
	}
	if it := front(&c.evictable[consumed]); it != nil || spare {
		return it
	}
	return cmp.Or(front(&c.evictable[unread]), oldestSection)
}

// offer caches a section that was read or written outside the budget, if there is spare memory.
func (c *cache) offer(key itemKey, value any, size int64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	it := &item{keys: []itemKey{key}, size: size, class: section, value: value}
	if c.hasLocked(key) || c.waiting.Len() > 0 || size >= c.capacity/8 {
		return
	}
	if c.reserveLocked(it, true) {
		c.addLocked(it)
		close(it.done)
		c.retireLocked(it)
	}
}

// prefetch starts the download of the item that create returns, unless key is cached. It returns
// false if there is no spare memory, download slot or bandwidth. See pin for create.
func (c *cache) prefetch(key itemKey, create func(cached func(itemKey) bool) *item) bool {
	c.mu.Lock()
	defer c.admitAndUnlock()
	if c.hasLocked(key) {
		return true
	}

	// Read-ahead does not overtake queued reads, and leaves them half of the download slots.
	if c.waiting.Len() > 0 || c.throttled.Len() > 0 || 2*c.downloads >= c.opts.MaxDownloads {
		return false
	}

	// Read-ahead stops when unread batches would exceed half of the capacity. Those that nobody has used for a while make room.
	it := create(c.hasLocked)
	for c.bytes[unread]+it.size > c.capacity/2 {
		stale := front(&c.evictable[unread])
		if stale == nil || c.opts.Now().Sub(stale.usedAt) < unreadMaxAge {
			return false
		}
		c.removeLocked(stale)
	}

	throttled := c.opts.Throttle != nil && it.class != section
	if throttled && int64(c.opts.Throttle.Available()) < it.size {
		return false
	}
	if !c.reserveLocked(it, true) {
		return false
	}
	if throttled {
		c.opts.Throttle.Take(int(it.size))
	}

	c.addLocked(it)
	c.admitLocked(it)
	return true
}

// admitLocked gives a download slot to an item whose memory is reserved. The download starts when mu is released.
func (c *cache) admitLocked(it *item) {
	load := it.load
	it.load = nil
	it.moveTo(nil)
	c.downloads++

	c.starting = append(c.starting, func() {
		value, valid, err := load()

		c.mu.Lock()
		defer c.admitAndUnlock()
		c.downloads--
		it.value, it.err = value, err
		c.truncateLocked(it, valid) // blocks that have failed must be requested again
		close(it.done)
		if it.pins == 0 {
			c.retireLocked(it)
		}
	})
}

// admitAndUnlock admits the queued items that can proceed, releases mu and starts their downloads.
func (c *cache) admitAndUnlock() {
	var pause time.Duration
	for it := front(&c.throttled); it != nil; it = front(&c.throttled) {
		if pause = c.opts.Throttle.Delay(); pause > 0 {
			break
		}
		c.opts.Throttle.Take(int(it.size))
		it.moveTo(&c.waiting)
	}

	// Strictly in order, so that small items cannot starve a large one.
	for it := front(&c.waiting); it != nil; it = front(&c.waiting) {
		if c.downloads >= c.opts.MaxDownloads || !c.reserveLocked(it, false) {
			break
		}
		c.admitLocked(it)
	}

	starting := c.starting
	c.starting = nil
	setTimer := pause > 0 && !c.timerSet
	c.timerSet = c.timerSet || setTimer
	c.mu.Unlock()

	for _, download := range starting {
		c.opts.Sched.Go(download)
	}
	if setTimer {
		c.opts.Sched.AfterFunc(min(pause, throttleRecheck), func() {
			c.mu.Lock()
			defer c.admitAndUnlock() // examines the throttled items again
			c.timerSet = false
		})
	}
}

// pinAgain adds a pin to an item that is already pinned. It does nothing for a nil item.
func (c *cache) pinAgain(it *item) {
	if it != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		it.pins++
	}
}
