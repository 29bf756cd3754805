package share

import "slices"

// Keys take turns. Each head gets a number when it becomes available, and the heads are delivered in rounds: those with the lowest numbers
// first. Within a round they go in offset order, so that one read of the log serves many. A round has at most about half of the available
// heads, so a record waits for fewer than two of any other key, and usually for one.

// headPlan describes the heads that a fetch may acquire.
type headPlan struct {
	first, last int64 // their lowest and highest offset
	share       int64 // the most that it may acquire; 0 if there are none
}

// offsetSpan is the offsets [from, end).
type offsetSpan struct{ from, end int64 }

// readyIn reports whether a head is among the given offsets, and can be acquired.
func (e *keyEntry) readyIn(span offsetSpan) bool {
	return e.state == available && e.batchCount != unread && span.from <= e.offset && e.offset < span.end
}

// planDelivery selects the heads within span for a fetch that wants a number of records. It gets at most its member's share of the keys,
// whatever its acquire mode, because one member could otherwise take them all.
func (x *keyIndex) planDelivery(locks int64, span offsetSpan, wanted int64, sessions int) (plan headPlan) {
	window := x.window(locks)
	var ready, held, inRound int64
	for i := range window {
		switch e := &window[i]; {
		case e.state == acquired:
			held++
		case e.readyIn(span):
			ready++
			if e.turn <= x.roundEnd {
				inRound++
			}
		}
	}
	if ready == 0 {
		return plan
	}

	plan.share = max(min(wanted, (ready+held)/int64(max(sessions, 1))), 1)
	if inRound == 0 {
		x.beginRound(window, span, ready, plan.share)
	}

	// A fetch reads the header of every batch up to its last head, so it leaves the distant ones to the next.
	plan.first = -1
	for i := range window {
		if e := &window[i]; e.readyIn(span) && e.turn <= x.roundEnd {
			if plan.first < 0 {
				plan.first = e.offset
			} else if e.offset-plan.first > maxReach {
				break
			}
			plan.last = e.offset
		}
	}
	return plan
}

// maxReach is the number of offsets that the heads of one fetch may span.
const maxReach = 16_000

// beginRound admits the half of the ready heads that has waited longest, rounded up to whole fetches.
func (x *keyIndex) beginRound(window []keyEntry, span offsetSpan, ready, share int64) {
	size := (ready/2/share + 1) * share
	if size >= ready {
		x.roundEnd = x.lastTurn
		return
	}

	turns := make([]uint64, 0, ready)
	for i := range window {
		if e := &window[i]; e.readyIn(span) {
			turns = append(turns, e.turn)
		}
	}
	slices.Sort(turns)
	x.roundEnd = turns[size-1]
}

// nextStale returns the available head at or after from that has waited longest to be read from the log again.
func (x *keyIndex) nextStale(locks, from int64) (offset int64, ok bool) {
	var turn uint64
	window := x.window(locks)
	for i := range window {
		if e := &window[i]; e.batchCount == unread && e.state == available && e.offset >= from && (!ok || e.turn < turn) {
			offset, turn, ok = e.offset, e.turn, true
		}
	}
	return offset, ok
}

// takeHeads acquires the heads of the current round in a batch.
func (a *acquirer) takeHeads(span batchSpan) {
	r, index := a.records, a.records.keys
	from, _ := findEntry(index.entries, max(span.first, r.start))

	for i := from; i < len(index.entries) && !a.full; i++ {
		e := &index.entries[i]
		if e.offset > min(span.last, a.limits.lastHead) {
			break
		}
		r.extend(e.offset + 1)
		r.holdSelected(e.offset, e.offset)
		s := &r.ranges[r.find(e.offset)]
		if s.state != available || e.batchCount == unread || e.turn > index.roundEnd {
			continue
		}

		// Compaction may have removed this record. librdkafka never acknowledges a response without any of its acquired records, so the
		// key would wait for the lock to expire, once for each attempt. The batch is read again.
		if e.batchCount != span.count {
			e.batchCount = unread
			index.dropAhead(e.backlog)
			continue
		}

		// The first record decides whether the member gets copies. If so, a record without one is left to the next fetch.
		allowed, reduced := a.allowance(s)
		fitsCopies := len(e.copy) > 0 && a.copiedBytes+len(e.copy) <= a.limits.copiedBytes
		if allowed <= 0 || (a.copies != nil && !fitsCopies) {
			a.full = true
			break
		}
		if fitsCopies && int64(len(a.copies)) == a.taken {
			a.addCopy(*e)
		}

		taken := a.take(e.offset, e.offset, false)
		a.noteAttempt(e, &r.ranges[taken], &span)
		e.turn = 0
		index.deliveredEnd = max(index.deliveredEnd, e.offset+1)
		a.full = reduced || allowed == 1 // a throttled redelivery goes alone, and this record may have used up the allowance
	}
	a.full = a.full || span.last >= a.limits.lastHead
}
