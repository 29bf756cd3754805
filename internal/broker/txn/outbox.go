package txn

import (
	"sync"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

// route is a lane to a broker. Lanes do not wait for each other.
type route struct {
	broker, lane int32
}

// outbox sends queued items to brokers, with one request in flight per route. Each request carries all items queued
// since the previous one. Idle routes use no resources.
type outbox[T any] struct {
	// send sends the items in one request. It blocks until the response arrives and reports each
	// item's result.
	send func(to route, items []T)
	rt   *shard.Runtime

	mu       sync.Mutex
	queues   map[route]*queue[T] // an entry exists while a goroutine sends on the route
	requests uint64              // number of requests so far
	closed   bool
	running  sync.WaitGroup
}

// queue holds the items that wait for a route.
type queue[T any] struct {
	items   []T
	request uint64 // number of the request in flight
}

func newOutbox[T any](rt *shard.Runtime, send func(to route, items []T)) *outbox[T] {
	return &outbox[T]{send: send, rt: rt, queues: map[route]*queue[T]{}}
}

// pickLane returns the first idle route among lanes 0 to lanes-1 of a broker. If all are busy, it returns the one with
// the most recent request, which is the least likely to be stuck.
func (o *outbox[T]) pickLane(broker, lanes int32) route {
	o.mu.Lock()
	defer o.mu.Unlock()

	best := route{broker, 0}
	for lane := range lanes {
		r := route{broker, lane}
		q := o.queues[r]
		if q == nil {
			return r
		}
		if q.request > o.queues[best].request {
			best = r
		}
	}
	return best
}

// add queues an item. It returns false if the outbox is closed.
func (o *outbox[T]) add(to route, item T) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return false
	}

	q := o.queues[to]
	if q == nil {
		q = &queue[T]{request: o.requests + 1} // it counts as the newest request until run numbers it
		o.queues[to] = q
		o.running.Add(1)
		o.rt.Go(func() { o.run(to, q) })
	}
	q.items = append(q.items, item)
	return true
}

// run sends requests until the route's queue is empty.
func (o *outbox[T]) run(to route, pending *queue[T]) {
	defer o.running.Done()
	for {
		o.mu.Lock()
		items := pending.items
		if len(items) == 0 {
			delete(o.queues, to)
			o.mu.Unlock()
			return
		}

		o.requests++
		pending.items, pending.request = nil, o.requests
		o.mu.Unlock()
		o.send(to, items)
	}
}

// close rejects new items and waits until all queued items have completed.
func (o *outbox[T]) close() {
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	o.running.Wait()
}
