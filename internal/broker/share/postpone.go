package share

import (
	"cmp"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// To postpone a record is to release it without using an attempt, because its failure says little about it. Nothing is written, since the
// stored delivery count is still that from before the delivery. A new leader therefore delivers the record at once, and starts again.

const (
	// postponeLimitMs is how long a record is spared if it may be to blame; see wire.Postponement.
	postponeLimitMs = int64(time.Hour / time.Millisecond)
	// Unless the member names a wait, it doubles from firstPostponeMs to lastPostponeMs.
	firstPostponeMs, lastPostponeMs = 1000, 60_000
	// maxReasonBytes limits the reason that is kept for a failure.
	maxReasonBytes = 100
)

// verdict is what a member says about the records that it releases or rejects. It is the zero value for Kafka's clients.
type verdict struct {
	postponement wire.Postponement
	waitMs       int64 // 0 lets the leader choose
	reason       string
	// sinceSuccessMs is the age of the success that makes the failure isolated.
	sinceSuccessMs int64
}

// verdictOf returns the verdict in the tagged fields of a request.
func verdictOf(req *wire.ShareFetchRequest) verdict {
	// The reason reaches terminals and notifications. Escaping it can make it longer.
	reason := wording.Clip(wording.Escape(wording.Clip(req.FailureReason, maxReasonBytes)), maxReasonBytes)
	return verdict{
		postponement:   wire.Postponement(req.Postponement),
		sinceSuccessMs: int64(req.SinceSuccessMs),
		waitMs:         min(int64(req.RetryAfterMs), wire.MaxRetryAfter.Milliseconds()),
		reason:         strings.ToValidUTF8(reason, ""),
	}
}

// history has what members have said about the failures of a range. It is immutable, because the parts of a split range share it.
type history struct {
	reason    string // of the latest failure; may be empty
	postponed bool   // the latest failure was a postponement
	failedMs  int64  // when that was

	postponements int16
	firstMs       int64 // when the records were first postponed
	isolated      bool  // they have had an isolated failure, for the first time at isolatedMs
	isolatedMs    int64
}

// remember replaces the range's history with one that ends with a verdict. A range that has only had Kafka's clients gets none.
func (s *offsetRange) remember(v verdict, nowMs int64) {
	if s.history == nil && v == (verdict{}) {
		return
	}
	s.history = new(*cmp.Or(s.history, &history{}))
	s.history.reason, s.history.postponed, s.history.failedMs = v.reason, false, nowMs
}

// isPostponed reports whether the latest delivery of the records ended with a postponement.
func (s *offsetRange) isPostponed() bool { return s.history != nil && s.history.postponed }

// kindFor returns how the verdict postpones a range, given what has happened to it before. past may be nil.
func (v verdict) kindFor(past *history, nowMs int64) wire.Postponement {
	outdated := past != nil && past.failedMs > nowMs-v.sinceSuccessMs
	switch {
	case v.postponement == wire.PostponedIsolated && outdated:
		return wire.PostponedFreely
	case v.postponement == wire.ReleasedIsolated && outdated:
		return wire.PostponedDoubtfully
	case v.postponement == wire.ReleasedIsolated:
		return wire.NotPostponed
	}
	return v.postponement
}

// putBack handles records that a member has released or postponed.
func (r *records) putBack(s *offsetRange, nowMs int64, p policy) {
	kind := p.verdict.kindFor(s.history, nowMs)
	s.remember(p.verdict, nowMs)
	if kind == wire.NotPostponed {
		r.retry(s, nowMs, p, released)
		return
	}

	past := s.history // remember has just created it, so it is not shared yet
	if past.postponements == 0 {
		past.firstMs = nowMs
	}
	past.postponements = min(past.postponements+1, maxOverdueCount)
	if kind == wire.PostponedIsolated && !past.isolated {
		past.isolated, past.isolatedMs = true, nowMs
	}

	switch {
	case kind == wire.PostponedDoubtfully && nowMs-past.firstMs >= postponeLimitMs:
		r.retry(s, nowMs, p, released)
		return
	case kind == wire.PostponedIsolated && nowMs-past.isolatedMs >= postponeLimitMs:
		r.retry(s, nowMs, p, released)
		if s.state != available && s.state != waiting {
			return // that was its last attempt
		}
	default:
		s.count, s.ending = s.count-1, released
	}

	doubling := policy{backoffMs: firstPostponeMs, maxBackoffMs: lastPostponeMs}
	s.state, s.deadlineMs = waiting, nowMs+cmp.Or(p.verdict.waitMs, doubling.backoff(past.postponements))
	past.postponed, r.postpones = true, true
	r.deadlineMs = min(r.deadlineMs, s.deadlineMs)
}

// nextInTurn is next, but includes the postponed records. With the oldest first, those could keep the members busy for ever. They alternate
// with the others instead, and the one whose wait ended first goes first. No record at or after end can be delivered.
func (r *records) nextInTurn(maxLocks, end int64) (offset int64, ok bool) {
	offset, ok = r.next(maxLocks)
	if !r.postpones || (ok && offset < end && r.postponedLast) {
		return offset, ok
	}

	var first *offsetRange
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state == available && s.isPostponed() && (first == nil || s.deadlineMs < first.deadlineMs) {
			first = s
		}
	}
	if first == nil {
		return offset, ok
	}
	return first.first, true
}
