package simulator

import (
	"container/heap"
	"time"
)

// event is a scheduled event. It is dropped if its process dies first.
type event struct {
	at    time.Duration
	seq   uint64 // breaks ties between simultaneous events, in creation order
	of    *process
	name  string
	run   func()
	index int // index in the queue, -1 if removed
}

// events is a queue of future events, ordered by time.
type events struct {
	queue eventHeap
	seq   uint64
}

// after schedules run after a duration. If of is nil, the event belongs to no process.
func (w *simulation) after(d time.Duration, of *process, what string, run func()) *event {
	w.seq++
	e := &event{at: w.now() + max(d, 0), seq: w.seq, of: of, name: what, run: run}
	heap.Push(&w.queue, e)
	return e
}

// cancel removes an event from the queue.
func (w *simulation) cancel(e *event) {
	if e != nil && e.index >= 0 {
		heap.Remove(&w.queue, e.index)
	}
}

// every schedules run periodically while the process is alive.
func (w *simulation) every(d time.Duration, of *process, what string, run func()) {
	var again func()
	again = func() {
		run()
		if !of.dead {
			w.after(d, of, what, again)
		}
	}
	w.after(d, of, what, again)
}

// pop removes and returns the next event, or nil if there is none at or before until.
func (e *events) pop(until time.Duration) *event {
	if len(e.queue) == 0 || e.queue[0].at > until {
		return nil
	}
	return heap.Pop(&e.queue).(*event)
}

type eventHeap []*event

func (h eventHeap) Len() int { return len(h) }
func (h eventHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || (h[i].at == h[j].at && h[i].seq < h[j].seq)
}
func (h eventHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}
func (h *eventHeap) Push(x any) {
	x.(*event).index = len(*h)
	*h = append(*h, x.(*event))
}
func (h *eventHeap) Pop() any {
	last := len(*h) - 1
	e := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	e.index = -1
	return e
}
