package shard

import (
	"errors"
	"fmt"
)

// errSuperseded aborts a load after a later call to Lead or Resign.
var errSuperseded = errors.New("superseded by a leadership change")

// Lead notifies the shard that this node leads the log in epoch. The shard loads the log and then accepts decisions. An
// epoch that is not newer than the current one is ignored; a newer one drops the state and reloads it.
func (s *Shard) Lead(epoch int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dead != nil || (s.target.lead && epoch <= s.target.epoch) {
		return
	}
	s.target = target{gen: s.target.gen + 1, lead: true, epoch: epoch}
	s.startLocked()
}

// Resign notifies the shard that this node no longer leads the log. It does not block; the machine is unloaded on the
// loop.
func (s *Shard) Resign() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dead != nil || !s.target.lead {
		return
	}
	s.target = target{gen: s.target.gen + 1}
	s.startLocked()
}

// Leading reports whether the shard currently accepts decisions. The result may be outdated by the time it is used.
func (s *Shard) Leading() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unavailableLocked() == nil
}

// Epoch returns the epoch in which this node leads the log. Call it on the loop only.
func (s *Shard) Epoch() int32 { return s.epoch }

// targetGen returns the generation of the latest target.
func (s *Shard) targetGen() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.target.gen
}

// moveToTarget unloads or loads the machine to match the requested leadership. A superseded load does not update
// readyGen, so that the next round handles the newer target.
func (s *Shard) moveToTarget(want target) {
	if s.leading {
		s.unload(ErrNotLeader)
	}

	// A log that is not prepared yet triggers another attempt when it is.
	s.notLeading = ErrNotLeader
	if log, ok := s.log.(Preparer); ok && want.lead && !log.Prepared(func() { s.reload(want.gen) }) {
		s.notLeading = ErrLoading
	} else if want.lead {
		err := s.load(want)
		if errors.Is(err, errSuperseded) {
			return
		}
		if err != nil {
			s.notLeading = fmt.Errorf("%w: %w", ErrLoadFailed, err)
			if s.loadFailed != nil {
				s.loadFailed(want.epoch, err)
			}
		}
		s.reportLoad(want, err)
	}

	// If this is the target that Close has set, Close may return now.
	s.mu.Lock()
	s.readyGen = want.gen
	var closing chan struct{}
	if s.dead != nil && s.target.gen == want.gen {
		closing = s.closing
		s.notLeading = s.dead
	}
	s.mu.Unlock()

	if closing != nil {
		close(closing)
	}

	// Loaded runs after readyGen is updated, so that the decisions that it submits are not rejected with ErrLoading.
	if s.leading {
		s.machine.Loaded(s.rt.WallMs())
	}
}

// LoadObserver is implemented by a Log that reacts to failed loads. A shard with such a log retries them.
type LoadObserver interface {
	// LoadEnded is called on the loop with the outcome of each load that was not superseded.
	LoadEnded(err error)
}

// reportLoad reports the outcome of a load to a log that is a LoadObserver, and schedules a retry if the load has failed.
func (s *Shard) reportLoad(want target, err error) {
	observer, ok := s.log.(LoadObserver)
	if !ok {
		return
	}

	observer.LoadEnded(err)
	if err == nil {
		s.loadRetry.Reset()
		return
	}
	s.rt.Scheduler.AfterFunc(s.loadRetry.Next(), func() { s.reload(want.gen) })
}

// reload applies the target of the given generation again, unless it has been replaced.
func (s *Shard) reload(gen uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dead == nil && s.target.gen == gen {
		s.target.gen++
		s.startLocked()
	}
}

// load replays the log into the empty machine.
func (s *Shard) load(want target) error {
	next, err := s.log.Read(0, func(offset int64, r Record) error {
		if s.targetGen() != want.gen {
			return errSuperseded
		}
		return s.machine.Replay(offset, r)
	})
	// Leadership may also have changed after the last record, or have caused the read to fail.
	if s.targetGen() != want.gen {
		err = errSuperseded // takes precedence over any other error
	}

	if err != nil {
		s.cancelAll() // Replay may have scheduled timers
		s.machine.Unloaded(err)
		return err
	}

	s.leading = true
	s.epoch = want.epoch
	s.head = next
	return nil
}

// unload gives up leadership. Responses that are known to be committed are sent. Other writes fail with
// ErrUnknownOutcome, and other reads with err.
func (s *Shard) unload(err error) {
	s.runCompletions()
	s.leading = false

	for s.waiting.len() > 0 {
		pending := s.waiting.pop()
		if pending.read {
			pending.done(err)
		} else {
			pending.done(ErrUnknownOutcome)
		}
	}

	// The round numbers continue, so that a late result from this leadership cannot confirm a read of the next.
	s.confirm = confirmState{begun: s.confirm.begun}
	s.cancelAll()
	s.machine.Unloaded(err)
}
