package share

import (
	"math"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// A dead letter frees its key, so an outage that outlasts a record's attempts would let its successors run without it. With key order, a
// record that has used its attempts is therefore overdue: it is retried until its key has been failing for share.retry.duration.ms.

const (
	// maxOverdue is the number of overdue records that do not count toward the window.
	maxOverdue = 20_000
	// manyOverdue is the number of overdue records above which they are retried only while no other key succeeds. They are then more likely
	// to be bad records than the victims of an outage.
	manyOverdue = 1000
	// minOverdueWaitMs keeps a record that kills its member, or a group without a backoff, from spinning for a day.
	minOverdueWaitMs = 1000
	// overdueCheckMs is how often a partition looks for overdue records that retention threatens.
	overdueCheckMs = 1000
	// maxOverdueCount leaves room for one more delivery below the count of forgetOutcomes, which must outrank a stored dead letter.
	maxOverdueCount = math.MaxInt16 - 2
)

// keyRetries describes the failures of a key since its last success. It is not persisted.
type keyRetries struct {
	failing bool
	sinceMs int64
	// successes is keyIndex.successes at the key's latest failure.
	successes uint64
	// producedMs is when the head was produced, on the monotonic clock. It is valid if dated is set.
	producedMs int64
	dated      bool
	// outgrown is set if half of retention.bytes had been written after the head at its latest delivery.
	outgrown bool
}

// retention has half of a topic's limits, which is where retries end. Each is math.MaxInt64/2 if the topic has no such limit.
type retention struct{ ms, bytes int64 }

func retentionOf(log *commitlog.Log) retention {
	config := log.Config()
	half := func(limit int64) int64 {
		if !config.Delete || limit < 0 {
			limit = math.MaxInt64
		}
		return limit / 2
	}
	return retention{half(config.RetentionMs), half(config.RetentionBytes)}
}

// ageLimits tells a fetch how old the records that it acquires are.
type ageLimits struct {
	spareBytes    int64 // what may still be written before retries end for the first of the claimed records
	nowMs, wallMs int64
}

// ageLimitsOf returns the limits for claimed records. It performs no I/O.
func (p *partition) ageLimitsOf(claimed *claim) ageLimits {
	log := p.source.Log()
	bytes := log.BytesFrom(&claimed.records)
	if bytes == 0 { // they are not local
		bytes = bytesAfter(p.source, claimed.records.FirstOffset)
	}
	return ageLimits{retentionOf(log).bytes - bytes, p.leader.nowMs(), p.leader.opts.Runtime.WallMs()}
}

// bytesAfter returns the size of a log after the segment of an offset, which is what decides when retention deletes that segment. It
// assumes that the remote records are of equal size. It performs no I/O.
func bytesAfter(source Source, offset int64) int64 {
	log := source.Log()
	evicted := log.LocalStartOffset() - offset
	if evicted <= 0 {
		return log.BytesAfter(offset)
	}
	remote, _ := source.Remote()
	return log.Size() + evicted*(remote.Bytes/max(remote.EndOffset-remote.StartOffset, 1))
}

// noteAttempt prepares for the failure of a head that has just been acquired as the range s.
func (a *acquirer) noteAttempt(e *keyEntry, s *offsetRange, span *batchSpan) {
	if e.backlog == nil {
		return
	}
	if s.count >= a.policy.deliveries {
		s.alone = true
	}

	limits, retries := &a.limits.age, &e.backlog.retries
	retries.outgrown = limits.spareBytes+int64(span.end) <= 0
	if !e.overdue {
		retries.producedMs, retries.dated = limits.nowMs, true
		if span.timestamp >= 0 { // a record with a missing or future timestamp ages from now on
			retries.producedMs -= max(limits.wallMs-span.timestamp, 0)
		}
	}
}

// headsIn returns the heads among the offsets of a range.
func (x *keyIndex) headsIn(s *offsetRange) []keyEntry {
	from, _ := findEntry(x.entries, s.first)
	to, _ := findEntry(x.entries, s.last+1)
	return x.entries[from:to]
}

// noteSuccess forgets the failures of the keys of accepted records.
func (x *keyIndex) noteSuccess(s *offsetRange) {
	x.successes++
	for _, e := range x.headsIn(s) {
		if e.backlog != nil {
			e.backlog.retries = keyRetries{}
		}
	}
}

// noteFailure records that the delivery of s has failed. If s is an overdue record that must be retried, it returns the time at which
// that ends.
func (x *keyIndex) noteFailure(s *offsetRange, nowMs int64, p policy) (endMs int64, retried bool) {
	heads := x.headsIn(s)
	for i := range heads {
		e := &heads[i]
		if e.backlog == nil {
			continue // a record without a key blocks nothing
		}

		retries := &e.backlog.retries
		if !retries.failing {
			retries.failing, retries.sinceMs = true, nowMs
		}
		if !retries.dated { // it was acquired before the group had an order
			retries.producedMs, retries.dated = nowMs, true
		}
		othersSucceed := retries.successes != x.successes
		retries.successes = x.successes

		endMs = retries.sinceMs + p.retryMs
		crowdedOut := e.overdue && x.overdue > manyOverdue && othersSucceed
		ended := nowMs >= endMs || retries.outgrown || crowdedOut
		retried = s.count >= p.deliveries && !ended
		if retried && !e.overdue {
			e.overdue = true
			x.overdue++
		}
	}
	return endMs, retried
}

// retryOverdue makes an overdue record wait for its next delivery, which is at endMs at the latest.
func (r *records) retryOverdue(s *offsetRange, nowMs, endMs int64, p policy) {
	// Nothing is written, so the stored count stays below the limit. Apache Kafka would otherwise give the record up without a delivery.
	s.state, s.unwritten, s.count = waiting, false, min(s.count, maxOverdueCount)
	s.deadlineMs = nowMs + max(min(jitter(p.backoff(s.count), nowMs+s.first), endMs-nowMs), minOverdueWaitMs)
	r.deadlineMs = min(r.deadlineMs, s.deadlineMs)
}

// rescueOverdue gives up the overdue records that retention threatens, unless a member holds them. Waiting for another failure would let it
// delete them without a letter, because the backoff may be long, and the members may have left.
//
// The end of share.retry.duration.ms does need a failure. After an outage, records may only be waiting for a busy member.
func (r *records) rescueOverdue(nowMs int64, p policy, source Source) (changed bool) {
	if r.keys == nil || r.keys.overdue == 0 {
		return false
	}

	r.updateKeys()
	limits, outgrown := retentionOf(source.Log()), true
	for _, e := range r.keys.entries {
		if !e.overdue || (e.state != waiting && e.state != available) {
			continue
		}
		outgrown = outgrown && bytesAfter(source, e.offset) >= limits.bytes // fewer bytes follow each later record
		if outgrown || nowMs >= e.backlog.retries.producedMs+limits.ms {
			r.change(e.offset, e.offset, func(s *offsetRange) {
				p.reject(s)
				r.countIfDropped(s)
			})
			changed = true
		}
	}
	if changed {
		r.compact()
	}
	return changed
}

// firstOverdue returns the overdue record whose retries end first, unless retention.bytes ends them. ok is false if there is none.
func (x *keyIndex) firstOverdue(p policy, limits retention) (offset, endMs int64, ok bool) {
	for _, e := range x.entries {
		if !e.overdue || e.state == archiving {
			continue
		}
		retries := &e.backlog.retries
		if end := min(retries.sinceMs+p.retryMs, retries.producedMs+limits.ms); !ok || end < endMs {
			offset, endMs, ok = e.offset, end, true
		}
	}
	return offset, endMs, ok
}

// failing reports whether a head's key has failed since its last success.
func (e *keyEntry) failing() bool { return e.backlog != nil && e.backlog.retries.failing }
