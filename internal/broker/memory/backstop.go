package memory

import (
	"cmp"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/sched"
)

// Heap is the heap of a process.
type Heap interface {
	// Live returns the bytes that the last garbage collection could not free.
	Live() int64
	// Collect runs a full garbage collection.
	Collect()
	// Collected returns a channel that is closed after the next garbage collection.
	Collected() <-chan struct{}
}

// GoHeap is the heap of this process, including the stacks of its goroutines.
type GoHeap struct{}

// Live implements Heap.
func (GoHeap) Live() int64 {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() + samples[1].Value.Uint64())
}

// Collect implements Heap.
func (GoHeap) Collect() {
	runtime.GC()
	runtime.GC() // the unused buffers of a sync.Pool survive one collection
}

// Collected implements Heap.
func (GoHeap) Collected() <-chan struct{} {
	done := make(chan struct{})
	// The object has a pointer, so that the allocator does not combine it with others that live longer.
	runtime.AddCleanup(new(*byte), func(done chan struct{}) { close(done) }, done)
	return done
}

// heapLimit is the state of the backstop.
type heapLimit struct {
	threshold atomic.Int64
	live      atomic.Int64
	// capacity is the memory that the accounts can hold before the heap reaches the threshold.
	capacity atomic.Int64
	// overloaded is set while a full collection leaves the heap above the threshold.
	overloaded atomic.Bool
	rejections atomic.Int64 // includes closed connections
}

// significant returns the least memory with which a user can be the cause of a full heap.
func (h *heapLimit) significant() int64 { return h.threshold.Load() / significantDivisor }

// overloadsHeap reports whether the heap is full and the user holds a significant part of it.
func (a *Account) overloadsHeap() bool {
	return a.all.heap.overloaded.Load() && a.total() >= a.all.heap.significant()
}

// retainsFullHeap reports whether the last measurement was above the threshold, and the user's connections and sessions account for
// more than half of that. Unlike overloadsHeap, it does not wait for a full collection, during which sessions could exhaust the memory.
func (a *Account) retainsFullHeap() bool {
	threshold := a.all.heap.threshold.Load()
	return a.all.heap.live.Load() > threshold && a.retained.Load() > threshold/2
}

const (
	// significantDivisor determines the part of the threshold below which clients are not why the heap is full. A user who holds less
	// is neither disconnected nor reported. Requests may also always use that much, because a heap that is full of stored state would
	// otherwise stop the commits and deletions that free it.
	significantDivisor = 8
	// substantialBytes is the least memory for which the backstop closes a connection.
	substantialBytes = 128 << 10
	// An excess of the threshold divided by criticalDivisor reaches the garbage collector's target, with the default threshold. Small
	// connections are then closed too, and are assumed to hold unchargedFactor times their charge.
	criticalDivisor = 9
	unchargedFactor = 2

	// Bounds of the pause between two full collections while the heap is above the threshold.
	minRecheck = 100 * time.Millisecond
	maxRecheck = 10 * time.Second
)

// WatchHeap is the backstop for memory that the accounts have missed, like Elasticsearch's real-memory circuit breaker. After each
// garbage collection, it limits the accounts to what would take the live heap to threshold bytes, which delays large requests. If a full
// collection leaves the heap above the threshold, it also closes connections. It runs until stop is closed.
func (s *Accounts) WatchHeap(heap Heap, threshold int64, stop <-chan struct{}) {
	s.heap.threshold.Store(threshold)
	backoff := sched.Backoff{Min: minRecheck, Max: maxRecheck}

	for {
		collected := heap.Collected() // before measuring, so that no collection is missed
		excess := s.measure(heap)
		if excess > 0 {
			// The measurement may include garbage, for which no connection must be closed.
			heap.Collect()
			excess = s.measure(heap)
		}
		s.heap.overloaded.Store(excess > 0)
		s.wake()

		if excess > 0 {
			// Far above the threshold, the memory may be spread over so many connections that none holds much.
			critical := excess > threshold/criticalDivisor
			if s.shed(excess, substantialBytes) || (critical && s.shed(excess/unchargedFactor, 0)) {
				backoff.Reset()
			}
			if !sched.SleepUnless(stop, backoff.Next()) {
				return
			}
			continue
		}

		backoff.Reset()
		select {
		case <-collected:
		case <-stop:
			return
		}
	}
}

// measure updates the capacity, and returns by how much the live heap exceeds the threshold.
func (s *Accounts) measure(heap Heap) int64 {
	live, threshold := heap.Live(), s.heap.threshold.Load()
	s.heap.live.Store(live)
	// The charges can exceed the live heap, because memory is reserved before it is allocated.
	uncharged := max(0, live-s.total())
	// However full the heap is, requests keep some memory; see significantDivisor.
	s.heap.capacity.Store(max(threshold-uncharged, s.retained.Load()+s.heap.significant()))
	return live - threshold
}

// shed closes the largest connections of the user who holds the most, until they add up to excess bytes. It considers only those
// with at least minBytes, and reports whether it has closed any. It leaves a user alone unless those connections are significant.
func (s *Accounts) shed(excess, minBytes int64) bool {
	type holder struct {
		*Meter
		bytes int64
	}

	var largest []holder
	largestBytes := s.heap.significant()
	s.mu.Lock()
	for _, a := range s.byOwner {
		var holders []holder
		var sum int64
		for m := range a.meters {
			bytes := m.requests.Load() + m.retained.Load()
			if bytes >= minBytes && m.abort != nil && !m.canceled {
				holders = append(holders, holder{m, bytes})
				sum += bytes
			}
		}
		if sum > largestBytes {
			largest, largestBytes = holders, sum
		}
	}
	s.mu.Unlock()

	slices.SortFunc(largest, func(a, b holder) int { return cmp.Compare(b.bytes, a.bytes) })
	for _, h := range largest {
		if excess <= 0 {
			break
		}
		h.account.blame()
		h.abort()
		s.heap.rejections.Add(1)
		excess -= h.bytes
	}
	return len(largest) > 0
}

// HeapUsage reports the live heap, the threshold of the backstop and its rejections. It names the largest user only if that user holds a
// significant part of the heap.
func (s *Accounts) HeapUsage() fair.Usage {
	u := fair.Usage{Used: s.heap.live.Load(), Capacity: s.heap.threshold.Load(), Rejections: s.heap.rejections.Load()}
	if owner, bytes := s.largest(); bytes >= s.heap.significant() {
		u.Largest, u.LargestUsed = owner, bytes
	}
	return u
}
