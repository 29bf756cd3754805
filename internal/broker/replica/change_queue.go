package replica

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// changeQueue collects the changed partitions of a follower's fetch session, so that a fetch reads only those, regardless of
// the size of the session. Partitions can be queued at any time, including between fetches.
type changeQueue struct {
	lastFetchMs atomic.Int64 // monotonic time of the follower's last fetch

	// mu guards the fields below. Partitions queue their entries while they hold Partition.mu, so the fetch must not lock a
	// partition while it holds mu.
	mu     sync.Mutex
	ready  []*changeEntry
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

// changeEntry links a partition to the fetch session of one follower.
type changeEntry struct {
	changes *changeQueue
	part    *FetchPart

	p          *Partition   // the partition whose list contains the entry, or nil; owned by the fetch goroutine
	prev, next *changeEntry // guarded by p.mu

	queued  bool // guarded by changeQueue.mu
	dropped bool // removed from the session; guarded by changeQueue.mu
	taken   bool // part of the current fetch; owned by the fetch goroutine

	rejected atomic.Bool // the last read of the partition failed or found a divergence
	// The numbers of the last confirmation that a response has asked for, and that a fetch has given. Owned by the fetch goroutine.
	probed, confirmed int64
}

// newChangeQueue returns an empty queue. delay is how long a fetch may keep waiting if only a high watermark has changed.
func newChangeQueue(delay time.Duration) *changeQueue {
	q := &changeQueue{wake: make(chan struct{}, 1), delay: delay, timer: time.NewTimer(time.Hour)}
	q.timer.Stop()
	return q
}

// queue records that a partition has new records or a new role. It may be called with Partition.mu held.
func (q *changeQueue) queue(entry *changeEntry) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.queueLocked(entry)
	q.urgent = true
	if q.waiting {
		q.signal()
	}
}

func (q *changeQueue) queueLocked(entry *changeEntry) {
	if !entry.queued && !entry.dropped {
		entry.queued = true
		q.ready = append(q.ready, entry)
	}
}

func (q *changeQueue) signal() {
	sched.Notify(q.wake)
}

// queueWatermark records that a partition has a new high watermark. A waiting fetch completes after a short delay.
func (q *changeQueue) queueWatermark(entry *changeEntry) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.queueLocked(entry)
	if q.waiting && !q.shortened {
		q.shortened = true
		q.timer.Reset(q.delay)
	}
}

// requeue records that a partition must be read again by the next fetch. Unlike queue, it does not wake a waiting fetch.
func (q *changeQueue) requeue(entry *changeEntry) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.queueLocked(entry)
	q.urgent = true
}

// takeReady removes the queued entries and appends them to the given list.
func (q *changeQueue) takeReady(entries []*changeEntry) []*changeEntry {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, entry := range q.ready {
		// The flag is cleared before the partition is read, so that a change during the read queues the entry again.
		entry.queued = false
		if !entry.taken && !entry.dropped {
			entry.taken = true
			entries = append(entries, entry)
		}
	}

	clear(q.ready)
	q.ready = q.ready[:0]
	q.urgent = false
	return entries
}

// park starts a wait of at most the given time, capped at the watermark delay if a high watermark update is pending. It returns
// false if a partition is ready to be read.
func (q *changeQueue) park(wait time.Duration, updated bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	// queue signals only a waiting fetch. A change since takeReady has therefore left nothing but this flag.
	if q.urgent {
		return false
	}

	select {
	case <-q.wake: // drain a stale signal
	default:
	}

	q.shortened = updated || len(q.ready) > 0
	if q.shortened {
		wait = min(wait, q.delay)
	}
	q.timer.Reset(wait)
	q.waiting = true
	return true
}

// unpark ends a wait.
func (q *changeQueue) unpark() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = false
	q.timer.Stop()
}

// shortenWait ends a wait early.
func (q *changeQueue) shortenWait() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting {
		q.timer.Reset(0)
	}
}

// attach adds the entry to the partition's list, unless it is already in it.
func (e *changeEntry) attach(p *Partition) {
	if e.p == p {
		return
	}
	e.leave()

	p.mu.Lock()
	defer p.mu.Unlock()
	e.p = p
	e.probed, e.confirmed = 0, 0 // each Partition numbers its own confirmations
	e.prev, e.next = nil, p.changeEntries
	if e.next != nil {
		e.next.prev = e
	}
	p.changeEntries = e
}

// leave removes the entry from its partition's list, if any.
func (e *changeEntry) leave() {
	p := e.p
	if p == nil {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if e.next != nil {
		e.next.prev = e.prev
	}
	if e.prev != nil {
		e.prev.next = e.next
	} else {
		p.changeEntries = e.next
	}
	e.p, e.prev, e.next = nil, nil, nil
}

// drop deactivates the entry after its partition has been removed from the session.
func (e *changeEntry) drop() {
	e.leave()
	e.changes.mu.Lock()
	e.dropped = true
	e.changes.mu.Unlock()
}
