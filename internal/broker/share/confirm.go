package share

import "github.com/brolga-io/brolga/internal/model/wire"

// A deposed leader may not know yet that it has been replaced, and its state lacks what members have since accepted on its successor.
// The successor has fenced it at the coordinator, however. A fetch therefore returns records only once a write has succeeded that was
// scheduled after the fetch arrived or last waited. A fetch with acknowledgements usually has such a write already.

// confirm returns the pending outcome of a write that was scheduled after the change numbered since. If there is no such write, it
// schedules one, which may be empty. In an ordered group, the write also includes every completion so far.
func (p *partition) confirm(since uint64) AckResult {
	p.mu.Lock()
	defer p.mu.Unlock()

	out := AckResult{Topic: p.key.topic, Number: p.key.number, Err: p.closed}
	if p.closed == nil {
		// A record that was deleted or compacted away was archived without a write. It may precede an acquired record with the same key,
		// and the next leader may still have it. forgetOutcomes marks such records as unwritten.
		unsent := false
		if p.records.keys != nil {
			p.records.forgetOutcomes()
			unsent = p.records.changed()
		}
		if p.changes <= since || unsent {
			p.writeLocked()
		}
		out.outcome = p.awaitWriteLocked()
	}
	return out
}

// startLocks makes the locks of a confirmed acquisition last lockMs from now, when the member receives the records.
func (p *partition) startLocks(m *member, taken []Acquired, lockMs int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return
	}

	deadlineMs := p.leader.nowMs() + lockMs
	p.records.changeAcquired(m, taken, func(s *offsetRange) { s.deadlineMs = deadlineMs })
	p.records.deadlineMs = min(p.records.deadlineMs, deadlineMs)
	p.setAlarmLocked()
}

// withhold removes the records from a response, because their confirmation has failed with err.
func (p *FetchedPart) withhold(err error) {
	p.Records.Release()
	p.Records, p.Acquired = Records{}, nil
	if err != wire.RequestTimedOut { // after a timeout, the member simply fetches again
		p.Err = clientError(err)
	}
}

// undoAcquisition takes back records that the member has not seen, so that this delivery does not count toward the limit. If a write
// is still pending, the partition stalls until one succeeds.
func (p *partition) undoAcquisition(m *member, taken []Acquired) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed != nil {
		return
	}

	p.records.changeAcquired(m, taken, func(s *offsetRange) {
		s.state, s.owner, s.deadlineMs = available, nil, 0
		s.count--
	})

	p.stalled = p.written < p.changes
	p.wakeLocked(nil)
}

// changeAcquired applies a change to those records of an acquisition that the member still holds.
func (r *records) changeAcquired(m *member, taken []Acquired, apply func(*offsetRange)) {
	for _, a := range taken {
		r.change(a.First, a.Last, func(s *offsetRange) {
			if s.state == acquired && s.owner == m {
				apply(s)
			}
		})
	}
	r.compact()
}
