package share

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/invariant"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// partition is a share partition during one leader epoch of this broker. Its mutex is acquired before those of the
// Leader and the source, and is never held during I/O.
type partition struct {
	leader *Leader
	key    partitionKey
	source Source
	epoch  int32

	mu invariant.Mutex
	// records is nil until the state has been read from the coordinator, and again once the partition is closed.
	records    *records
	stateEpoch int32
	stored     storedBounds
	// closed is the reason why the partition was closed, such as a leader change, a state epoch change or topic
	// deletion.
	closed error
	// verifying is set while verifyAndResume runs, and holds back fetches. The periodic verifyAll does not set it.
	verifying    bool
	sessions     int
	stopWatching func() // cancels Source.Watch

	// claimed is set while a fetch holds the claim. contended is set if another fetch tried to claim the partition in the
	// meantime.
	claimed, contended bool
	waiters            []*waiter // in order of arrival

	timer   sched.Timer // fires when the earliest lock expires or wait ends
	alarmMs int64       // when the timer fires, or noDeadline if it is not set
	// keptUntilMs is when the partition may close after the latest visit, or 0 once that time has passed.
	keptUntilMs int64

	delay delay
	cache recordCache

	writing     bool   // set while a goroutine runs write
	changes     uint64 // sequence number of the last change
	written     uint64 // sequence number of the last persisted change
	pendingAcks []pendingAck
	// stalled is set from the timeout of a confirmation until the next successful write. No records are acquired meanwhile, so that
	// fetches do not keep the records of other partitions waiting.
	stalled bool

	letters deadLetterState
	ended   chan struct{} // closed when the partition is closed
}

// waiter is a fetch that waits for records.
type waiter struct {
	ch chan struct{} // capacity 1
}

func (w *waiter) wake() {
	sched.Notify(w.ch)
}

// addSession adds a session. It returns false if the partition is closed or has a different leader epoch.
func (p *partition) addSession(epoch int32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil || p.epoch != epoch {
		return false
	}

	p.sessions++
	if p.records != nil && !p.verifying {
		// The offsets may have been altered, or the group deleted, since the state was loaded.
		p.verifying = p.leader.spawn(p.verifyAndResume)
	}
	return true
}

// leave removes a session and releases the records that its member has acquired.
func (p *partition) leave(m *member) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.sessions--
	if p.records != nil && p.closed == nil {
		if p.records.release(m, p.leader.nowMs(), p.config().policy()) {
			p.setAlarmLocked()
			p.changedLocked()
		}
	}
	p.closeIfIdleLocked()
}

// closeIfIdleLocked closes a loaded partition if it has no sessions, pending writes, dead letters or waits. The next session
// reloads it from the coordinator.
func (p *partition) closeIfIdleLocked() {
	idle := p.sessions == 0 && !p.writing && !p.letters.running
	if idle && p.records != nil && !p.tracksWaitsLocked() {
		p.closeLocked(wire.NotLeaderOrFollower)
	}
}

// tracksWaitsLocked reports whether closing the partition would shorten a backoff, restart a delay, or forget why a record or since
// when a key has been failing. None of these is persisted.
func (p *partition) tracksWaitsLocked() bool {
	if p.records == nil || !p.leadsLocked() {
		return false
	}
	if p.keptUntilMs > 0 {
		return true
	}
	hasHistory := func(s offsetRange) bool { return s.state == available && s.history != nil }
	if p.delay.ms > 0 || p.records.count(waiting) > 0 || slices.ContainsFunc(p.records.ranges, hasHistory) {
		return true
	}
	if p.records.keys == nil {
		return false
	}

	p.records.updateKeys()
	return slices.ContainsFunc(p.records.keys.entries, func(e keyEntry) bool { return e.failing() })
}

// leadsLocked reports whether this broker may still lead the partition in its epoch.
func (p *partition) leadsLocked() bool {
	// The epoch is -1 if this broker is known not to lead the partition, so the error adds nothing.
	epoch, _, _, _ := p.source.Readable(false)
	return epoch == p.epoch && !p.source.Gone()
}

// withoutLock releases p.mu, runs f, which may block, and reacquires p.mu.
func (p *partition) withoutLock(f func()) {
	defer p.mu.Lock() // first, because Unlock panics if an invariant is broken
	p.mu.Unlock()
	f()
}

// recordCounts returns the numbers of acquired and of blocked records. ok is false until the state is loaded.
func (p *partition) recordCounts() (held, blocked int64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.records == nil {
		return 0, 0, false
	}
	hidden, shown := p.records.countBlocked(0)
	return p.records.count(acquired), hidden + shown, true
}

// config returns a copy of the group's current settings, which the caller may modify.
func (p *partition) config() *GroupConfig {
	c := p.leader.opts.Group(p.key.group)
	return &c
}

// close closes the partition and fails pending acknowledgements with reason.
func (p *partition) close(reason error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeLocked(reason)
}

func (p *partition) closeLocked(reason error) {
	if p.closed != nil {
		return
	}

	if p.orderedLocked() {
		p.records.keys.forgetAll()
	}
	p.cache.reset()
	p.endSkipLocked()
	p.closed, p.records = reason, nil
	close(p.ended)
	if p.timer != nil {
		p.timer.Stop()
	}

	for _, a := range p.pendingAcks {
		a.to <- reason
	}
	p.pendingAcks = nil
	for _, w := range p.waiters {
		w.wake()
	}

	if p.stopWatching != nil {
		p.stopWatching()
	}
	p.leader.forget(p)
}

// onLogChanged is called when new records may be readable or the leader has changed.
func (p *partition) onLogChanged() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.noticeLocked()
	p.wakeLocked(nil)
	p.closeIfIdleLocked()
}

// wakeAfter is wakeLocked for a caller without the mutex.
func (p *partition) wakeAfter(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wakeLocked(w)
}

// wakeLocked wakes the waiting fetch after w, or the first one if w is nil.
func (p *partition) wakeLocked(w *waiter) {
	isNext := w == nil
	for _, other := range p.waiters {
		if isNext {
			other.wake()
			return
		}
		isNext = other == w
	}
}

// await registers a fetch that found no records. The fetch must poll again afterwards to avoid a lost wakeup.
func (p *partition) await(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiters = append(p.waiters, w)
}

// removeWaiter unregisters a fetch.
func (p *partition) removeWaiter(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, other := range p.waiters {
		if other == w {
			p.waiters = append(p.waiters[:i], p.waiters[i+1:]...)
			break
		}
	}
}

// changedLocked persists the state change and wakes a waiting fetch.
func (p *partition) changedLocked() {
	p.noteFailuresLocked()
	p.writeLocked()
	p.wakeLocked(nil)
}

// setAlarmLocked arms the timer for the earliest deadline. There is one timer for all locks and waits, and it is not
// reset when they end early.
func (p *partition) setAlarmLocked() {
	deadlineMs := p.records.deadlineMs
	if b := p.delay.blocker; b != nil {
		deadlineMs = min(deadlineMs, p.leader.nowMs()+p.remainingLocked(b))
	}
	if index := p.records.keys; index != nil && index.overdue > 0 {
		deadlineMs = min(deadlineMs, p.leader.nowMs()+overdueCheckMs)
	}
	if p.keptUntilMs > 0 {
		deadlineMs = min(deadlineMs, p.keptUntilMs)
	}
	if deadlineMs >= p.alarmMs {
		return
	}

	p.alarmMs = deadlineMs
	d := time.Duration(p.alarmMs-p.leader.nowMs()) * time.Millisecond
	if p.timer == nil {
		p.timer = p.leader.opts.Runtime.AfterFunc(d, p.expire)
	} else {
		p.timer.Reset(d)
	}
}

// expire releases the records whose acquisition locks have expired, wakes a fetch for those whose wait has ended, and gives up the overdue
// ones that retention threatens.
func (p *partition) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return
	}

	p.alarmMs = noDeadline
	now := p.leader.nowMs()
	p.endExpiredSkipLocked()
	if now >= p.keptUntilMs {
		p.keptUntilMs = 0
	}
	if p.records.endWaits(now) {
		p.wakeLocked(nil)
	}
	if b := p.delay.blocker; b != nil && p.remainingLocked(b) <= 0 {
		p.delay.blocker = nil
		p.wakeLocked(nil)
	}

	rules := p.config().policy()
	if p.records.expire(now, rules) {
		p.leader.opts.Metrics.LockTimeouts.Inc()
		p.changedLocked()
	}
	if p.records.rescueOverdue(now, rules, p.source) {
		p.changedLocked()
	}

	p.setAlarmLocked()
	p.closeIfIdleLocked()
}
