package share

import "math"

// batchSpan is the information about a log batch that is needed to acquire its records.
type batchSpan struct {
	first, last int64
	// skipped is set for an empty batch, and for a batch of an aborted transaction if the group uses read_committed.
	skipped bool
	// marker is set for a transaction marker. As in Kafka, markers are acquired like records, because applications wait
	// for their offsets to be acknowledged. The client acknowledges them as gaps.
	marker bool
	// timestamp is the largest timestamp of the batch, or negative if it has none.
	timestamp int64
	// count is the number of records, which compaction can reduce.
	count int32
	// end is the position after the batch in the claimed records.
	end int
}

// acquireLimits limits the records that a member acquires in one fetch.
type acquireLimits struct {
	// records is the requested number of records. Unless strict is set, the last batch is acquired in full even if it
	// exceeds this number (KIP-1206).
	records int64
	strict  bool
	// batchSize is the number of records after which an acquired range ends at the next batch boundary (BatchSize in
	// ShareFetch). It has no effect if strict is set or if it is not positive.
	batchSize int64
	// locks is the size of the in-flight window that begins at the start offset (share.partition.max.record.locks).
	locks      int64
	deadlineMs int64 // when the new locks expire

	// In an ordered group, lastHead is the last offset that may be acquired, and copiedBytes limits acquirer.copies.
	lastHead    int64
	copiedBytes int
	age         ageLimits
}

// endsRange reports whether a range of acquired records has reached the batch size.
func (l *acquireLimits) endsRange(r Acquired) bool {
	return !l.strict && l.batchSize > 0 && r.Last-r.First+1 >= l.batchSize
}

// Acquired is a contiguous range of records that a member has acquired.
type Acquired struct {
	First, Last int64
	// Count is the delivery count, including this delivery.
	Count int16
}

// acquirer acquires available records for a member, batch by batch in log order.
type acquirer struct {
	records *records
	owner   *member
	policy  policy
	limits  acquireLimits

	taken    int64
	acquired []Acquired
	// full is set once the member can acquire no more records.
	full bool
	from int64 // without key order, earlier records do not have their turn
	seen int64 // offsets below this have been processed

	// copies has the entries of the acquired records, or is nil if they must be sent from the log. copiedBytes is their size.
	copies      []keyEntry
	copiedBytes int
}

func (a *acquirer) addCopy(e keyEntry) {
	a.copies = append(a.copies, e)
	a.copiedBytes += len(e.copy)
}

// acquire returns an acquirer for a member that starts at offset from.
func (r *records) acquire(m *member, from int64, limits acquireLimits, p policy) acquirer {
	return acquirer{records: r, owner: m, policy: p, limits: limits, from: from, seen: from}
}

// batch acquires the available records of a batch and reports whether there were any.
func (a *acquirer) batch(span batchSpan) bool {
	r := a.records
	// Archive any gap before the batch; compaction has removed those offsets.
	a.archive(a.seen, span.first-1)
	a.seen = max(a.seen, span.last+1)

	if span.skipped || (span.marker && r.wasDelivered(span.first)) {
		a.archive(span.first, span.last)
		return false
	}
	if a.taken >= a.limits.records {
		a.full = true
		return false
	}

	before := a.taken
	if r.keys != nil {
		a.takeHeads(span)
		return a.taken > before
	}

	// Offsets beyond the in-flight window get no range, so the loop cannot acquire them.
	r.extend(min(span.last+1, r.start+a.limits.locks))
	r.holdSelected(span.first, span.last)
	for i := r.find(max(span.first, a.from)); i < len(r.ranges) && r.ranges[i].first <= span.last && !a.full; i++ {
		s := &r.ranges[i]
		if s.state != available {
			continue
		}

		allowed, reduced := a.allowance(s)
		first := max(s.first, span.first)
		last := min(r.lastInWindow(s, a.limits.locks), span.last, first+allowed-1)
		if last < first {
			a.full = true
			break
		}

		i = a.take(first, last, first == span.first) // take may split the range, which shifts the indexes
		a.full = reduced                             // as in Kafka, a throttled redelivery includes no other records
	}
	return a.taken > before
}

// wasDelivered reports whether the record has been delivered before.
func (r *records) wasDelivered(offset int64) bool {
	i := r.find(offset)
	return i < len(r.ranges) && r.ranges[i].first <= offset && r.ranges[i].count > 0
}

// archive archives offsets that have no deliverable record.
func (a *acquirer) archive(first, last int64) {
	r := a.records
	// An ordered group passes the same complete markers in every fetch, and splitting their ranges each time would be costly.
	if first > last || r.firstIncomplete(first) > last {
		return
	}

	r.extend(min(last+1, r.start+a.limits.locks))
	r.change(first, last, func(s *offsetRange) {
		if s.state == available {
			s.state, s.owner = archived, nil // not persisted, because a new leader finds the same gap in the log
		}
	})

	if r.end > last {
		return
	}
	// The gap exceeds the in-flight window. Skip all of it if no earlier records are in flight.
	r.compact()
	if len(r.ranges) == 0 && first <= r.end {
		r.start, r.end = last+1, last+1
	}
}

// allowance returns how many records of a range the member may still acquire, and whether that number is reduced
// because of earlier deliveries. The reduction keeps a poison record from driving the records delivered with it to the
// delivery limit. After half of the allowed deliveries, each further delivery has half as many records, and the last
// has a single record. As in Kafka, there is no reduction if the limit is two.
func (a *acquirer) allowance(s *offsetRange) (records int64, reduced bool) {
	records = math.MaxInt64 / 2 // no limit, but small enough for the caller to add an offset to it
	if a.limits.strict {
		records = a.limits.records
	}

	half := max(a.policy.deliveries+1, 4) / 2
	if s.count >= half && a.policy.deliveries > 2 {
		throttled := int64(1)
		if s.count+1 < a.policy.deliveries {
			throttled = max(int64(s.firstDeliverySize)>>(s.count-half+1), 1)
		}
		records, reduced = min(records, throttled), true
	}
	return records - a.taken, reduced
}

// take acquires available records within one range and returns the index of the acquired range. beginsBatch is set if first is the
// first offset of its batch, where the response may start a new range.
func (a *acquirer) take(first, last int64, beginsBatch bool) int {
	i := a.records.cut(first)
	a.records.cut(last + 1)

	taken := &a.records.ranges[i]
	taken.state, taken.owner, taken.deadlineMs = acquired, a.owner, a.limits.deadlineMs
	taken.count++
	a.records.postponedLast = taken.isPostponed()
	a.records.deadlineMs = min(a.records.deadlineMs, taken.deadlineMs)
	a.taken += last - first + 1

	if n := len(a.acquired); n > 0 {
		previous := &a.acquired[n-1]
		continues := previous.Last+1 == first && previous.Count == taken.count
		startsNewRange := beginsBatch && a.limits.endsRange(*previous)
		if continues && !startsNewRange {
			previous.Last = last
			return i
		}
	}
	a.acquired = append(a.acquired, Acquired{First: first, Last: last, Count: taken.count})
	return i
}

// done merges the ranges, records the size of first deliveries for allowance, and returns all records acquired so far. Those acquired
// before an earlier call may since have been archived or released.
func (a *acquirer) done() []Acquired {
	r := a.records
	r.compact()
	for _, delivery := range a.acquired {
		if delivery.Count > 1 {
			continue
		}
		i := r.find(delivery.First)
		if i < len(r.ranges) && r.ranges[i].first <= delivery.First && r.ranges[i].owner == a.owner {
			s := &r.ranges[i]
			s.firstDeliverySize = int32(min(s.last-s.first+1, math.MaxInt32))
		}
	}
	return a.acquired
}
