package shard

import (
	"container/heap"
	"math"
	"time"
)

// noAlarm is the value of Runtime.alarmMs while the alarm is not set.
const noAlarm = math.MaxInt64

// timer is a scheduled decision. Its heap entry may be earlier than its deadline: extending a deadline, as every
// heartbeat does, only updates a field, and the timer is reinserted when the old entry comes due.
type timer struct {
	shard *Shard
	key   any
	// Owned by the shard's loop.
	deadlineMs int64
	decide     Decide
	// Guarded by the runtime's mu.
	heapMs int64
	order  uint64 // the runtime's armCount when the timer was last armed
	index  int    // position in the heap, or -1
}

// Schedule runs decide on the loop after delayMs, unless the timer is canceled, is replaced by another Schedule with
// the same key, or the shard is unloaded first. Keys are compared with ==. Call it on the loop only (in a decision,
// Done, Replay or Loaded), and only while the shard is leading or loading.
func (s *Shard) Schedule(key any, delayMs int64, decide Decide) {
	deadlineMs := s.rt.MonotonicMs() + max(delayMs, 0)
	t := s.timers[key]
	if t == nil {
		if s.timers == nil {
			s.timers = make(map[any]*timer)
		}
		t = &timer{shard: s, key: key, deadlineMs: deadlineMs, decide: decide, index: -1}
		s.timers[key] = t
		s.rt.arm(t, deadlineMs)
		return
	}

	// Only an earlier deadline moves the heap entry. fireDue takes care of a later one.
	earlier := deadlineMs < t.deadlineMs
	t.deadlineMs, t.decide = deadlineMs, decide
	if earlier {
		s.rt.arm(t, deadlineMs)
	}
}

// Cancel stops the timer with the given key, if any. Call it on the loop only.
func (s *Shard) Cancel(key any) {
	if t := s.timers[key]; t != nil {
		delete(s.timers, key)
		s.rt.disarm(t)
	}
}

// cancelAll stops all timers of the shard.
func (s *Shard) cancelAll() {
	for _, t := range s.timers {
		s.rt.disarm(t)
	}
	s.timers = nil
}

// fireDue runs a timer whose heap entry is due, or reinserts it if its deadline was extended.
func (s *Shard) fireDue(t *timer) {
	if s.timers[t.key] != t {
		return // canceled or already run since it came due
	}

	if t.deadlineMs > s.rt.MonotonicMs() {
		s.rt.arm(t, t.deadlineMs)
		return
	}

	delete(s.timers, t.key)
	s.decide(task{decide: t.decide})
}

// arm puts the timer into the heap at atMs, or moves it there.
func (rt *Runtime) arm(t *timer, atMs int64) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if rt.closed {
		return
	}

	rt.armCount++
	t.heapMs, t.order = atMs, rt.armCount
	if t.index < 0 {
		heap.Push(&rt.timers, t)
	} else {
		heap.Fix(&rt.timers, t.index)
	}
	rt.setAlarmLocked()
}

// disarm removes the timer from the heap. The alarm stays set, because a spurious wakeup is cheaper than resetting it
// for each canceled timer.
func (rt *Runtime) disarm(t *timer) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if t.index >= 0 && !rt.closed {
		heap.Remove(&rt.timers, t.index)
	}
}

// setAlarmLocked resets the alarm to an earlier time if the first heap entry is due before it.
func (rt *Runtime) setAlarmLocked() {
	if len(rt.timers) == 0 || rt.timers[0].heapMs >= rt.alarmMs {
		return
	}

	rt.alarmMs = rt.timers[0].heapMs
	delay := time.Duration(max(rt.alarmMs-rt.MonotonicMs(), 0)) * time.Millisecond
	if rt.alarm == nil {
		rt.alarm = rt.AfterFunc(delay, rt.dispatchDueTimers)
		return
	}
	rt.alarm.Reset(delay)
}

// dispatchDueTimers passes every due timer to its shard's loop.
func (rt *Runtime) dispatchDueTimers() {
	rt.mu.Lock()
	rt.alarmMs = noAlarm
	var due []*timer
	for nowMs := rt.MonotonicMs(); len(rt.timers) > 0 && rt.timers[0].heapMs <= nowMs; {
		due = append(due, heap.Pop(&rt.timers).(*timer))
	}

	if !rt.closed {
		rt.setAlarmLocked()
	}
	rt.mu.Unlock()

	for _, t := range due {
		t.shard.wakeTimer(t)
	}
}

// timerHeap is a heap.Interface ordered by heapMs, and then by the order of arming. Ties must not depend on the heap's
// layout, which varies when timers are canceled in map order, or the simulator could not replay a seed.
type timerHeap []*timer

func (h timerHeap) Len() int { return len(h) }

func (h timerHeap) Less(i, j int) bool {
	if h[i].heapMs != h[j].heapMs {
		return h[i].heapMs < h[j].heapMs
	}
	return h[i].order < h[j].order
}

func (h timerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *timerHeap) Push(x any) {
	t := x.(*timer)
	t.index = len(*h)
	*h = append(*h, t)
}

func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	t := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	t.index = -1
	return t
}
