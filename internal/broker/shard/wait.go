package shard

// completion is a Done callback that is waiting for a commit.
type completion struct {
	end   int64  // offset up to which the log must be committed
	round uint64 // for a read, the confirmation round that must have finished; 0 if none is needed
	read  bool
	done  func(err error)
}

// completionQueue is a FIFO queue of completions with non-decreasing end offsets.
type completionQueue struct {
	items []completion
	first int // index of the oldest item
}

func (q *completionQueue) len() int { return len(q.items) - q.first }

func (q *completionQueue) push(c completion) { q.items = append(q.items, c) }

// pop removes the oldest completion. It releases a large buffer once the queue is empty, and moves the items to the front once
// most of them have been removed.
func (q *completionQueue) pop() completion {
	oldest := q.items[q.first]
	q.items[q.first] = completion{}
	q.first++

	switch {
	case q.first == len(q.items) && cap(q.items) > maxIdleQueue:
		*q = completionQueue{}
	case q.first == len(q.items):
		q.items, q.first = q.items[:0], 0
	case q.first > maxIdleQueue && q.first > len(q.items)/2:
		n := copy(q.items, q.items[q.first:])
		clear(q.items[n:])
		q.items, q.first = q.items[:n], 0
	}
	return oldest
}

// confirmation is the result of the last finished round.
type confirmation struct {
	round uint64
	err   error
}

// confirmState numbers the rounds of the log's Confirm. At most one is in progress, and all
// reads decided in the meantime share the next one.
type confirmState struct {
	begun      uint64
	inProgress bool
}

// awaitRead completes a read once all records visible to it are committed and, if the log requires it, leadership has
// been confirmed since the read.
func (s *Shard) awaitRead(done func(err error)) {
	if done == nil {
		return
	}

	read := completion{end: s.head, read: true, done: done}
	if s.confirmer != nil {
		// A round that is in progress began before the read, so it proves nothing about it.
		read.round = s.confirm.begun + 1
	}
	s.waiting.push(read)
	s.runCompletions()
}

// awaitWrite completes a decision once the log is committed up to end.
func (s *Shard) awaitWrite(end int64, done func(err error)) {
	if done != nil {
		s.waiting.push(completion{end: end, done: done})
	}
	s.runCompletions()
}

// runCompletions runs, in order, all completions that are ready.
func (s *Shard) runCompletions() {
	for s.leading && s.waiting.len() > 0 {
		committed := s.log.Committed(s.epoch)
		next := s.waiting.items[s.waiting.first]
		if next.end > committed {
			return
		}

		var err error
		// A commit past the read's position already proves that this node was the leader after the read. A lease is trusted
		// instead of a proof.
		if next.round > 0 && committed == next.end && (s.lease == nil || !s.lease.HoldsLease()) {
			confirmed := s.confirmation(next.round)
			if confirmed.round < next.round {
				return
			}
			err = confirmed.err
		}

		s.waiting.pop()
		next.done(err)
	}
}

// confirmation returns the last finished round. It starts the wanted round if necessary, unless an earlier one is still
// in progress.
func (s *Shard) confirmation(wanted uint64) confirmation {
	last := s.lastConfirmed()
	if last.round >= s.confirm.begun {
		s.confirm.inProgress = false
	}

	if last.round >= wanted || s.confirm.inProgress {
		return last
	}

	s.confirm.begun++
	s.confirm.inProgress = true
	round := s.confirm.begun
	s.confirmer.Confirm(s.epoch, func(err error) { s.roundEnded(round, err) })
	return s.lastConfirmed() // Confirm may have finished already
}

func (s *Shard) lastConfirmed() confirmation {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.confirmed
}

// roundEnded records the result of a confirmation round. It may be called from any goroutine, including the loop.
func (s *Shard) roundEnded(round uint64, err error) {
	s.mu.Lock()
	if round > s.confirmed.round {
		s.confirmed = confirmation{round, err}
	}
	s.commitAdvanced = true // makes the loop run the completions
	s.startLocked()
	s.mu.Unlock()
}
