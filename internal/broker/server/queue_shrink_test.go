package server

import (
	"testing"
	"time"
)

// drain sends n delayed responses through the queue.
func drain(t *testing.T, q *responseQueue, n int) {
	t.Helper()
	_, first := q.waiting()
	a := &StagedResponses{firstTicket: first}
	for i := range n {
		a.b = append(a.b, make([]byte, 50)...)
		a.pendingCodes = append(a.pendingCodes, pendingCode{pos: 50*i + 10})
		a.ends = append(a.ends, responseEnd{end: 50 * (i + 1), pendingCodes: 1, timeoutMs: 1000})
	}
	q.push(a, time.Now())
	for i := range n {
		q.complete(first+uint64(i), 0)
	}
	out, _, done := q.takeComplete(nil)
	if len(out) != 50*n || done {
		t.Fatalf("%d bytes of %d responses, done %t", len(out), n, done)
	}
	if _, _, done := q.takeComplete(nil); !done {
		t.Fatal("the queue is not drained")
	}
}

// TestQueueKeepsMemoryInUse verifies that a queue that drains regularly does not reallocate, that memory from a burst
// is released, and that an idle queue uses almost none.
func TestQueueKeepsMemoryInUse(t *testing.T) {
	q := newResponseQueue(nil)
	drain(t, q, 100)
	if n := len(q.responses.items); n < 100 || cap(q.b) < 5000 {
		t.Errorf("retained capacity for %d responses and %d bytes", n, cap(q.b))
	}
	q.shrinkIfIdle()
	if n := len(q.responses.items); n > 8 {
		t.Errorf("the idle queue retains capacity for %d responses, want at most 8", n)
	}
	if n := len(q.pendingCodes.items); n > 8 {
		t.Errorf("the idle queue retains capacity for %d pending codes, want at most 8", n)
	}
	if cap(q.b) > keepQueueBytes {
		t.Errorf("the idle queue retains %d bytes, want at most %d", cap(q.b), keepQueueBytes)
	}
	drain(t, q, 2*busyQueueResponses)
	if len(q.responses.items) > busyQueueResponses || len(q.pendingCodes.items) > busyQueueResponses {
		t.Errorf("queue retains capacity for %d responses after a burst", len(q.responses.items))
	}
}

// TestQueueShrinksOnlyWhenDrained verifies that shrinking a queue keeps its waiting responses.
func TestQueueShrinksOnlyWhenDrained(t *testing.T) {
	q := newResponseQueue(nil)
	a := &StagedResponses{b: make([]byte, 1000), pendingCodes: []pendingCode{{pos: 10}},
		ends: []responseEnd{{end: 1000, pendingCodes: 1, timeoutMs: 1000}}}
	q.push(a, time.Now())
	q.shrinkIfIdle()
	q.complete(0, 0)
	if out, _, _ := q.takeComplete(nil); len(out) != 1000 {
		t.Errorf("%d bytes of the response remain", len(out))
	}
}
