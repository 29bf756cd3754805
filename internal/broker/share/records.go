package share

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/brolga-io/brolga/internal/model/health"
)

// state is the delivery state of a record. The values are those stored in __share_group_state.
type state int8

const (
	available    state = 0
	acquired     state = 1 // locked by a member; never persisted
	acknowledged state = 2
	archiving    state = 3 // undeliverable, but not yet written to the dead-letter topic (KIP-1191)
	archived     state = 4 // undeliverable, or a gap
	waiting      state = 5 // released, until its retry backoff has elapsed; persisted as available
)

// terminal reports whether the record's delivery is complete.
func (s state) terminal() bool { return s == acknowledged || s == archived }

// offsetRange is a contiguous range of records with identical state. Most ranges correspond to one acquisition, so
// memory use grows with the number of acquisitions rather than records.
type offsetRange struct {
	first, last int64
	// deadlineMs is when the acquisition lock expires or the wait ends. A postponed record keeps it while it is available.
	deadlineMs int64
	// owner is the member that has acquired the records.
	owner *member
	// history is nil unless a member has postponed the incomplete records, or given a reason for their failure.
	history           *history
	firstDeliverySize int32 // number of records in the first delivery
	count             int16 // delivery count
	state             state
	// unwritten is set if this state has not been sent to the coordinator yet.
	unwritten bool
	// writing is set while the archiving state is being persisted. The records must not be dead-lettered until then.
	writing bool
	// ending is that of the latest failed delivery.
	ending ending
	// oversized is set while the dead letter of an archiving record exceeds the size limit of its topic.
	oversized bool
	// alone keeps an acquired head from merging with its neighbors, because its key decides what follows a failure; see overdue.go.
	alone bool
}

// ending is how a failed delivery ended. It is not persisted.
type ending int8

const (
	unknownEnding ending = iota
	rejected
	released
	expired
	disconnected // the member's session ended
	skipped      // by an operator, without a delivery
)

// member identifies a group member for the lifetime of its session.
type member struct{ id string }

// sameState reports whether two ranges may be merged. It ignores firstDeliverySize, of which compact keeps the larger.
func (s *offsetRange) sameState(t *offsetRange) bool {
	if s.state == acquired && (s.alone || t.alone) {
		return false
	}
	return s.state == t.state && s.count == t.count && s.owner == t.owner && s.deadlineMs == t.deadlineMs &&
		s.unwritten == t.unwritten && s.writing == t.writing && s.ending == t.ending && s.oversized == t.oversized &&
		(s.history == t.history || s.state.terminal())
}

// records holds the in-flight state of a share partition. It is a pure state machine: the time is passed in, and it
// performs no I/O.
//
// All offsets below start are complete. ranges covers the offsets from start to end, in order and without gaps. No
// offset at or after end has been delivered. With key order, ranges shows blocked records as complete; see backlog.go.
type records struct {
	start, end int64
	ranges     []offsetRange
	// deadlineMs is a lower bound on the earliest deadline of a range. It may belong to records that have since been
	// acknowledged.
	deadlineMs int64
	// startWritten is the last start offset sent to the coordinator.
	startWritten int64
	writing      bool // some range has its writing flag set
	// outcomes has the records that were given up since the partition last passed them on to the Leader.
	outcomes outcomes
	// keys is nil unless the group keeps each key in order.
	keys *keyIndex
	// postpones is set once a record has been postponed, and postponedLast if the last one to be acquired was such a record.
	postpones, postponedLast bool
	skipping                 *skip // nil unless an operator is skipping jobs
	accepted                 int64 // the number of acceptances since the state was loaded
	failures                 int64 // the number of releases and lost locks since the latest acceptance
}

// noDeadline is later than any deadline.
const noDeadline = math.MaxInt64

// newRecords returns the state for the given start offset and the ranges stored by the coordinator.
func newRecords(start int64, known []offsetRange) *records {
	r := &records{start: start, end: start, startWritten: start, deadlineMs: noDeadline}
	slices.SortFunc(known, func(a, b offsetRange) int { return int(min(max(a.first-b.first, -1), 1)) })

	for _, s := range known {
		// Offsets below the start offset, or in an earlier range, are ignored.
		s.first = max(s.first, r.end)
		if s.first > s.last {
			continue
		}

		r.extend(s.first) // the offsets between stored ranges are available
		s.firstDeliverySize = int32(min(s.last-s.first+1, math.MaxInt32))
		r.ranges = append(r.ranges, s)
		r.end = s.last + 1
	}
	r.compact()
	return r
}

// extend grows the tracked range to end and marks the new offsets as available.
func (r *records) extend(end int64) {
	if end > r.end {
		r.ranges = append(r.ranges, offsetRange{first: r.end, last: end - 1})
		r.end = end
	}
}

// find returns the index of the first range that ends at or after offset, or len(r.ranges) if there is none.
func (r *records) find(offset int64) int {
	return sort.Search(len(r.ranges), func(i int) bool { return r.ranges[i].last >= offset })
}

// cut splits a range so that one begins at offset, and returns its index.
func (r *records) cut(offset int64) int {
	i := r.find(offset)
	if i == len(r.ranges) || r.ranges[i].first >= offset {
		return i
	}

	tail := r.ranges[i]
	tail.first = offset
	r.ranges[i].last = offset - 1
	r.ranges = slices.Insert(r.ranges, i+1, tail)
	return i + 1
}

// change calls f, which may modify its argument, for each range in [first, last]. The caller must call compact afterwards.
func (r *records) change(first, last int64, f func(*offsetRange)) {
	first, last = max(first, r.start), min(last, r.end-1)
	if first > last {
		return
	}
	from := r.cut(first)
	to := r.cut(last + 1)
	for i := from; i < to; i++ {
		f(&r.ranges[i])
	}
}

// compact merges adjacent ranges with identical state and advances the start offset past completed records.
func (r *records) compact() {
	if r.keys != nil && len(r.ranges) > 0 && r.ranges[0].state.terminal() {
		r.updateKeys() // the start offset must not pass a hidden record
	}

	// The ranges are moved down in place, and n is the number kept so far.
	list, n := r.ranges, 0
	for i := range list {
		s := &list[i]
		switch {
		case n == 0 && s.state.terminal():
			r.start = s.last + 1
		case n > 0 && list[n-1].sameState(s):
			list[n-1].last = s.last
			list[n-1].firstDeliverySize = max(list[n-1].firstDeliverySize, s.firstDeliverySize)
		default:
			if n != i {
				list[n] = *s
			}
			n++
		}
	}

	clear(list[n:])
	r.ranges = list[:n]
	if n == 0 && cap(list) > keptRanges {
		r.ranges = nil
	}
}

// keptRanges is the largest slice capacity that a partition with no in-flight records retains.
const keptRanges = 64

// startAt advances the start offset to the log start offset, archiving any records below it. In an ordered group, it stops at a record that
// a member holds, which must keep blocking its key. It returns the number of incomplete offsets that it has passed, except for failed
// records, which it counts as dropped itself.
func (r *records) startAt(offset int64) (passed int64) {
	if offset <= r.start {
		return 0
	}

	finished := r.start + r.completed()
	if r.keys != nil {
		r.dropMissing(nil, r.start, offset)
		held := slices.IndexFunc(r.ranges, func(s offsetRange) bool { return s.state == acquired && s.first < offset })
		if held >= 0 {
			first := r.ranges[held].first
			r.skip(first, offset-1)
			offset = first
		}
	}

	r.change(r.start, offset-1, func(s *offsetRange) {
		if s.state == archiving {
			r.outcomes.drop(s, health.DeadLetterFailed)
			finished += s.last - s.first + 1
		}
		s.state, s.owner, s.unwritten = archived, nil, false // the new start offset covers them
	})
	r.compact()
	if offset >= r.end {
		r.start, r.end = offset, offset
	}
	return r.start + r.completed() - finished
}

// next returns the first deliverable offset that is not postponed. ok is false if the in-flight window is full.
func (r *records) next(maxLocks int64) (offset int64, ok bool) {
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state == available && !s.isPostponed() && s.first <= r.lastInWindow(s, maxLocks) {
			return s.first, true
		}
	}
	return r.end, r.end-r.start < maxLocks
}

// lastInWindow returns the last offset of a range that may be delivered. A skip or a restore can leave untried ranges beyond the window.
func (r *records) lastInWindow(s *offsetRange, maxLocks int64) int64 {
	if s.count > 0 || s.history != nil {
		return s.last
	}
	return min(s.last, r.start+maxLocks-1)
}

// release releases all records that the member has acquired, because its session has ended.
func (r *records) release(m *member, nowMs int64, p policy) (changed bool) {
	return r.releaseIf(nowMs, p, disconnected, func(s *offsetRange) bool { return s.owner == m })
}

// expire releases the records whose locks have expired. The backoff applies only in an ordered group.
func (r *records) expire(nowMs int64, p policy) (changed bool) {
	if nowMs < r.deadlineMs {
		return false
	}
	if r.keys == nil {
		p.backoffMs = 0
	}
	changed = r.releaseIf(nowMs, p, expired, func(s *offsetRange) bool { return s.deadlineMs <= nowMs })

	r.deadlineMs = noDeadline
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state == acquired || s.state == waiting {
			r.deadlineMs = min(r.deadlineMs, s.deadlineMs)
		}
	}
	return changed
}

// releaseIf releases the acquired ranges that match.
func (r *records) releaseIf(nowMs int64, p policy, how ending, matches func(*offsetRange) bool) (changed bool) {
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state == acquired && matches(s) {
			r.failures++
			s.remember(verdict{}, nowMs)
			r.retry(s, nowMs, p, how)
			s.owner = nil
			changed = true
		}
	}
	if changed {
		r.compact()
	}
	return changed
}

// policy holds the group settings that determine what happens to an undelivered record.
type policy struct {
	// deliveries is the maximum number of deliveries per record (share.delivery.count.limit).
	deliveries int16
	// deadLetters is set if undeliverable records go to a dead-letter topic.
	deadLetters bool
	// backoffMs is the wait after a member's first release of a record. It doubles with each delivery, up to maxBackoffMs.
	backoffMs, maxBackoffMs int64
	// retryMs is how long a failing key's records are retried beyond their attempts.
	retryMs int64
	// verdict is that of the member whose acknowledgements are being applied.
	verdict verdict
}

// release makes the records available again, or rejects them if they have reached the delivery limit.
func (p policy) release(s *offsetRange) {
	if s.count >= p.deliveries {
		p.reject(s)
		return
	}
	s.state, s.deadlineMs, s.unwritten = available, 0, true
}

// reject ends the delivery of the records. If the group has a dead-letter topic, they must still be written to it.
func (p policy) reject(s *offsetRange) {
	s.state, s.deadlineMs, s.unwritten = archived, 0, true
	if p.deadLetters {
		s.state = archiving
	}
}

// takeUnwritten returns the changes that have not been sent to the coordinator. Locks are not persisted: an acquired
// record is written as available, with its previous delivery count. Neither are waits.
func (r *records) takeUnwritten() (start int64, changed []offsetRange) {
	for i := range r.ranges {
		current := &r.ranges[i]
		if !current.unwritten {
			continue
		}

		current.unwritten = false
		current.writing = current.state == archiving
		r.writing = r.writing || current.writing

		persisted := *current
		switch persisted.state {
		case acquired:
			persisted.state, persisted.count = available, persisted.count-1
		case waiting:
			persisted.state = available
		}

		if n := len(changed); n > 0 {
			previous := &changed[n-1]
			if previous.last+1 == persisted.first && previous.state == persisted.state && previous.count == persisted.count {
				previous.last = persisted.last
				continue
			}
		}
		changed = append(changed, persisted)
	}

	r.compact()
	r.startWritten = r.start
	return r.start, changed
}

// markPersisted is called once the changes returned by takeUnwritten are persisted.
func (r *records) markPersisted() {
	if !r.writing {
		return
	}

	r.writing = false
	for i := range r.ranges {
		r.ranges[i].writing = false
	}
	r.compact()
}

// changed reports whether there are changes that have not been sent to the coordinator.
func (r *records) changed() bool {
	return r.start != r.startWritten || slices.ContainsFunc(r.ranges, func(s offsetRange) bool { return s.unwritten })
}

// completed returns the number of completed records after the start offset, which is used to compute the lag.
func (r *records) completed() (n int64) {
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state.terminal() {
			n += s.last - s.first + 1
		}
	}
	return n - r.hidden()
}

// count returns the number of records in the given state.
func (r *records) count(in state) (n int64) {
	for i := range r.ranges {
		if s := &r.ranges[i]; s.state == in {
			n += s.last - s.first + 1
		}
	}
	return n
}

// outcomes counts the records that a group has given up, by what became of them.
type outcomes struct {
	deadLettered, dropped int64
	// expired and deleted are the dropped offsets that retention and DeleteRecords have removed from the log.
	expired, deleted int64
	// reason is why records were last dropped. It ignores those that were deleted on request, or that a member rejected in a group without
	// a dead-letter topic.
	reason health.DropReason
	// exhaustedTo is where the letters of records that ran out of attempts were last written, or the zero value.
	exhaustedTo DeadLetterTopic
	exhaustedBy string // the last failure of the latest such record
	// uncopied describes the last letters that the ACLs have left without copies, or is the zero value.
	uncopied uncopiedLetters
}

// drop counts the records of s as dropped. reason is empty if that is what a member asked for.
func (o *outcomes) drop(s *offsetRange, reason health.DropReason) {
	o.dropped += s.last - s.first + 1
	o.reason = cmp.Or(reason, o.reason)
}

// countIfDropped counts the records of s if the delivery that has just ended was their last, and there is no dead-letter topic.
func (r *records) countIfDropped(s *offsetRange) {
	switch {
	case s.state == archived && s.ending == rejected:
		r.outcomes.drop(s, "")
	case s.state == archived:
		r.outcomes.drop(s, health.AttemptsExhausted)
	}
}
