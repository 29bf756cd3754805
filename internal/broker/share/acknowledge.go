package share

import (
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ackType is an acknowledgement type. The values are those of the protocol.
type ackType int8

const (
	gap    ackType = 0 // there was no record at that offset
	accept ackType = 1
	// release makes the record available for redelivery.
	release ackType = 2
	reject  ackType = 3
	renew   ackType = 4 // the member needs more time (KIP-1222)
)

// ackRange is a member's acknowledgement of a contiguous range of records.
type ackRange struct {
	first, last int64
	kind        ackType
}

var (
	errNothingAcquired = wire.Errorf(wire.InvalidRecordState,
		"Batch record not found. The request batch offsets are not found in the cache.")
	errFirstOffsetNotFetched = wire.Errorf(wire.InvalidRequest,
		"Batch record not found. The first offset in request is past acquired records.")
	errLastOffsetNotFetched = wire.Errorf(wire.InvalidRequest, "Batch record not found. The last offset in request is past acquired records.")
	errNotAcquired          = wire.Errorf(wire.InvalidRecordState, "The offset cannot be acknowledged. The offset is not acquired.")
	errNotOwner             = wire.Errorf(wire.InvalidRecordState, "Member is not the owner of offset")
	// errNoSharePartition is returned if the group has not fetched the partition from this broker.
	errNoSharePartition = wire.Errorf(wire.UnknownTopicOrPartition, "%v", wire.UnknownTopicOrPartition)
	errNoRenewal        = wire.Errorf(wire.InvalidRecordState, "Renewing acquisition locks is not enabled for the group.")
)

// acknowledge applies a member's acknowledgements atomically. Only the member that has acquired a record may
// acknowledge it, and only once, apart from renewals. Acknowledgements below the start offset are ignored. renewedMs is the deadline of
// renewed locks.
func (r *records) acknowledge(owner *member, acks []ackRange, nowMs, renewedMs int64, rules policy) error {
	for _, ack := range acks {
		if err := r.check(owner, ack, nowMs); err != nil {
			return err
		}
	}

	for _, ack := range acks {
		r.change(ack.first, ack.last, func(s *offsetRange) {
			if ack.kind != renew {
				s.owner = nil
			}
			switch ack.kind {
			case accept:
				s.state, s.deadlineMs, s.unwritten = acknowledged, 0, true
				s.ending = unknownEnding
				r.accepted, r.failures = r.accepted+1, 0
				if r.keys != nil {
					r.keys.noteSuccess(s)
				}
			case release:
				r.failures++
				r.putBack(s, nowMs, rules)
			case reject:
				s.remember(rules.verdict, nowMs)
				rules.reject(s)
				s.ending = rejected
				r.countIfDropped(s)
			case gap:
				s.state, s.deadlineMs, s.unwritten = archived, 0, true
			case renew:
				s.deadlineMs = renewedMs
				r.deadlineMs = min(r.deadlineMs, renewedMs) // the lock duration may have been lowered
			}
		})
	}
	r.compact()
	return nil
}

// check returns an error if the member may not acknowledge the records.
func (r *records) check(owner *member, ack ackRange, nowMs int64) error {
	switch {
	case ack.last < r.start:
		return nil
	case r.start == r.end:
		return errNothingAcquired
	case ack.first >= r.end:
		return errFirstOffsetNotFetched
	case ack.last >= r.end:
		return errLastOffsetNotFetched
	}

	for i := r.find(ack.first); i < len(r.ranges) && r.ranges[i].first <= ack.last; i++ {
		// A lock is expired once its deadline has passed, even if the timer has not fired yet.
		switch s := &r.ranges[i]; {
		case s.state != acquired || nowMs >= s.deadlineMs:
			return errNotAcquired
		case s.owner != owner:
			return errNotOwner
		}
	}
	return nil
}
