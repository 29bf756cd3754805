package share

import (
	"slices"
	"sort"
)

// delay decides when the batches of a partition are due (share.delivery.delay.ms). Waiting records stay in the log, and only the first
// batch that is not due is remembered.
type delay struct {
	ms int64
	// blocker is the batch at which the latest fetch stopped because it was not due, or nil.
	blocker *batchSpan
	// marks say when the leader first noticed each offset, oldest first. They are the only age of batches with a future or missing
	// timestamp. Noticing such a batch only when a fetch reaches it would make each of them wait for the whole delay in turn.
	marks []mark
	// markedMs is when the last mark was added.
	markedMs int64
}

// mark says that the offsets below end were in the log at the monotonic time atMs.
type mark struct{ end, atMs int64 }

// marksPerDelay bounds the number of marks. A batch that depends on them is late by at most this fraction of the delay.
const marksPerDelay = 256

// notice records the end offset of the log.
func (d *delay) notice(end, nowMs int64) {
	n := len(d.marks)
	switch {
	case n > 0 && end <= d.marks[n-1].end: // nothing was appended
	case n > 0 && nowMs-d.markedMs <= d.ms/marksPerDelay: // too soon for another mark, so the last one moves
		d.marks[n-1] = mark{end: end, atMs: nowMs}
	default:
		// The newest mark that is older than the delay stands in for the earlier ones.
		old := sort.Search(n, func(i int) bool { return nowMs-d.marks[i].atMs < d.ms })
		d.marks = slices.Delete(d.marks, 0, max(old-1, 0))
		d.marks = append(d.marks, mark{end: end, atMs: nowMs})
		d.markedMs = nowMs
	}
}

// remaining returns the milliseconds until a batch is due, which are not positive once it is. Markers and aborted batches are always
// due, because they have nothing to deliver.
func (d *delay) remaining(span *batchSpan, nowMs, wallMs int64) int64 {
	if span.marker || span.skipped {
		return 0
	}

	// The age is the time since the leader noticed the batch or since its timestamp, whichever is longer.
	age := int64(0)
	if i := sort.Search(len(d.marks), func(i int) bool { return d.marks[i].end > span.last }); i < len(d.marks) {
		age = nowMs - d.marks[i].atMs
	}
	if span.timestamp >= 0 {
		age = max(age, wallMs-span.timestamp)
	}
	return d.ms - age
}

// remainingLocked returns delay.remaining at the current time.
func (p *partition) remainingLocked(b *batchSpan) int64 {
	return p.delay.remaining(b, p.leader.nowMs(), p.leader.opts.Runtime.WallMs())
}

// noticeLocked records the end of the log, if the group has a delay.
func (p *partition) noticeLocked() {
	if p.delay.ms > 0 {
		p.delay.notice(p.source.Log().EndOffset(), p.leader.nowMs())
	}
}

// blockedLocked reports whether an offset is known to be in a batch that is not due, so that reading the log would be pointless.
func (p *partition) blockedLocked(offset int64) bool {
	b := p.delay.blocker
	return b != nil && b.first <= offset && offset <= b.last && p.remainingLocked(b) > 0
}

// Reconfigure applies a change of a group's configs to the records that are waiting.
func (l *Leader) Reconfigure(group string) {
	for _, p := range l.openPartitions() {
		if p.key.group != group {
			continue
		}

		p.mu.Lock()
		if p.records != nil {
			p.reconfigureLocked()
			p.wakeLocked(nil)
			p.closeIfIdleLocked()
		}
		p.mu.Unlock()
	}
}

// reconfigureLocked applies the group's current delay, backoff and order. The state must be loaded.
func (p *partition) reconfigureLocked() {
	c := p.config()
	p.records.setOrdered(c.Ordered, &p.leader.copiedBytes)
	p.delay.ms = c.DelayMs
	if c.DelayMs == 0 {
		p.delay = delay{}
	}

	p.noticeLocked()
	p.records.shortenWaits(p.leader.nowMs(), c.policy())
	p.setAlarmLocked()
}
