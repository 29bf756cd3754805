package replica

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// feed collects the changed partitions of a follower's fetch session, so that a fetch reads only those, regardless of
// the size of the session. Partitions can be queued at any time, including between fetches.
type feed struct {
	lastFetchMs atomic.Int64 // monotonic time of the follower's last fetch

	// mu guards the fields below. Partitions queue their entries while they hold Partition.mu, so the fetch must not lock a
	// partition while it holds mu.
	mu     sync.Mutex
	ready  []*feedEntry
	urgent bool // an entry in ready has new records or a new role, not just a new high watermark

	// State of a waiting fetch: wake signals an update, and timer ends the wait.
	wake      chan struct{}
	timer     *time.Timer
	waiting   bool
	shortened bool // timer was set to watermarkDelay
	delay     time.Duration
}

// watermarkDelay is how long a fetch may keep waiting if only a high watermark has changed. Each response costs a round
// trip per follower, which would be too expensive for a stream of small appends. The next records carry the high
// watermark anyway.
const watermarkDelay = 10 * time.Millisecond

// feedEntry links a partition to the fetch session of one follower.
type feedEntry struct {
	feed *feed
	part *FetchPart

	p          *Partition // the partition whose list contains the entry, or nil; owned by the fetch goroutine
	prev, next *feedEntry // guarded by p.mu

	queued  bool // guarded by feed.mu
	dropped bool // removed from the session; guarded by feed.mu
	taken   bool // part of the current fetch; owned by the fetch goroutine

	rejected atomic.Bool // the last read of the partition failed or found a divergence
	// The numbers of the last confirmation that a response has asked for, and that a fetch has given. Owned by the fetch goroutine.
	probed, confirmed int64
}

// newFeed returns an empty queue. delay is how long a fetch may keep waiting if only a high watermark has changed.
func newFeed(delay time.Duration) *feed {
	f := &feed{wake: make(chan struct{}, 1), delay: delay, timer: time.NewTimer(time.Hour)}
	f.timer.Stop()
	return f
}

// queue records that a partition has new records or a new role. It may be called with Partition.mu held.
func (f *feed) queue(entry *feedEntry) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queueLocked(entry)
	f.urgent = true
	if f.waiting {
		f.signal()
	}
}

func (f *feed) queueLocked(entry *feedEntry) {
	if !entry.queued && !entry.dropped {
		entry.queued = true
		f.ready = append(f.ready, entry)
	}
}

func (f *feed) signal() {
	sched.Notify(f.wake)
}

// queueWatermark records that a partition has a new high watermark. A waiting fetch completes after a short delay.
func (f *feed) queueWatermark(entry *feedEntry) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queueLocked(entry)
	if f.waiting && !f.shortened {
		f.shortened = true
		f.timer.Reset(f.delay)
	}
}

// requeue records that a partition must be read again by the next fetch. Unlike queue, it does not wake a waiting fetch.
func (f *feed) requeue(entry *feedEntry) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queueLocked(entry)
	f.urgent = true
}

// takeReady removes the queued entries and appends them to the given list.
func (f *feed) takeReady(entries []*feedEntry) []*feedEntry {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, entry := range f.ready {
		// The flag is cleared before the partition is read, so that a change during the read queues the entry again.
		entry.queued = false
		if !entry.taken && !entry.dropped {
			entry.taken = true
			entries = append(entries, entry)
		}
	}

	clear(f.ready)
	f.ready, f.urgent = f.ready[:0], false
	return entries
}

// park starts a wait of at most the given time, capped at the watermark delay if a high watermark update is pending. It returns
// false if a partition is ready to be read.
func (f *feed) park(wait time.Duration, updated bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	// queue signals only a waiting fetch. A change since takeReady has therefore left nothing but this flag.
	if f.urgent {
		return false
	}

	select {
	case <-f.wake: // drain a stale signal
	default:
	}

	f.shortened = updated || len(f.ready) > 0
	if f.shortened {
		wait = min(wait, f.delay)
	}
	f.timer.Reset(wait)
	f.waiting = true
	return true
}

// unpark ends a wait.
func (f *feed) unpark() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting = false
	f.timer.Stop()
}

// shortenWait ends a wait early.
func (f *feed) shortenWait() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.waiting {
		f.timer.Reset(0)
	}
}

// attach adds the entry to the partition's list, unless it is already in it.
func (w *feedEntry) attach(p *Partition) {
	if w.p == p {
		return
	}
	w.leave()

	p.mu.Lock()
	defer p.mu.Unlock()
	w.p, w.probed, w.confirmed = p, 0, 0 // each Partition numbers its own confirmations
	w.prev, w.next = nil, p.feedEntries
	if w.next != nil {
		w.next.prev = w
	}
	p.feedEntries = w
}

// leave removes the entry from its partition's list, if any.
func (w *feedEntry) leave() {
	p := w.p
	if p == nil {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if w.next != nil {
		w.next.prev = w.prev
	}
	if w.prev != nil {
		w.prev.next = w.next
	} else {
		p.feedEntries = w.next
	}
	w.p, w.prev, w.next = nil, nil, nil
}

// drop deactivates the entry after its partition has been removed from the session.
func (w *feedEntry) drop() {
	w.leave()
	w.feed.mu.Lock()
	w.dropped = true
	w.feed.mu.Unlock()
}
