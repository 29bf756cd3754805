package shard

import (
	"fmt"
	"math"
)

// unlimited is the step limit for a loop that runs on a Runtime goroutine.
const unlimited = math.MaxInt

// runLoop processes work until none is left. On a caller's goroutine it runs at most steps decisions and never loads; a
// Runtime goroutine does the rest. The caller must have set s.running.
func (s *Shard) runLoop(steps int) {
	// A panic is detected without recovering it, so that it continues to the caller.
	finished := false
	defer func() {
		if !finished {
			s.disable()
		}
	}()

	for {
		s.mu.Lock()
		if s.idleLocked() {
			s.running = false
			s.mu.Unlock()
			break
		}

		inline := steps != unlimited
		leadershipChanged := s.target.gen != s.readyGen
		if len(s.queue) > steps || (inline && leadershipChanged) {
			// s.running stays set, because the Runtime goroutine continues this loop.
			s.mu.Unlock()
			s.rt.spawn(s)
			break
		}

		if inline {
			steps -= len(s.queue)
		}
		w := s.nextWorkLocked()
		s.mu.Unlock()
		s.step(w)
	}
	finished = true
}

// idleLocked reports whether the loop has no work.
func (s *Shard) idleLocked() bool {
	return len(s.queue) == 0 && len(s.due) == 0 && !s.commitAdvanced && s.target.gen == s.readyGen
}

// work is the input to one round of the loop.
type work struct {
	todo    []task
	due     []*timer
	target  target
	changed bool // the requested leadership state has not been applied yet
}

// nextWorkLocked dequeues all pending work.
func (s *Shard) nextWorkLocked() work {
	w := work{todo: s.queue, due: s.due, target: s.target, changed: s.target.gen != s.readyGen}
	s.queue, s.spare = s.spare, nil
	s.due, s.commitAdvanced = nil, false
	return w
}

// step runs one round of the loop: leadership changes, then committed responses, then timers, then decisions in
// submission order.
func (s *Shard) step(round work) {
	s.todo = round.todo
	if round.changed {
		s.moveToTarget(round.target)
	}

	s.runCompletions()
	for _, t := range round.due {
		s.fireDue(t)
	}

	// A task is removed only after it has run, so that disable can find it after a panic.
	for len(s.todo) > 0 {
		s.decide(s.todo[0])
		s.todo = s.todo[1:]
	}

	s.todo = nil
	if cap(round.todo) <= maxIdleQueue {
		clear(round.todo)
		s.spare = round.todo[:0]
	}
}

// decide runs one decision. It appends the records, replays them immediately, and responds when they are committed.
func (s *Shard) decide(t task) {
	if !s.leading {
		if t.rejected != nil {
			t.rejected(s.notLeading)
		}
		return
	}

	result := t.decide(s.rt.WallMs())
	if result.Applied != nil {
		defer result.Applied()
	}

	if len(result.Records) == 0 {
		s.awaitRead(result.Done)
		return
	}

	end, err := s.log.Append(s.epoch, result.Records)
	if err != nil {
		if result.Done != nil {
			result.Done(err)
		}
		return
	}

	s.replay(result.Records, end)
	s.awaitWrite(end, result.Done)
}

// replay applies records that were just appended.
func (s *Shard) replay(records []Record, end int64) {
	base := end - int64(len(records))
	if base < s.head {
		panic(fmt.Sprintf("BUG: appended at offset %d, but the head is at %d", base, s.head))
	}

	for i, r := range records {
		if err := s.machine.Replay(base+int64(i), r); err != nil {
			panic(fmt.Sprintf("BUG: cannot replay a newly appended record at offset %d: %v", base+int64(i), err))
		}
	}
	s.head = end
}

// wakeCommit is the log's OnCommit callback. It never runs the loop inline, because the log may call it from Append or
// from a goroutine that still has other shards to notify.
func (s *Shard) wakeCommit() {
	s.mu.Lock()
	s.commitAdvanced = true
	s.startLocked()
	s.mu.Unlock()
}

// wakeTimer is called by the runtime when a timer's heap entry is due.
func (s *Shard) wakeTimer(t *timer) {
	s.mu.Lock()
	s.due = append(s.due, t)
	s.startLocked()
	s.mu.Unlock()
}

// startLocked starts the loop on a Runtime goroutine unless it is already running.
func (s *Shard) startLocked() {
	if !s.running {
		s.running = true
		s.rt.spawn(s)
	}
}

// disable closes a shard whose loop has panicked and fails all pending decisions, so that their callers do not block
// forever if the panic is recovered. The outcome of the failed decision is unknown.
func (s *Shard) disable() {
	s.mu.Lock()
	s.dead = fmt.Errorf("%w: its event loop panicked", ErrClosed)
	dead, closing := s.dead, s.closing
	tasks := append(s.todo, s.queue...)
	s.queue = nil
	s.mu.Unlock()

	if closing != nil {
		close(closing)
	}

	for s.waiting.len() > 0 {
		s.waiting.pop().done(ErrUnknownOutcome)
	}

	for i, t := range tasks {
		err := dead
		if i == 0 && len(s.todo) > 0 {
			err = ErrUnknownOutcome // this is the task that was running, or was about to
		}
		if t.rejected != nil {
			t.rejected(err)
		}
	}
}
