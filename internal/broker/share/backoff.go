package share

import (
	"math"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// backoff returns the longest wait, in milliseconds, after the given number of deliveries.
func (p policy) backoff(deliveries int16) int64 {
	// Backoff does only arithmetic on its durations, so they can hold milliseconds.
	b := sched.Backoff{Min: time.Duration(p.backoffMs), Max: time.Duration(max(p.backoffMs, p.maxBackoffMs))}
	return int64(b.Delay(int(deliveries) - 1))
}

// jitter shortens a wait by up to a fifth. It hashes seed instead of drawing a random number, so that simulations can be replayed.
func jitter(waitMs, seed int64) int64 {
	const goldenRatio = 0x9e3779b97f4a7c15
	return waitMs - int64((uint64(seed)*goldenRatio>>32)%uint64(waitMs/5+1))
}

// departureWaitMs replaces a longer backoff if a record's member has left. The members of one process usually leave together, and one whose
// connection is about to close would otherwise take the record and use another attempt.
const departureWaitMs = 250

// retry handles records that were released. They wait for the backoff, unless this was their last delivery.
func (r *records) retry(s *offsetRange, nowMs int64, p policy, how ending) {
	s.ending = how
	if r.keys != nil && p.retryMs > 0 {
		if endMs, retried := r.keys.noteFailure(s, nowMs, p); retried {
			r.retryOverdue(s, nowMs, endMs, p)
			return
		}
	}

	p.release(s)
	switch {
	case s.state != available:
		r.countIfDropped(s)
	case p.backoffMs > 0:
		s.state = waiting
		s.deadlineMs = nowMs + jitter(p.backoff(s.count), nowMs+s.first)
		if how == disconnected {
			s.deadlineMs = min(s.deadlineMs, nowMs+departureWaitMs)
		}
		r.deadlineMs = min(r.deadlineMs, s.deadlineMs)
	}
}

// endWaits makes the records available whose backoff has elapsed, and reports whether there were any. The caller must then call
// expire, which updates the earliest deadline.
func (r *records) endWaits(nowMs int64) (ended bool) {
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state == waiting && s.deadlineMs <= nowMs {
			s.state, ended = available, true
			if !s.isPostponed() {
				s.deadlineMs = 0
			}
		}
	}
	if ended {
		r.compact()
	}
	return ended
}

// shortenWaits limits the remaining waits to the backoff of a new policy. That of a postponed record is not the group's.
func (r *records) shortenWaits(nowMs int64, p policy) {
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state == waiting && !s.isPostponed() {
			waitMs := p.backoff(s.count)
			if s.count >= p.deliveries {
				waitMs = max(min(waitMs, p.retryMs), minOverdueWaitMs)
			}
			s.deadlineMs = min(s.deadlineMs, nowMs+waitMs)
			r.deadlineMs = min(r.deadlineMs, s.deadlineMs)
		}
	}
}

// maxFinished keeps the number of completed records after the start offset within the int32 in which it is persisted.
const maxFinished = 1 << 30

// window returns the number of offsets from the start offset on that may be delivered.
//
// In Kafka, completed records count until the start offset passes them. With a backoff or postponements they do not, because a single
// waiting record would otherwise stop a busy partition. With key order, keyIndex.window is the limit instead.
func (r *records) window(c *GroupConfig) int64 {
	switch {
	case r.keys != nil:
		return maxFinished
	case c.BackoffMs == 0 && !r.postpones:
		return c.Locks
	}
	return c.Locks + min(r.completed(), maxFinished)
}

// forgetOutcomes gives all completed records the same state, so that their ranges merge here and on the coordinator. This bounds the
// state behind a waiting record, which the window does not. The count is the highest, so that it supersedes whatever was stored before.
func (r *records) forgetOutcomes() {
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state.terminal() && s.count != math.MaxInt16 {
			*s = offsetRange{first: s.first, last: s.last, state: acknowledged, count: math.MaxInt16, unwritten: true}
		}
	}
}
