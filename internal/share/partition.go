package share

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// partition is a partition in one group, in one leader epoch of this broker. Its mutex is taken
// before that of the Leader and that of the source, and never held while something is read, written
// or sent.
type partition struct {
	l      *Leader
	key    partitionKey
	source Source
	epoch  int32

	mu sync.Mutex
	// r is nil until the state was read from the coordinator.
	r          *records
	stateEpoch int32
	// closed is why the partition is over: another leader, another state epoch, a deleted topic.
	closed error
	// checking is set while the coordinator is asked whether the state epoch is still this one.
	checking bool
	sessions int
	stop     func() // the watch of the source

	// reading is set while a fetch reads, which only one may do at a time. missed is set if another
	// one wanted to.
	reading, missed bool
	waiting         []*waiter // in order of arrival

	timer shard.Timer // goes off when the first lock ends
	alarm int64       // when the timer goes off, noDeadline if it is not set

	writing bool
	changes uint64 // number of the last change
	written uint64 // the last change that the coordinator knows
	answers []answer
	// burying is set while records are sent to the dead-letter topic. ended is closed with the
	// partition.
	burying bool
	ended   chan struct{}
}

// waiter is a fetch that waits for records.
type waiter struct {
	ch chan struct{} // capacity 1
}

func (w *waiter) wake() {
	select {
	case w.ch <- struct{}{}:
	default:
	}
}

// enter adds a session; false if the partition is over or has another leader epoch.
func (p *partition) enter(epoch int32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil || p.epoch != epoch {
		return false
	}
	p.sessions++
	if p.r != nil && !p.checking {
		// Somebody may have altered the offsets while an earlier member's connection was still open.
		p.checking = p.l.start(p.check)
	}
	return true
}

// leave ends what a session has here.
func (p *partition) leave(m *member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sessions--
	if p.r != nil && p.closed == nil {
		policy := p.config().policy()
		if p.r.release(m, policy) {
			p.changedLocked()
		}
	}
	p.restLocked()
}

// restLocked forgets the partition if nobody needs it and no dead letters are left to send. The next
// session asks the coordinator.
func (p *partition) restLocked() {
	if p.sessions == 0 && !p.writing && !p.burying && p.closed == nil {
		p.closeLocked(wire.NotLeaderOrFollower)
	}
}

// unlocked runs f, which may block, without the lock that the caller has.
func (p *partition) unlocked(f func()) {
	p.mu.Unlock()
	defer p.mu.Lock()
	f()
}

// recordCounts returns the number of acquired records and records.discarded. ok is false until the state is loaded.
func (p *partition) recordCounts() (locked, discarded int64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.r == nil {
		return 0, 0, false
	}
	return p.r.count(acquired), p.r.discarded, true
}

func (p *partition) config() *GroupConfig {
	c := p.l.o.Group(p.key.group)
	return &c
}

// close ends the partition. Whoever waits for a result gets the error.
func (p *partition) close(why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeLocked(why)
}

func (p *partition) closeLocked(why error) {
	if p.closed != nil {
		return
	}
	p.closed, p.r = why, nil
	close(p.ended)
	if p.timer != nil {
		p.timer.Stop()
	}
	for _, a := range p.answers {
		a.to <- why
	}
	p.answers = nil
	for _, w := range p.waiting {
		w.wake()
	}
	if p.stop != nil {
		p.stop()
	}
	p.l.forget(p)
}

// moved is called when there may be more to read, or another leader.
func (p *partition) moved() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wakeLocked(nil)
}

// wakeLocked wakes the first fetch that waits, or the one after w.
func (p *partition) wakeLocked(w *waiter) {
	after := w == nil
	for _, x := range p.waiting {
		if after {
			x.wake()
			return
		}
		after = x == w
	}
}

// await adds a fetch that found nothing. It must look once more afterwards.
func (p *partition) await(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = append(p.waiting, w)
}

// desert removes a fetch. If it was woken and did not look, the next one has to.
func (p *partition) desert(w *waiter, woken bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, x := range p.waiting {
		if x == w {
			p.waiting = append(p.waiting[:i], p.waiting[i+1:]...)
			break
		}
	}
	if woken {
		p.wakeLocked(nil)
	}
}

// changedLocked writes results, and lets others have what became available.
func (p *partition) changedLocked() {
	p.writeLocked()
	p.wakeLocked(nil)
}

// setAlarmLocked makes the timer go off when the first lock ends. There is one timer for all locks,
// and it is left alone when they end earlier.
func (p *partition) setAlarmLocked() {
	if p.r.deadlineMs >= p.alarm {
		return
	}
	p.alarm = p.r.deadlineMs
	d := time.Duration(p.alarm-p.l.nowMs()) * time.Millisecond
	if p.timer == nil {
		p.timer = p.l.o.Runtime.AfterFunc(d, p.expire)
	} else {
		p.timer.Reset(d)
	}
}

// expire gives back what members have held for too long.
func (p *partition) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return
	}
	p.alarm = noDeadline
	if p.r.expire(p.l.nowMs(), p.config().policy()) {
		p.l.o.Metrics.LockTimeouts.Inc()
		p.changedLocked()
	}
	p.setAlarmLocked()
}
