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

// park makes the partition of a result idle if the consumer has nothing left to read, and if the partition has not changed
// since the read.
func (s *Session) park(result *FetchResult) {
	part := result.Part
	if result.Err != nil || result.lead == nil || result.Diverging || part.offset != result.HighWatermark {
		return
	}

	p := part.replica
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lead.Load() != result.lead || p.removed.Load() || p.watermark.Load() != result.HighWatermark {
		return
	}

	s.list.remove(part)
	part.parked = true
	part.idle, part.idleIndex = &s.idle, len(s.idle.all)
	s.idle.all = append(s.idle.all, part)
	p.idleFetches.pushBack(part)
}

// wakeIdleLocked returns the partition to all sessions in which it is idle. A session that is no longer used therefore
// costs only one wakeup.
func (p *Partition) wakeIdleLocked() {
	for p.idleFetches.first != nil {
		p.unparkLocked(p.idleFetches.first)
	}
}

// unparkLocked moves a part to the woken list of its session.
func (p *Partition) unparkLocked(part *FetchPart) {
	p.idleFetches.remove(part)
	part.parked = false
	idle := part.idle
	idle.mu.Lock()
	defer idle.mu.Unlock()
	idle.woken.pushBack(part)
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

	for part := s.list.first; part != nil; part = part.next {
		parts = append(parts, part)
	}
	slices.SortFunc(parts, func(a, b *FetchPart) int { return cmp.Compare(a.turn, b.turn) })
	s.list = partList{}
	for _, part := range parts {
		s.list.pushBack(part)
	}

	clear(parts)
	idle.sorting = parts[:0]
}

// removeLocked removes a woken part.
func (idle *idleParts) removeLocked(part *FetchPart) {
	idle.woken.remove(part)
	// The last part takes the place of this one in idle.all.
	last := idle.all[len(idle.all)-1]
	idle.all[part.idleIndex] = last
	last.idleIndex = part.idleIndex
	idle.all[len(idle.all)-1] = nil
	idle.all = idle.all[:len(idle.all)-1]
	part.idle = nil
}

// unlink removes a part from whichever list contains it.
func (s *Session) unlink(part *FetchPart) {
	if part.idle == nil {
		s.list.remove(part)
		return
	}
	// unpark acquires Partition.mu, so it must precede idle.mu. Afterwards the part is certain to be in woken.
	part.unpark()
	s.idle.mu.Lock()
	defer s.idle.mu.Unlock()
	s.idle.removeLocked(part)
}

// resumeAll makes all partitions active, and reports whether any were idle.
func (s *Session) resumeAll() bool {
	if len(s.idle.all) == 0 {
		return false
	}
	for _, part := range s.idle.all {
		part.unpark()
	}
	s.resumeWoken()
	return true
}

// recheckIdle makes the fetch read the idle partitions too if their results may have changed without a wakeup, for
// example because an ACL was removed.
func (f *Fetch) recheckIdle(nowMs int64) {
	idle, offset := &f.session.idle, f.img.EndOffset()
	metadataChanged := offset != idle.imageOffset
	due := nowMs-idle.checkedMs >= idleRecheckMs || nowMs < idle.checkedMs // the clock may have been set back
	if f.maybeFenced || f.rack != "" || metadataChanged || due {
		idle.checkedMs, idle.imageOffset = nowMs, offset
		f.session.resumeAll()
	}
}

// setWaiter sets the fetch to wake when an idle partition changes; nil clears it. It returns false if one has already changed.
func (idle *idleParts) setWaiter(w *fetchWaiter) bool {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	idle.waiter = w
	return idle.woken.count == 0
}
