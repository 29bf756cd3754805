package replica

import (
	"cmp"
	"slices"
	"sync"
)

// idleRecheckMs is the longest time for which a session that keeps returning records skips its idle partitions. It
// bounds the delay in reporting a change that does not wake them, such as a new log start offset.
const idleRecheckMs = 1000

// idleParts holds the partitions of a consumer's session that have been read up to the high watermark. Fetches skip
// them, so that their cost depends on the number of partitions with new records and not on the size of the session.
//
// A FetchPart is in exactly one list: Session.list while it is active, Partition.idleFetches while it is idle, and
// woken after its partition has changed. The next read moves it from woken back to Session.list.
type idleParts struct {
	// Owned by the fetch that uses the session.
	all         []*FetchPart // every part that is not in Session.list
	sorting     []*FetchPart // scratch space
	checkedMs   int64        // when all parts were last read
	imageOffset int64        // end offset of the metadata at that time

	// mu guards woken and waiter, which partitions access while they hold Partition.mu.
	mu     sync.Mutex
	woken  partList
	waiter *fetchWaiter // the waiting fetch, or nil
}

// park makes the partition of r idle if the consumer has nothing left to read, and if the partition has not changed
// since the read.
func (s *Session) park(r *FetchResult) {
	fp := r.Part
	if r.Err != nil || r.lead == nil || r.Diverging || fp.offset != r.HighWatermark {
		return
	}

	p := fp.replica
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lead.Load() != r.lead || p.removed.Load() || p.watermark.Load() != r.HighWatermark {
		return
	}

	s.list.remove(fp)
	fp.parked = true
	fp.idle, fp.idleIndex = &s.idle, len(s.idle.all)
	s.idle.all = append(s.idle.all, fp)
	p.idleFetches.pushBack(fp)
}

// wakeIdleLocked returns the partition to all sessions in which it is idle. A session that is no longer used therefore
// costs only one wakeup.
func (p *Partition) wakeIdleLocked() {
	for p.idleFetches.first != nil {
		p.unparkLocked(p.idleFetches.first)
	}
}

// unparkLocked moves fp to the woken list of its session.
func (p *Partition) unparkLocked(fp *FetchPart) {
	p.idleFetches.remove(fp)
	fp.parked = false
	idle := fp.idle
	idle.mu.Lock()
	defer idle.mu.Unlock()
	idle.woken.pushBack(fp)
	if idle.waiter != nil {
		idle.waiter.wake()
	}
}

// unpark moves an idle part to the woken list, unless its partition has already done so. It ignores an active part.
func (fp *FetchPart) unpark() {
	if fp.idle == nil {
		return
	}
	p := fp.replica
	p.mu.Lock()
	defer p.mu.Unlock()
	if fp.parked {
		p.unparkLocked(fp)
	}
}

// resumeWoken makes the woken partitions active, in the positions that they would have if they had never been idle.
func (s *Session) resumeWoken() {
	idle := &s.idle
	parts := idle.sorting
	idle.mu.Lock()
	for idle.woken.first != nil {
		parts = append(parts, idle.woken.first)
		idle.removeLocked(idle.woken.first)
	}
	idle.mu.Unlock()
	if len(parts) == 0 {
		return
	}

	for fp := s.list.first; fp != nil; fp = fp.next {
		parts = append(parts, fp)
	}
	slices.SortFunc(parts, func(a, b *FetchPart) int { return cmp.Compare(a.turn, b.turn) })
	s.list = partList{}
	for _, fp := range parts {
		s.list.pushBack(fp)
	}

	clear(parts)
	idle.sorting = parts[:0]
}

// removeLocked removes a woken part.
func (idle *idleParts) removeLocked(fp *FetchPart) {
	idle.woken.remove(fp)
	// The last part takes the place of fp in all.
	last := idle.all[len(idle.all)-1]
	idle.all[fp.idleIndex], last.idleIndex = last, fp.idleIndex
	idle.all[len(idle.all)-1] = nil
	idle.all, fp.idle = idle.all[:len(idle.all)-1], nil
}

// unlink removes a part from whichever list contains it.
func (s *Session) unlink(fp *FetchPart) {
	if fp.idle == nil {
		s.list.remove(fp)
		return
	}
	// unpark acquires Partition.mu, so it must precede idle.mu. Afterwards the part is certain to be in woken.
	fp.unpark()
	s.idle.mu.Lock()
	defer s.idle.mu.Unlock()
	s.idle.removeLocked(fp)
}

// resumeAll makes all partitions active, and reports whether any were idle.
func (s *Session) resumeAll() bool {
	if len(s.idle.all) == 0 {
		return false
	}
	for _, fp := range s.idle.all {
		fp.unpark()
	}
	s.resumeWoken()
	return true
}

// recheckIdle makes the fetch read the idle partitions too if their results may have changed without a wakeup, for
// example because an ACL was removed.
func (f *Fetch) recheckIdle(nowMs int64) {
	idle, offset := &f.session.idle, f.img.EndOffset()
	if f.maybeFenced || f.rack != "" || offset != idle.imageOffset || nowMs-idle.checkedMs >= idleRecheckMs || nowMs < idle.checkedMs {
		idle.checkedMs, idle.imageOffset = nowMs, offset
		f.session.resumeAll()
	}
}

// notify sets the fetch to wake when an idle partition changes; nil clears it. It returns false if one has already changed.
func (idle *idleParts) notify(w *fetchWaiter) bool {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	idle.waiter = w
	return idle.woken.count == 0
}
