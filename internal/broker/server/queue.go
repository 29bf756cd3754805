package server

import (
	"encoding/binary"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/memory"
)

// responseQueue holds a connection's delayed responses, and all responses after them, in request order.
//
// Positions are byte offsets in the stream of all queued responses, so they stay valid when the front of the buffer is
// removed.
type responseQueue struct {
	mu sync.Mutex
	// changed is signaled when responses are sent, when the queue drains, and when the connection fails.
	changed *sync.Cond

	b            []byte // encoded responses that were not written yet
	base         uint64 // position of b[0]
	responses    ring[queuedResponse]
	pendingCodes ring[queuedCode]
	taken        []timedResponses // the responses that are being written

	meter   *memory.Meter
	charged int64 // for the responses that are queued or being written

	writing bool // runResponses is running
	broken  bool // the connection has failed

	wake chan struct{} // notifies runResponses that the first response may be complete
}

// queuedResponse describes a response in responseQueue.b. At its deadline, the error codes that are still pending become timeoutCode.
type queuedResponse struct {
	end          uint64 // position after the response's last byte
	unfilled     int    // number of error codes still pending
	firstTicket  uint64 // ticket of the response's first pending error code
	pendingCodes int    // number of tickets, including those that have been completed
	deadline     time.Time
	timeoutCode  int16
	timing       timing
}

// queuedCode is a pending error code. Its sequence number in responseQueue.pendingCodes is its ticket.
type queuedCode struct {
	pos      uint64 // position of the int16 to fill in
	response uint64 // sequence number of the containing response in the ring
	filled   bool
}

// queuedCost returns the memory of queued responses, including their pending error codes and whatever waits to complete them.
func queuedCost(encodedBytes int) int64 { return 6 * int64(encodedBytes) }

func newResponseQueue(meter *memory.Meter) *responseQueue {
	q := &responseQueue{meter: meter, wake: make(chan struct{}, 1)}
	q.changed = sync.NewCond(&q.mu)
	return q
}

// idle reports whether all responses have been written. Only the connection's goroutine adds responses, so for that
// goroutine a true result cannot become stale.
func (q *responseQueue) idle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.responses.len() == 0 && !q.writing
}

// waiting returns the number of queued responses and the ticket for the next pending error code.
func (q *responseQueue) waiting() (responses int, nextTicket uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.responses.len(), q.pendingCodes.next
}

// push appends the responses of a run and reports whether runResponses must be started for them.
// It keeps no reference to staged. The caller has charged their queuedCost, which the queue releases.
func (q *responseQueue) push(staged *StagedResponses, now time.Time) (start bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.broken {
		dropped := time.Now()
		staged.timing.record(len(staged.ends), dropped, dropped)
		q.meter.Release(queuedCost(len(staged.b)))
		return false
	}

	q.charged += queuedCost(len(staged.b))
	from := q.base + uint64(len(q.b))
	q.b = append(q.b, staged.b...)

	firstCode := 0 // index in the run's pending error codes of the current response's first one
	for _, resp := range staged.ends {
		number := q.responses.next
		for i := range resp.pendingCodes {
			pos := from + uint64(staged.pendingCodes[firstCode+i].pos)
			q.pendingCodes.push(queuedCode{pos: pos, response: number})
		}
		q.responses.push(queuedResponse{
			end:          from + uint64(resp.end),
			unfilled:     resp.pendingCodes,
			firstTicket:  staged.firstTicket + uint64(firstCode),
			pendingCodes: resp.pendingCodes,
			deadline:     now.Add(time.Duration(resp.timeoutMs) * time.Millisecond),
			timeoutCode:  resp.timeoutCode,
			timing:       staged.timing,
		})
		firstCode += resp.pendingCodes
	}

	start = !q.writing
	q.writing = true
	return start
}

// complete sets a pending error code. Tickets of responses that were already sent are ignored.
func (q *responseQueue) complete(ticket uint64, code int16) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.fillLocked(ticket, code)
}

// fillLocked implements complete. The first value for a ticket wins.
func (q *responseQueue) fillLocked(ticket uint64, code int16) {
	pending := q.pendingCodes.at(ticket)
	if pending == nil || pending.filled || q.broken {
		return
	}

	pending.filled = true
	if code != 0 { // the staged response already reports success
		binary.BigEndian.PutUint16(q.b[pending.pos-q.base:], uint16(code))
	}

	resp := q.responses.at(pending.response)
	if meter := resp.timing.meter; meter != nil {
		meter.Completed(code)
	}

	// Responses are sent in order, so only the completion of the first one gives the writer anything to do.
	resp.unfilled--
	if resp.unfilled == 0 && pending.response == q.responses.first() {
		q.wakeWriter()
	}
}

func (q *responseQueue) wakeWriter() {
	sched.Notify(q.wake)
}

// expire sets the remaining error codes of the first response to its timeout code if its deadline has passed.
func (q *responseQueue) expire(now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	head := q.responses.head()
	if head == nil || now.Before(head.deadline) {
		return
	}

	code := head.timeoutCode
	for ticket := head.firstTicket; ticket < head.firstTicket+uint64(head.pendingCodes); ticket++ {
		q.fillLocked(ticket, code)
	}
}

// takeComplete moves the complete responses at the front of the queue to dst. If there are none, it returns the
// deadline of the first response. If the queue is empty or has failed, it returns done, and runResponses exits.
func (q *responseQueue) takeComplete(dst []byte) (out []byte, deadline time.Time, done bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.broken || q.responses.len() == 0 {
		q.writing = false
		largestRing := max(len(q.responses.items), len(q.pendingCodes.items))
		if cap(q.b) > busyQueueBytes || largestRing > busyQueueResponses {
			q.shrinkLocked()
		}
		q.changed.Broadcast()
		return dst, time.Time{}, true
	}

	end := q.base
	for resp := q.responses.head(); resp != nil && resp.unfilled == 0; resp = q.responses.head() {
		end = resp.end
		// Consecutive responses of one run share an entry, for written to record.
		if n := len(q.taken); n == 0 || q.taken[n-1].timing != resp.timing {
			q.taken = append(q.taken, timedResponses{timing: resp.timing})
		}
		q.taken[len(q.taken)-1].count++
		for range resp.pendingCodes {
			q.pendingCodes.pop()
		}
		q.responses.pop()
	}
	if end == q.base {
		return dst, q.responses.head().deadline, false
	}

	n := int(end - q.base)
	dst = append(dst, q.b[:n]...)
	q.b = q.b[:copy(q.b, q.b[n:])]
	q.base = end
	return dst, time.Time{}, false
}

// Capacity that an empty queue retains while its connection is active. Most queues drain many times per second and
// would otherwise have to grow again.
const (
	busyQueueBytes     = 64 << 10
	busyQueueResponses = 256
)

// shrinkIfIdle shrinks the queue of an idle connection.
func (q *responseQueue) shrinkIfIdle() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.responses.len() == 0 && !q.writing {
		q.shrinkLocked()
	}
}

// keepQueueBytes is the buffer capacity that the queue of an idle connection retains.
const keepQueueBytes = 512

// shrinkLocked releases the spare capacity of an empty queue.
func (q *responseQueue) shrinkLocked() {
	if cap(q.b) > keepQueueBytes {
		q.b = nil
	}
	q.taken = nil
	q.responses.shrink()
	q.pendingCodes.shrink()
}

// written records the responses of a write of n bytes that started at the given time, and wakes the callers of waitBelow.
func (q *responseQueue) written(n int, since time.Time) {
	now := time.Now()
	q.mu.Lock()
	defer q.mu.Unlock()

	for i := range q.taken {
		q.taken[i].record(q.taken[i].count, since, now)
	}
	q.taken = q.taken[:0]

	q.releaseLocked(min(queuedCost(n), q.charged)) // fail may have released the charge during the write
	q.changed.Broadcast()
}

func (q *responseQueue) releaseLocked(n int64) {
	q.charged -= n
	q.meter.Release(n)
}

// fail drops all responses because the connection is about to be closed.
func (q *responseQueue) fail() {
	q.mu.Lock()
	defer q.mu.Unlock()

	if !q.broken { // a client that gives up has waited longest, so its requests must count
		now := time.Now()
		for n := q.responses.first(); n < q.responses.next; n++ {
			q.responses.at(n).timing.record(1, now, now)
		}
	}

	q.broken = true
	q.releaseLocked(q.charged)
	q.wakeWriter()
	q.changed.Broadcast()
}

// waitBelow blocks until fewer than n responses are queued or, if n is 1, until all of them have been written. It
// returns false if the connection has failed.
func (q *responseQueue) waitBelow(n int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.broken && (q.responses.len() >= n || (n == 1 && q.writing)) {
		q.changed.Wait()
	}
	return !q.broken
}
