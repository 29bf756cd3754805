package share

import (
	"github.com/brolga-io/brolga/internal/wire"
)

// resultKind is what a member says about records. The numbers are those of the protocol.
type resultKind int8

const (
	gap    resultKind = 0 // there was no record at that offset
	accept resultKind = 1
	// release gives the record to the next member that asks.
	release resultKind = 2
	reject  resultKind = 3
	renew   resultKind = 4 // the member needs more time (KIP-1222)
)

// result is what a member says about neighbouring records.
type result struct {
	first, last int64
	kind        resultKind
}

// Refusal is an error with the words that Kafka has for it.
type Refusal struct {
	Code    wire.ErrorCode
	Message string
}

func (r *Refusal) Error() string { return r.Message }
func (r *Refusal) Unwrap() error { return r.Code }

var (
	errNothingGiven = &Refusal{wire.InvalidRecordState, "Batch record not found. The request batch offsets are not found in the cache."}
	errFirstNotYet  = &Refusal{wire.InvalidRequest, "Batch record not found. The first offset in request is past acquired records."}
	errLastNotYet   = &Refusal{wire.InvalidRequest, "Batch record not found. The last offset in request is past acquired records."}
	errNotAcquired  = &Refusal{wire.InvalidRecordState, "The offset cannot be acknowledged. The offset is not acquired."}
	errNotOwner     = &Refusal{wire.InvalidRecordState, "Member is not the owner of offset"}
	// errNobodyReads is for a partition of which the group has got nothing from this broker.
	errNobodyReads = &Refusal{wire.UnknownTopicOrPartition, wire.UnknownTopicOrPartition.Error()}
	errNoRenewal   = &Refusal{wire.InvalidRecordState, "Renewing acquisition locks is not enabled for the group."}
)

// acknowledge applies a member's results: all, or none if one is refused. Only who holds records may
// decide about them, and only once. What lies before the start offset is over.
func (r *records) acknowledge(m *member, results []result, nowMs, renewedMs int64, p policy) error {
	for _, q := range results {
		if err := r.check(m, q, nowMs); err != nil {
			return err
		}
	}
	for _, q := range results {
		r.change(q.first, q.last, func(s *stretch) {
			if q.kind != renew {
				s.by = nil
			}
			switch q.kind {
			case accept:
				s.state, s.deadlineMs, s.unwritten = acknowledged, 0, true
			case release:
				p.release(s)
				r.countDiscarded(s)
			case reject:
				p.reject(s)
				s.rejected = true
				r.countDiscarded(s)
			case gap:
				s.state, s.deadlineMs, s.unwritten = archived, 0, true
			case renew:
				s.deadlineMs = renewedMs
			}
		})
	}
	r.tidy()
	return nil
}

// check returns why a member may not decide about records, nil if it may.
func (r *records) check(m *member, q result, nowMs int64) error {
	switch {
	case q.last < r.start:
		return nil
	case r.start == r.end:
		return errNothingGiven
	case q.first >= r.end:
		return errFirstNotYet
	case q.last >= r.end:
		return errLastNotYet
	}
	for i := r.find(q.first); i < len(r.stretches) && r.stretches[i].first <= q.last; i++ {
		// A lock ends with its time, even if nobody has looked since.
		switch s := &r.stretches[i]; {
		case s.state != acquired || nowMs >= s.deadlineMs:
			return errNotAcquired
		case s.by != m:
			return errNotOwner
		}
	}
	return nil
}
