package share

import (
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// AckResult is the outcome of a member's acknowledgements for one partition.
type AckResult struct {
	Topic  wire.UUID
	Number int32
	Err    error

	outcome chan error // nil if Err is final
}

// Acknowledge applies a member's acknowledgements. It returns once they are persisted, so that no later leader
// redelivers accepted records. mayRead reports whether the member is authorized to read a topic. lockMs is the duration
// of renewed locks.
func (l *Leader) Acknowledge(
	req *wire.ShareAcknowledgeRequest, mayRead func(topic string) bool,
) (results []AckResult, lockMs int32, err error) {
	key, err := sessionKeyOf(req.GroupId, req.MemberId)
	if err != nil {
		return nil, 0, err
	}
	if req.ShareSessionEpoch == firstEpoch {
		return nil, 0, wire.InvalidShareSessionEpoch // only a fetch can open a session
	}

	sess, err := l.resumeSession(key, req.ShareSessionEpoch)
	if err != nil {
		return nil, 0, err
	}
	defer sess.mu.Unlock()

	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			if p := &t.Partitions[j]; len(p.AcknowledgementBatches) > 0 {
				acks := acksOf(p.AcknowledgementBatches, req.IsRenewAck)
				results = append(results, l.acknowledge(sess, t.TopicId, p.PartitionIndex, acks, verdict{}, mayRead))
			}
		}
	}
	if req.ShareSessionEpoch == finalEpoch {
		l.endSession(sess)
	}

	l.awaitResults(results)
	return results, int32(l.opts.Group(key.group).LockMs), nil
}

// sessionKeyOf returns the session key of a request, or INVALID_REQUEST if it lacks the group or the member.
func sessionKeyOf(group, member *string) (sessionKey, error) {
	if group == nil || *group == "" || member == nil || *member == "" {
		return sessionKey{}, wire.InvalidRequest
	}
	return sessionKey{*group, *member}, nil
}

// ackBatch is an acknowledgement batch. It has either one type for all its records or one type per record.
type ackBatch interface {
	wire.ShareFetchRequestAcknowledgementBatch | wire.ShareAcknowledgeRequestAcknowledgementBatch
}

// acksOf converts acknowledgement batches to ranges, or returns nil if they are invalid. Renewals are only valid if
// renews is set.
func acksOf[B ackBatch](batches []B, renews bool) []ackRange {
	acks := make([]ackRange, 0, len(batches))
	next := int64(0) // the lowest offset that the next batch may have
	for _, b := range batches {
		b := wire.ShareFetchRequestAcknowledgementBatch(b) // the two types have the same fields
		types := int64(len(b.AcknowledgeTypes))
		ascending := next <= b.FirstOffset && b.FirstOffset <= b.LastOffset
		typesFit := types == 1 || types == b.LastOffset-b.FirstOffset+1
		if !ascending || !typesFit {
			return nil
		}
		next = b.LastOffset + 1

		for i, kind := range b.AcknowledgeTypes {
			if kind < int8(gap) || kind > int8(renew) || (kind == int8(renew) && !renews) {
				return nil
			}

			offset := b.FirstOffset + int64(i)
			ack := ackRange{first: offset, last: offset, kind: ackType(kind)}
			if types == 1 {
				ack.last = b.LastOffset
			}

			if k := len(acks) - 1; k >= 0 && acks[k].kind == ack.kind && acks[k].last+1 == ack.first {
				acks[k].last = ack.last
			} else {
				acks = append(acks, ack)
			}
		}
	}
	return acks
}

// acknowledge applies a member's acknowledgements to a partition. acks is nil if they were invalid.
func (l *Leader) acknowledge(
	sess *session, topic wire.UUID, number int32, acks []ackRange, v verdict, mayRead func(string) bool,
) AckResult {
	out := AckResult{Topic: topic, Number: number}
	source, err := l.opts.Find(topic, number)
	if err == nil {
		_, _, _, err = source.Readable(false)
	}

	p := l.existing(partitionKey{sess.key.group, topic, number})
	switch {
	case source != nil && !mayRead(source.Topic()):
		out.Err = wire.TopicAuthorizationFailed
	case err != nil:
		out.Err = err
	case acks == nil:
		out.Err = wire.InvalidRequest
	case p == nil:
		out.Err = errNoSharePartition
	default:
		out.outcome, out.Err = p.acknowledge(sess, acks, v)
	}
	return out
}

// acknowledge applies the acknowledgements of a session. outcome receives the result of persisting them, and is nil if no write is
// pending.
func (p *partition) acknowledge(sess *session, acks []ackRange, v verdict) (outcome chan error, err error) {
	c := p.config()
	if sess.closing {
		c.BackoffMs = 0 // clients release the records that they have not processed when they close
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed != nil:
		return nil, p.closed
	case p.records == nil:
		return nil, errNothingAcquired
	}

	renews := false
	for _, ack := range acks {
		renews = renews || ack.kind == renew
	}
	if renews && !c.Renew {
		return nil, errNoRenewal
	}

	now, rules := p.leader.nowMs(), c.policy()
	rules.verdict = v
	if err := p.records.acknowledge(sess.member, acks, now, now+c.LockMs, rules); err != nil {
		return nil, err
	}

	for _, ack := range acks {
		p.leader.opts.Metrics.Results[ack.kind].Add(ack.last - ack.first + 1)
	}

	p.setAlarmLocked()
	if p.records.changed() {
		p.changedLocked()
	}
	return p.awaitWriteLocked(), nil
}

// awaitResults waits up to ackTimeout in total for the pending outcomes, and sets their Err.
func (l *Leader) awaitResults(results []AckResult) {
	var (
		expired  <-chan struct{} // nil until the first wait
		timedOut bool            // the timer has fired, so expired will not deliver again
	)
	for i := range results {
		result := &results[i]
		if result.outcome == nil {
			continue
		}

		if expired == nil {
			var timer sched.Timer
			expired, timer = l.opts.Runtime.After(ackTimeout)
			defer timer.Stop()
		}

		l.opts.Runtime.Park(func() bool { return timedOut || len(result.outcome) > 0 || len(expired) > 0 })
		if len(result.outcome) == 0 && timedOut {
			result.Err = wire.RequestTimedOut
			continue
		}
		select {
		case result.Err = <-result.outcome:
		case <-expired:
			result.Err, timedOut = wire.RequestTimedOut, true
		}
	}
}
