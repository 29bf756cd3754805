package share

import (
	"errors"
	"fmt"
)

// checkInvariants returns the first rule of doc.go that the partition's state breaks. It runs whenever the mutex is released, except in a
// release; see package invariant.
func (p *partition) checkInvariants() error {
	r := p.records
	switch {
	case r == nil:
		return nil
	case r.start < p.stored.start:
		return errors.New("the start offset has decreased")
	case r.changed() && p.written == p.changes && !p.claimed: // a fetch schedules its write when it releases the claim
		return errors.New("no write is scheduled for a change")
	}

	next := r.start
	for _, s := range r.ranges {
		switch {
		case s.first != next:
			return fmt.Errorf("offset %d is skipped or has two states", next)
		case (s.state == acquired) != (s.owner != nil):
			return fmt.Errorf("offset %d has the wrong owner for state %d", next, s.state)
		case (s.state == acquired || s.state == waiting) && s.deadlineMs < p.alarmMs:
			return fmt.Errorf("no timer ends the lock or wait of offset %d in time", next)
		}
		next = s.last + 1
	}
	return r.checkKeyOrder()
}

// checkInvariants returns the first rule of doc.go that a coordinator would break by storing s after previous. Replay does not call it,
// because Kafka's records follow other rules.
func (s *partitionState) checkInvariants(previous *partitionState) error {
	switch {
	case s.leaderEpoch < previous.leaderEpoch || s.stateEpoch < previous.stateEpoch:
		return errors.New("an epoch has decreased")
	case s.stateEpoch == previous.stateEpoch && s.start < previous.start:
		return errors.New("the stored start offset has decreased")
	}
	return nil
}

// checkKeyOrder verifies that the index has every incomplete record whose key was read, and that only the first of each key can be or
// has been acquired. A record that was acquired before its entry was last updated may predate the setting.
func (r *records) checkKeyOrder() error {
	if r.keys == nil {
		return nil
	}

	seen := map[uint64]bool{}
	next := r.start // all incomplete records before it have an entry
	for _, e := range r.keys.entries {
		i := r.find(e.offset)
		inFlight := e.offset >= r.start && i < len(r.ranges)
		justAcquired := inFlight && e.state == available && r.ranges[i].state == acquired
		hasPredecessor := e.hasKey && seen[e.key]
		if hasPredecessor && (!e.blocked || justAcquired) {
			return fmt.Errorf("offset %d overtakes an earlier record with its key", e.offset)
		}
		seen[e.key] = seen[e.key] || e.hasKey

		if e.offset <= r.firstIncomplete(next) {
			next = max(next, e.offset+1)
		}
	}

	if missing := r.firstIncomplete(next); missing < r.keys.next {
		return fmt.Errorf("offset %d is incomplete, but blocks nothing", missing)
	}
	return nil
}
