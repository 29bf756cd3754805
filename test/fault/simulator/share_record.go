package simulator

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// recordState is the known state of a record in the share group.
type recordState int

const (
	open              recordState = iota // the record must be redelivered
	maybeAcknowledged                    // an acknowledgement is in flight, or its outcome is unknown
	accepted                             // the coordinator has persisted the acceptance
	archived                             // the coordinator has persisted the rejection; the record must be in the dead-letter topic
)

// sharedRecord is a record that was delivered to the share group.
type sharedRecord struct {
	value          string
	recordState    recordState
	since          time.Duration // when its state became known
	last           acquisition   // the latest delivery
	by             *shareSession // session of the latest delivery
	until          time.Duration // when the latest lock expires, or 0 if it may have been released
	count          int16
	persistedCount int16         // delivery count known to be persisted
	retryAt        time.Duration // earliest end of the backoff after the latest delivery, or 0
}

// acquisition describes an acquisition of records on a leader. Acquisitions are numbered, because they may be reported out
// of order.
type acquisition struct {
	leader *process
	epoch  int32
	at     time.Duration
	number int
	until  time.Duration // when the locks expire
	wallMs int64
}

// sharedRecords observes the leaders and checks their handling of a share group's records.
type sharedRecords struct {
	w            *simulation
	records      map[history.Partition]map[int64]*sharedRecord
	sessions     map[sessionAt]*shareSession
	acquisitions int
	order        *keyOrder

	dead     map[string]bool // values in the dead-letter topic
	deadRead int64
}

type sessionAt struct {
	broker int32
	member string
}

func newSharedRecords(w *simulation) *sharedRecords {
	return &sharedRecords{
		w: w, records: map[history.Partition]map[int64]*sharedRecord{}, sessions: map[sessionAt]*shareSession{}, dead: map[string]bool{},
		order: newKeyOrder(),
	}
}

// watchedSource is a partition that records when its records are acquired.
type watchedSource struct {
	*replica.Partition
	p *process
}

// Sent implements share.Source. It is called while the leader acquires records for a member.
func (s watchedSource) Sent(bytes int) {
	s.Partition.Sent(bytes)
	seen, c := s.p.w.shared, s.p.calling
	if c.acquired == nil {
		c.acquired = map[sharedPartition]acquisition{}
	}
	seen.acquisitions++
	epoch, _ := s.Leads()
	c.acquired[sharedPartition{s.TopicID(), s.Number()}] = acquisition{
		leader: s.p, epoch: epoch, at: s.p.w.now(), number: seen.acquisitions, wallMs: time.Now().UnixMilli(),
	}
}

// begins is called before a session starts, which closes the member's previous session on the same broker.
func (r *sharedRecords) begins(s *shareSession) {
	key := sessionAt{s.broker, s.member}
	if old := r.sessions[key]; old != nil {
		old.ended = true
	}
	r.sessions[key] = s
}

func (r *sharedRecords) at(p sharedPartition) history.Partition {
	return history.Partition{Topic: r.w.seen.names[p.topic], Number: p.number}
}

func (r *sharedRecords) of(d *delivery) *sharedRecord {
	return r.records[r.at(d.sharedPartition)][d.offset]
}

// acksSent is called before a member's acknowledgements reach the leader. From then on, they may take effect.
func (r *sharedRecords) acksSent(s *shareSession, results []delivery) {
	for i := range results {
		d, rec := &results[i], r.of(&results[i])
		d.stillOwned, d.late, d.acquired = rec.by == s, rec.until <= r.w.now(), rec.last
		if d.kind == renewRecord || !d.stillOwned || rec.recordState != open {
			continue
		}
		rec.until = 0
		if d.kind != releaseRecord {
			rec.recordState, d.open = maybeAcknowledged, true
		}
	}
}

// rejected is called for acknowledgements that definitely did not take effect.
func (r *sharedRecords) rejected(results []delivery) {
	for i := range results {
		if rec := r.of(&results[i]); results[i].open && rec.recordState == maybeAcknowledged {
			rec.recordState = open
		}
	}
}

// acksCompleted is called when a leader has responded to acknowledgements. A nil error means that the coordinator has
// persisted them.
func (r *sharedRecords) acksCompleted(s *shareSession, at sharedPartition, results []delivery, err error, began time.Duration) {
	var rejection *wire.Error
	rejected := errors.As(err, &rejection)
	renewedUntil := began + shareLock - time.Millisecond // a lower bound; leaders truncate their clock to milliseconds
	for i := range results {
		d := &results[i]
		if d.sharedPartition != at {
			continue
		}
		rec := r.of(d)
		r.w.note("%s: acknowledgement type %d for %v@%d, sent at %v: %v", s.member, d.kind, r.at(at), d.offset, began, err)
		switch {
		case rejected:
			r.rejected(results[i : i+1])
			continue
		case err != nil || rec.recordState == accepted || rec.recordState == archived || (rec.recordState == maybeAcknowledged && !d.open):
			continue // records below the start offset may be acknowledged again
		case (d.late || rec.by.ended) && rec.count >= shareDeliveries:
			continue // the record may have been archived when its lock expired or its holder's session ended
		case d.kind == renewRecord && d.stillOwned && rec.by != s &&
			(rec.last.at >= renewedUntil || s.ended || rec.last.epoch != d.acquired.epoch):
			continue // the renewed lock ended while the response was waiting for the coordinator
		case !d.stillOwned || (rec.by != s && d.kind != releaseRecord):
			r.w.fail("I30 one lock: acknowledgement type %d from %s for %v@%d was accepted, but %s holds the "+
				"lock", d.kind, s.member, r.at(at), d.offset, rec.by.member)
			continue
		case d.late || rec.by != s:
			continue // the record may have been archived or redelivered since
		}
		switch d.kind {
		case acceptRecord:
			rec.recordState, rec.since = accepted, r.w.now()
		case rejectRecord:
			rec.recordState, rec.since = archived, r.w.now()
		case releaseRecord:
			rec.persistedCount = rec.count
			backoff, maxBackoff := r.w.run.shareBackoff()
			rec.retryAt = began + min(backoff<<(rec.count-1), maxBackoff)*4/5 - time.Millisecond
		case renewRecord:
			rec.until = renewedUntil
		}
	}
}

// delivered is called just before records are delivered to a member.
func (r *sharedRecords) delivered(p *process, s *shareSession, part *share.FetchedPart, lock time.Duration) (got []delivery) {
	if len(part.Acquired) == 0 {
		return nil
	}
	at := sharedPartition{part.Topic, part.Number}
	when := p.calling.acquired[at]
	when.until = when.at + lock - time.Millisecond
	r.w.note("%s acquired %v of %v on node %d in epoch %d at %v", s.member, part.Acquired, r.at(at), p.node.id, when.epoch, when.at)
	b, err := part.Records.Bytes()
	if err != nil {
		return nil // the disk has failed
	}
	next := int64(0)
	err = eachRecordOf(b, 0, func(h batch.Header, rec batch.Record) {
		for _, a := range part.Acquired {
			if a.First <= rec.Offset && rec.Offset <= a.Last {
				got = append(got, delivery{sharedPartition: at, offset: rec.Offset})
				r.one(s, r.at(at), &h, &rec, a.Count, when)
			}
		}
	}, &next)
	if err != nil {
		r.w.fail("%s received invalid records from %v: %v", s.member, r.at(at), err)
	}
	return got
}

func (r *sharedRecords) one(s *shareSession, at history.Partition, h *batch.Header, got *batch.Record, count int16, when acquisition) {
	w := r.w
	if strings.HasPrefix(at.Topic, steadyTopic) { // only the steady topic has transactions
		w.seen.h.PollsCommitted = append(w.seen.h.PollsCommitted, history.Poll{
			Partition: at, Consumer: s.member, Offset: got.Offset, Epoch: h.PartitionLeaderEpoch, Value: string(got.Value), At: w.now(),
		})
	}
	if r.records[at] == nil {
		r.records[at] = map[int64]*sharedRecord{}
	}
	rec := r.records[at][got.Offset]
	if rec == nil {
		rec = &sharedRecord{value: string(got.Value)}
		r.records[at][got.Offset] = rec
	}
	if w.run.Ordered && got.Key != nil && !h.IsControl() {
		r.checkOrder(at, got.Offset, string(got.Key), when)
	}
	switch {
	case (rec.recordState == accepted || rec.recordState == archived) && rec.since < when.at:
		w.fail("I30 one lock: %v@%d was delivered to %s at %v, after its final state %d was written at %v",
			at, got.Offset, s.member, when.at, rec.recordState, rec.since)
	case when.number < rec.last.number:
		return // a later delivery has already been recorded
	case when.epoch < rec.last.epoch:
		return // a deposed leader's locks do not affect those of its successor
	case rec.until > when.at && !rec.by.ended && rec.last.leader == when.leader && rec.last.epoch == when.epoch:
		w.fail("I30 one lock: %v@%d was delivered to %s at %v, but %s holds its lock until "+
			"%v", at, got.Offset, s.member, when.at, rec.by.member, rec.until)
	case count <= rec.persistedCount:
		w.fail("I29 no record skipped: %v@%d has delivery count %d for %s, but had already been delivered %d "+
			"times", at, got.Offset, count, s.member, rec.persistedCount)
	}
	r.checkWaits(at, rec, got, when)
	rec.recordState, rec.last, rec.by, rec.until, rec.count = open, when, s, when.until, count
	rec.retryAt = 0
}

// checkWaits verifies that a record was not delivered early (I32). Only a new leader may shorten a backoff.
func (r *sharedRecords) checkWaits(at history.Partition, rec *sharedRecord, got *batch.Record, when acquisition) {
	if age := when.wallMs - got.Timestamp; r.w.run.Paced && age < shareDelay.Milliseconds() {
		r.w.fail("I32 waits: %v@%d was delivered %d ms after its timestamp", at, got.Offset, age)
	}
	if when.at < rec.retryAt && rec.last.leader == when.leader && rec.last.epoch == when.epoch {
		r.w.fail("I32 waits: %v@%d was delivered again at %v, but its backoff lasts until %v", at, got.Offset, when.at, rec.retryAt)
	}
}

// check verifies at the end of a run that every record was delivered (I29), and that every archived record is in the
// dead-letter topic (I31).
func (r *sharedRecords) check() {
	var reason string
	for before := r.deliveredCount(); !r.w.await(healLimit, func() bool { reason = r.missing(); return reason == "" }); {
		// Members are slow, and a remote fetch may return only a few records, so the group gets more time while it advances.
		after := r.deliveredCount()
		if after == before {
			r.w.fail("%s", reason)
			return
		}
		before = after
	}
}

// deliveredCount returns the number of distinct records that have been delivered.
func (r *sharedRecords) deliveredCount() (n int) {
	for _, records := range r.records {
		n += len(records)
	}
	return n
}

// missing describes a record that the group has not finished processing, or returns "" if there is none.
func (r *sharedRecords) missing() string {
	r.readDead()
	h := &r.w.seen.h
	often := r.w.newestImage().TopicByName(recreatedTopic)
	for _, p := range h.FinalCommitted {
		if reason := r.checkOutcome(&p); reason != "" {
			return reason
		}
	}
	if r.w.run.Ordered {
		if reason := r.stuckKey(); reason != "" {
			return reason
		}
	}
	if often == nil {
		return "" // a delayed duplicate of a DeleteTopics request has deleted the recreated topic too
	}
	for _, p := range h.Final {
		if p.Topic == r.w.seen.names[often.ID] {
			if reason := r.checkOutcome(&p); reason != "" {
				return reason
			}
		}
	}
	return ""
}

// checkOutcome returns "" if the group is done with a record, and otherwise a description of the violation.
func (r *sharedRecords) checkOutcome(p *history.Poll) string {
	rec := r.records[p.Partition][p.Offset]
	switch {
	case rec == nil:
		return fmt.Sprintf("I29 no record skipped: %v@%d was never delivered", p.Partition, p.Offset)
	case rec.recordState == accepted && r.dead[rec.value]:
		return fmt.Sprintf("I31 dead letters: %v@%d is in the dead-letter topic although %s accepted "+
			"it", p.Partition, p.Offset, rec.by.member)
	case rec.recordState == accepted, rec.recordState == maybeAcknowledged, r.dead[rec.value]:
		return ""
	case rec.recordState == archived:
		return fmt.Sprintf("I31 dead letters: %v@%d was rejected by %s but is not in the dead-letter "+
			"topic", p.Partition, p.Offset, rec.by.member)
	}
	return fmt.Sprintf("I29 no record skipped: %v@%d was delivered to %s at %v with delivery count %d, but was neither accepted nor "+
		"redelivered",
		p.Partition, p.Offset, rec.by.member, rec.last.at, rec.count)
}

// readDead reads the new records in the dead-letter topic.
func (r *sharedRecords) readDead() {
	t := r.w.newestImage().TopicByName(deadTopic)
	p := r.w.node(t.Partition(0).Leader).proc
	for more := true; more; {
		d := &p.serveConsumer(fetchOf(t.ID, 0, r.deadRead)).Responses[0].Partitions[0]
		from := r.deadRead
		err := eachRecordOf(d.Records, from, func(_ batch.Header, rec batch.Record) { r.dead[string(rec.Value)] = true }, &r.deadRead)
		if err != nil {
			r.w.fail("I31 dead letters: %v", err)
		}
		more = r.deadRead > from
	}
}
