package share

import (
	"errors"
	"io"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Records is a slice of record batches in a log segment.
type Records = commitlog.Slice

// claim is the exclusive right to acquire records from a partition. It prevents concurrent fetches from reading the
// same records.
type claim struct {
	partition *partition
	entry     *sessionEntry // the session's entry for the partition
	records   Records
	aborted   []commitlog.AbortedTxn // overlapping the records; nil unless the group is read_committed
	from      int64                  // offset of the first available record
	end       int64                  // end of the readable offsets
	inTurn    bool                   // records before from may be available too

	// These are set only in an ordered group: heads for a delivery, and keys for reading keys.
	heads headPlan
	keys  *keyReader

	unavailable bool // the claim has failed because the record at from cannot be read just now
}

// purpose is what a fetch claims a partition for.
type purpose int8

const (
	forDelivery purpose = iota
	forKeys
)

// claim reads the batches that a member could acquire, or those whose keys are needed. ok is false if there are none or if another fetch
// holds the claim. A returned error is reported to the member and does not close the partition.
func (p *partition) claim(fetch *fetchState, maxBytes int, why purpose) (_ claim, ok bool, reason error) {
	claimed, ok, reason := p.claimFrom(0, fetch, maxBytes, why)
	if !claimed.unavailable {
		return claimed, ok, reason
	}

	// A stuck key's record may have moved to the object store, which must not stop the others.
	if later, ok, _ := p.claimFrom(max(claimed.from+1, p.source.Log().LocalStartOffset()), fetch, maxBytes, why); ok {
		return later, true, nil
	}
	return claim{}, false, reason
}

// claimFrom implements claim. In an ordered group, it ignores the records before the offset lowest.
func (p *partition) claimFrom(lowest int64, fetch *fetchState, maxBytes int, why purpose) (_ claim, ok bool, reason error) {
	log := p.source.Log()
	log.AwaitDescriptors()
	epoch, start, end, err := p.source.Readable(fetch.config.CommittedOnly)

	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed != nil:
		return claim{}, false, nil
	case err != nil && epoch == p.epoch:
		return claim{}, false, err // this broker may still be the leader, so keep the acquisition locks
	case err != nil:
		p.closeLocked(err)
		return claim{}, false, nil
	case epoch != p.epoch:
		p.closeLocked(errStateReset)
		return claim{}, false, nil
	case p.records == nil || p.verifying || p.stalled: // the state is loading, being verified, or cannot be written
		return claim{}, false, nil
	case p.claimed:
		p.contended = true
		return claim{}, false, nil
	}

	if fetch.config.DelayMs != p.delay.ms || fetch.config.Ordered != (p.records.keys != nil) {
		p.reconfigureLocked()
	}
	p.passDeletedLocked(start)
	p.endExpiredSkipLocked()
	p.noticeLocked()

	// An ordered group can be below the log's start while a member holds a deleted record.
	claimed, ok := p.planLocked(fetch, why, offsetSpan{lowest, end})
	from := claimed.from
	if from >= p.cache.next { // none of its records is available
		p.cache.reset()
	}
	if !ok || from < max(start, lowest) || from >= end || p.blockedLocked(from) {
		return claim{}, false, nil
	}

	// The mutex is released for the read, so the partition may be closed afterwards.
	p.claimed = true
	p.mu.Unlock()
	records, aborted, err := p.source.Read(from, maxBytes, end, fetch.config.CommittedOnly)
	p.mu.Lock()
	if err != nil {
		p.unclaimLocked(&fetch.waiter, false)
		failed := claim{from: from, unavailable: p.orderedLocked()}
		switch {
		case errors.Is(err, wire.CorruptMessage), errors.Is(err, errRemoteStorage):
			return failed, false, err // the members keep their locks
		case p.orderedLocked() && from < log.StartOffset():
			p.wakeLocked(nil) // the records have just been deleted, and closing would free the keys that members hold
		case errors.Is(err, errDownloading):
			return failed, false, nil // after the download, onLogChanged wakes a fetch
		default:
			p.closeLocked(err)
		}
		return claim{}, false, nil
	}

	if records.Len() == 0 && p.closed == nil {
		// Compaction has removed all remaining records before the end offset.
		acquisition := p.records.acquire(fetch.session.member, from, acquireLimits{locks: p.records.window(fetch.config)}, policy{})
		acquisition.archive(from, end-1)
		acquisition.done()
		if p.orderedLocked() && p.records.firstIncomplete(from) > from {
			p.wakeLocked(nil) // there may be more to archive
		}
	}

	if records.Len() == 0 || p.closed != nil {
		records.Release()
		p.unclaimLocked(&fetch.waiter, false)
		return claim{}, false, nil
	}

	// The fetch keeps the records while it reads other partitions and waits for the confirmation.
	log.Park(&records, commitlog.ClientReader)
	claimed.partition, claimed.end = p, end
	claimed.records, claimed.aborted = records, aborted
	return claimed, true, nil
}

// planLocked returns a claim within span, without its records. ok is false if there is nothing to read for that purpose.
func (p *partition) planLocked(fetch *fetchState, why purpose, span offsetSpan) (planned claim, ok bool) {
	// A record that is not due must not keep its turn from the earlier ones.
	if b := p.delay.blocker; b != nil && p.remainingLocked(b) > 0 {
		span.end = b.first
	}

	r, c := p.records, fetch.config
	if r.keys == nil {
		planned.from, ok = r.nextInTurn(r.window(c), span.end)
		planned.inTurn = r.postpones && r.count(available) > 0
		return planned, ok && why == forDelivery
	}

	r.updateKeys()
	if why == forKeys {
		planned.keys, planned.from = r.keys.planRead(fetch, span.from)
		return planned, planned.keys != nil && planned.from-r.start < maxFinished
	}

	planned.heads = r.keys.planDelivery(c.Locks, span, fetch.records, p.sessions)
	planned.from = planned.heads.first
	return planned, planned.heads.share > 0
}

// orderedLocked reports whether the partition is open and keeps each key in order.
func (p *partition) orderedLocked() bool { return p.records != nil && p.records.keys != nil }

// storeStartLocked writes a start offset that has passed deleted, compacted or aborted records, or markers. No acknowledgement may follow,
// and the lag is computed from the stored offset.
func (p *partition) storeStartLocked() {
	if p.records != nil && p.records.start != p.records.startWritten {
		p.writeLocked()
	}
}

// unclaim releases the claim. If more is set, records remain, and the fetch queued after w is woken.
func (p *partition) unclaim(w *waiter, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unclaimLocked(w, more)
}

func (p *partition) unclaimLocked(w *waiter, more bool) {
	missed := p.contended
	p.claimed, p.contended = false, false
	p.storeStartLocked()

	// A fetch that found the partition claimed has not looked for records, so one is woken even if none are known to remain.
	if missed {
		for _, other := range p.waiters {
			if other != w {
				other.wake()
				return
			}
		}
	}

	if more {
		p.wakeLocked(w)
	}
}

// locatedBatch is a batch and its byte range within the claimed records.
type locatedBatch struct {
	batchSpan
	from       int
	compressed bool
}

// minOrderedRound is the least number of records whose headers take reads at a time in an ordered group, where most may be blocked.
const minOrderedRound = 64

// take acquires records from a claim for the member and releases the claim. It reports whether any records were
// acquired.
func (f *fetchState) take(claimed *claim) bool {
	p := claimed.partition
	headers := headerReader{batches: claimed.records.Batches(), aborted: claimed.aborted}
	defer headers.batches.Close()

	var (
		acquisition  acquirer
		from, to     = -1, 0 // byte range of the batches to send; from is negative until a record is acquired
		first, last  int64   // their offsets
		stoppedEarly bool    // at a batch that had no available records
		smallPart    = 0.25  // the largest part of those offsets for which a group without key order gets sparse batches
	)
	ordered := claimed.heads.share > 0 // the setting as of the claim, which an ordered group gets only if a head is available
	round := f.records
	if ordered {
		round = max(round, minOrderedRound)
	}

	// The headers are read in rounds, because reading them is I/O, during which the mutex must not be held.
	for done := f.records <= 0 || f.bytes <= 0; !done; {
		spans, err := headers.read(round)
		p.mu.Lock()
		// Closing after the removal of a segment would free the keys that members hold.
		if err != nil && (!ordered || !errors.Is(err, commitlog.ErrSegmentRemoved)) {
			p.closeLocked(err)
		}
		if p.closed != nil || len(spans) == 0 {
			p.mu.Unlock()
			break
		}

		if acquisition.records == nil { // the first round
			// The lock must outlast the wait for the confirmation, or it could use up delivery attempts. startLocks shortens it.
			deadlineMs := p.leader.nowMs() + ackTimeout.Milliseconds() + f.config.LockMs
			acquisition = p.records.acquire(f.session.member, claimed.from, acquireLimits{
				records: f.records, strict: f.strict, batchSize: f.batchSize, deadlineMs: deadlineMs,
			}, f.config.policy())
			if ordered {
				limits := &acquisition.limits
				limits.records, limits.strict, limits.lastHead = min(f.records, claimed.heads.share), true, claimed.heads.last
				limits.copiedBytes, limits.age = min(f.bytes, maxSparseBytes), p.ageLimitsOf(claimed)
			}
		}
		acquisition.limits.locks = p.records.window(f.config)

		for i := 0; i < len(spans) && !done; i++ {
			span := &spans[i]
			// Delivery stops at the first batch that is not due, unless it has nothing left to deliver.
			if p.delay.ms > 0 && p.remainingLocked(&span.batchSpan) > 0 && p.records.offered(span.first, span.last+1) > 0 {
				acquisition.archive(acquisition.seen, span.first-1)
				p.delay.blocker = new(span.batchSpan)
				done = true
				break
			}
			switch taken := acquisition.batch(span.batchSpan); {
			case taken && from < 0:
				from, to = span.from, span.end
				first, last = span.first, span.last
				if span.compressed { // its records would have to be decompressed and compressed again
					smallPart = 1.0 / 16
				}
			case taken:
				to, last = span.end, span.last
			case from >= 0 && !span.skipped && !span.marker && acquisition.copies == nil:
				done, stoppedEarly = true, true // do not send batches that other members have acquired
			}
			done = done || acquisition.full
		}

		acquisition.done()
		p.setAlarmLocked()
		p.mu.Unlock()
	}

	if from < 0 {
		claimed.records.Release()
	} else {
		claimed.records.Cut(from, to)
		// Sending from the log is cheaper unless it wastes much. An ordered group already has its copies, so it gains from them sooner.
		part := float64(acquisition.taken) / float64(last-first+1)
		if !ordered && part <= smallPart && acquisition.taken <= maxSmallPoll {
			f.copyAcquired(claimed, &acquisition)
		}
		if part > 0.75 || !f.thin(&claimed.records, &acquisition) {
			claimed.records.OmitEmptyBatches()
		}
		p.source.Sent(claimed.records.Len())

		out := f.out.part(p.key.topic, p.key.number)
		out.Records, out.Acquired, out.source = claimed.records, acquisition.acquired, p.source
		out.Err = nil // an earlier poll may have failed, and clients ignore records that come with an error
		f.confirmations = append(f.confirmations, p.confirm(f.since))
		f.records -= acquisition.taken
		f.bytes -= claimed.records.Len()
	}

	// The next fetch is woken if this one may have left records behind.
	neverBegan := acquisition.records == nil
	moreInClaim := stoppedEarly || acquisition.full || neverBegan
	moreInLog := claimed.records.NextOffset < claimed.end
	p.unclaim(&f.waiter, !ordered && (moreInClaim || moreInLog || claimed.inTurn))
	if ordered {
		p.wakeAfter(nil) // heads may remain, or have been freed by archiving, and this fetch need not be among the waiting ones
	}
	return from >= 0
}

// headerReader reads batch headers and identifies the batches that the group skips.
type headerReader struct {
	batches commitlog.Batches
	aborted []commitlog.AbortedTxn
	at      int // byte position of the next batch
}

// read returns the next batches, which contain approximately the given number of records.
func (r *headerReader) read(records int64) (spans []locatedBatch, err error) {
	for n := int64(0); n < records; {
		header, end, err := r.batches.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}

		span := locatedBatch{batchSpan: r.spanOf(&header), from: r.at, compressed: header.Codec() != batch.None}
		span.end = end
		spans = append(spans, span)
		n += int64(header.LastOffsetDelta) + 1
		r.at = end
	}
	return spans, nil
}

// spanOf describes the batch with the given header.
func (r *headerReader) spanOf(header *batch.Header) batchSpan {
	b := batchSpan{first: header.BaseOffset, last: header.LastOffset(), marker: header.IsControl(), timestamp: header.MaxTimestamp}
	b.count = header.Count
	b.skipped = header.Count == 0 || (!b.marker && r.isAborted(header))
	return b
}

// isAborted reports whether a batch belongs to one of the aborted transactions.
func (r *headerReader) isAborted(h *batch.Header) bool {
	if !h.IsTransactional() {
		return false
	}
	for i := range r.aborted {
		if a := &r.aborted[i]; a.ProducerID == h.ProducerID && a.FirstOffset <= h.BaseOffset && h.BaseOffset < a.LastOffset {
			return true
		}
	}
	return false
}
