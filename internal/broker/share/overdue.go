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
	// overdueCheckMs is how often a partition with overdue records looks for those whose retries have ended.
	overdueCheckMs = 1000
	// lastAttemptMs is how long a record whose time is up waits for a member to make a last attempt.
	lastAttemptMs = 5000
	// maxOverdueCount leaves room for one more delivery below the count of forgetOutcomes, which must outrank a stored dead letter.
	maxOverdueCount = math.MaxInt16 - 2
)

// keyRetries describes the failures of a key since its last success. It is not persisted.
type keyRetries struct {
	failing bool
	sinceMs int64
	// successes is keyIndex.successes at the key's latest failure.
	successes uint64
	// retainedMs is when retention becomes a threat to the head, as of its latest delivery. It is valid if limited is set.
	retainedMs int64
	limited    bool
}

// endMs returns the time from which a failure is the last for an overdue record.
func (k *keyRetries) endMs(p policy) int64 {
	if k.limited {
		return min(k.sinceMs+p.retryMs, k.retainedMs)
	}
	return k.sinceMs + p.retryMs
}

// retention tells a fetch how long the records that it acquires are safe from deletion.
type retention struct {
	ms, bytes     int64 // half of the topic's limits; negative if it has none
	logBytes      int64 // the size of the log from the claimed records on
	nowMs, wallMs int64
}

// retentionOf returns the retention of claimed records. It performs no I/O.
func (p *partition) retentionOf(claimed *claim) retention {
	log, records := p.source.Log(), &claimed.records
	limits := retention{ms: -1, bytes: -1, nowMs: p.leader.nowMs(), wallMs: p.leader.opts.Runtime.WallMs()}
	config := log.Config()
	if config.Delete && config.RetentionMs >= 0 {
		limits.ms = config.RetentionMs / 2
	}
	if config.Delete && config.RetentionBytes >= 0 {
		limits.bytes, limits.logBytes = config.RetentionBytes/2, bytesFrom(log, records)
	}
	return limits
}

// bytesFrom returns the size of a log from some records on. The size of the remote part is estimated from those records.
func bytesFrom(log *commitlog.Log, records *Records) int64 {
	if bytes := log.BytesFrom(records); bytes > 0 {
		return bytes
	}
	remote := max(log.LocalStartOffset()-records.FirstOffset, 0)
	return log.Size() + remote*int64(records.Len())/max(records.NextOffset-records.FirstOffset, 1)
}

// noteAttempt prepares for the failure of a head that has just been acquired as the range s, if that would use up its attempts.
func (a *acquirer) noteAttempt(e *keyEntry, s *offsetRange, span *batchSpan) {
	if e.backlog == nil || s.count < a.policy.deliveries {
		return
	}
	s.alone = true

	limits, retries := &a.limits.retention, &e.backlog.retries
	switch age := limits.wallMs - span.timestamp; {
	case limits.bytes >= 0 && limits.logBytes-int64(span.end) >= limits.bytes:
		retries.retainedMs, retries.limited = limits.nowMs, true
	case limits.ms < 0:
		retries.limited = false
	case span.timestamp >= 0 && age >= 0:
		retries.retainedMs, retries.limited = limits.nowMs+limits.ms-age, true
	case !retries.limited: // the record's age is unknown, so its key's time counts
		retries.retainedMs, retries.limited = limits.nowMs+limits.ms, true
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
		othersSucceed := retries.successes != x.successes
		retries.successes = x.successes

		endMs = retries.endMs(p)
		crowdedOut := e.overdue && x.overdue > manyOverdue && othersSucceed
		retried = s.count >= p.deliveries && nowMs < endMs && !crowdedOut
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

// endRetries gives up the overdue records that no member holds, if their time is up or retention.bytes threatens them. Waiting for another
// failure would let retention delete them without a letter, because the backoff may be long, and the members may have left.
func (r *records) endRetries(nowMs int64, p policy, threatened func(offset int64) bool) (changed bool) {
	if r.keys == nil || r.keys.overdue == 0 {
		return false
	}

	r.updateKeys()
	unsafe := true // until the first record that is safe, because later ones are safer
	for _, e := range r.keys.entries {
		if !e.overdue || (e.state != waiting && e.state != available) {
			continue
		}
		if unsafe = unsafe && threatened(e.offset); unsafe || nowMs >= e.backlog.retries.endMs(p)+lastAttemptMs {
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

// threatened reports whether half of retention.bytes has been written after the segment of an offset. It performs no I/O.
func (p *partition) threatened(offset int64) bool {
	log := p.source.Log()
	config := log.Config()
	return config.Delete && config.RetentionBytes >= 0 && log.BytesAfter(offset) >= config.RetentionBytes/2
}

// firstOverdue returns the overdue record whose retries end first. ok is false if there is none.
func (x *keyIndex) firstOverdue(p policy) (offset, endMs int64, ok bool) {
	for _, e := range x.entries {
		if !e.overdue || e.state == archiving {
			continue
		}
		if end := e.backlog.retries.endMs(p); !ok || end < endMs {
			offset, endMs, ok = e.offset, end, true
		}
	}
	return offset, endMs, ok
}

// failing reports whether a head's key has failed since its last success.
func (e *keyEntry) failing() bool { return e.backlog != nil && e.backlog.retries.failing }
