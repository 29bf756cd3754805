package share

import (
	"errors"
	"fmt"
	"math"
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

// checkKeyOrder verifies that each incomplete record whose key was read is a head or follows one, and that no blocked record can be
// delivered or lost.
func (r *records) checkKeyOrder() error {
	index := r.keys
	if index == nil {
		return nil
	}

	var blocked, overdue int
	for _, e := range index.entries {
		if e.overdue {
			overdue++
		}
		if !e.hasKey {
			continue
		}
		if index.backlogs[e.key] != e.backlog {
			return fmt.Errorf("offset %d is not the only head of its key", e.offset)
		}
		if err := r.checkBacklog(&e); err != nil {
			return err
		}
		blocked += e.blocks()
	}
	if blocked != index.blocked.records || overdue != index.overdue {
		return errors.New("the totals of the keys are wrong")
	}

	for offset := r.firstIncomplete(0); offset < index.next; offset = r.firstIncomplete(offset + 1) {
		if _, isHead := findEntry(index.entries, offset); !isHead && !index.blocked.shown[offset] {
			return fmt.Errorf("offset %d is incomplete, but blocks nothing", offset)
		}
	}
	return nil
}

// checkBacklog verifies the records that a head blocks.
func (r *records) checkBacklog(head *keyEntry) error {
	previous := head.offset
	for _, offset := range head.backlog.offsets {
		switch i := r.find(offset); {
		case offset <= previous:
			return fmt.Errorf("offset %d is out of order", offset)
		case r.keys.blocked.shown[offset]:
		case offset < r.start:
			return fmt.Errorf("the start offset has passed the blocked offset %d", offset)
		case i == len(r.ranges) || !r.ranges[i].state.terminal():
			return fmt.Errorf("offset %d could overtake an earlier record with its key", offset)
		case r.ranges[i].unwritten || r.ranges[i].count != math.MaxInt16:
			return fmt.Errorf("a write would cover the blocked offset %d", offset)
		}
		previous = offset
	}
	return nil
}
