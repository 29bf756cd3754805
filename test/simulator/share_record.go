package simulator

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/replica"
	"github.com/brolga-io/brolga/internal/share"
	"github.com/brolga-io/brolga/test/testcluster/history"
)

// fate is what is known to have become of a record in the share group.
type fate int

const (
	open     fate = iota // it has to come again
	perhaps              // a result is under way, or its outcome is unknown
	accepted             // the coordinator has it
	givenUp              // likewise; it has to be in the dead-letter topic
)

// sharedRecord is a record that the share group was given.
type sharedRecord struct {
	value string
	fate  fate
	since time.Duration // when the fate was known
	last  moment        // the newest delivery
	by    *shareSession // who got it
	until time.Duration // when that one's lock ends, 0 if it may have ended
	count int16
	sure  int16 // the deliveries that the coordinator knows of
}

// moment is when a leader gave records away. They are numbered, because their receivers tell of them later.
type moment struct {
	leader *process
	epoch  int32
	at     time.Duration
	number int
	until  time.Duration // when the locks end
}

// sharedRecords watches the leaders and checks what they do with a share group's records.
type sharedRecords struct {
	w        *world
	records  map[history.Partition]map[int64]*sharedRecord
	sessions map[sessionAt]*shareSession
	moments  int

	dead     map[string]bool // values in the dead-letter topic
	deadRead int64
}

type sessionAt struct {
	broker int32
	member string
}

func newSharedRecords(w *world) *sharedRecords {
	return &sharedRecords{
		w: w, records: map[history.Partition]map[int64]*sharedRecord{}, sessions: map[sessionAt]*shareSession{}, dead: map[string]bool{},
	}
}

// watchedSource is a partition that tells when its records are given away.
type watchedSource struct {
	*replica.Partition
	p *process
}

// Sent implements share.Source. It is called while the leader locks what a member gets.
func (s watchedSource) Sent(bytes int) {
	s.Partition.Sent(bytes)
	seen, c := s.p.w.shared, s.p.calling
	if c.gave == nil {
		c.gave = map[sharedPartition]moment{}
	}
	seen.moments++
	epoch, _ := s.Leads()
	c.gave[sharedPartition{s.TopicID(), s.Number()}] = moment{leader: s.p, epoch: epoch, at: s.p.w.now(), number: seen.moments}
}

// begins is called before a session begins, which ends the member's earlier one with the same broker.
func (r *sharedRecords) begins(s *shareSession) {
	key := sessionAt{s.broker, s.member}
	if old := r.sessions[key]; old != nil {
		old.over = true
	}
	r.sessions[key] = s
}

func (r *sharedRecords) at(p sharedPartition) history.Partition {
	return history.Partition{Topic: r.w.seen.names[p.topic], Number: p.number}
}

func (r *sharedRecords) of(d *delivery) *sharedRecord {
	return r.records[r.at(d.sharedPartition)][d.offset]
}

// asked is called before the leader gets a member's results. From then on they may count.
func (r *sharedRecords) asked(s *shareSession, results []delivery) {
	for i := range results {
		d, rec := &results[i], r.of(&results[i])
		d.mine, d.late = rec.by == s, rec.until <= r.w.now()
		if d.kind == renewRecord || !d.mine || rec.fate != open {
			continue
		}
		rec.until = 0
		if d.kind != releaseRecord {
			rec.fate, d.open = perhaps, true
		}
	}
}

// refused is called when results certainly did not count.
func (r *sharedRecords) refused(results []delivery) {
	for i := range results {
		if rec := r.of(&results[i]); results[i].open && rec.fate == perhaps {
			rec.fate = open
		}
	}
}

// decided is called when a leader has answered results. No error means that the coordinator knows them.
func (r *sharedRecords) decided(s *shareSession, at sharedPartition, results []delivery, err error, began time.Duration) {
	var refusal *share.Refusal
	refused := errors.As(err, &refusal)
	for i := range results {
		d := &results[i]
		if d.sharedPartition != at {
			continue
		}
		rec := r.of(d)
		r.w.note("%s: result %d for %v@%d, asked at %v: %v", s.member, d.kind, r.at(at), d.offset, began, err)
		switch {
		case refused:
			r.refused(results[i : i+1])
			continue
		case err != nil || rec.fate == accepted || rec.fate == givenUp || rec.fate == perhaps && !d.open:
			continue // what is over, before the start offset, may be decided again
		case d.late && rec.count >= shareDeliveries:
			continue // it may have been given up when its lock ended, and is over then
		case !d.mine || rec.by != s && d.kind != releaseRecord:
			r.w.fail("I30 one lock: the result %d of %s for %v@%d was taken, but %s has it", d.kind, s.member, r.at(at), d.offset, rec.by.member)
			continue
		case d.late || rec.by != s:
			continue // the record may have been archived before, or somebody has it since
		}
		switch d.kind {
		case acceptRecord:
			rec.fate, rec.since = accepted, r.w.now()
		case rejectRecord:
			rec.fate, rec.since = givenUp, r.w.now()
		case releaseRecord:
			rec.sure = rec.count
		case renewRecord:
			rec.until = began + shareLock // at least
		}
	}
}

// given is called when a member is about to get records.
func (r *sharedRecords) given(p *process, s *shareSession, part *share.FetchedPart, lock time.Duration) (got []delivery) {
	if len(part.Acquired) == 0 {
		return nil
	}
	at := sharedPartition{part.Topic, part.Number}
	when := p.calling.gave[at]
	when.until = when.at + lock - time.Millisecond
	r.w.note("%s got %v of %v on node %d in epoch %d at %v", s.member, part.Acquired, r.at(at), p.node.id, when.epoch, when.at)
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
		r.w.fail("%s got bytes that are no records at %v: %v", s.member, r.at(at), err)
	}
	return got
}

func (r *sharedRecords) one(s *shareSession, at history.Partition, h *batch.Header, got *batch.Record, count int16, when moment) {
	w := r.w
	if strings.HasPrefix(at.Topic, steadyTopic) { // the others have no transactions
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
	switch {
	case (rec.fate == accepted || rec.fate == givenUp) && rec.since < when.at:
		w.fail("I30 one lock: %v@%d was given to %s at %v, after its fate %d was written at %v",
			at, got.Offset, s.member, when.at, rec.fate, rec.since)
	case when.number < rec.last.number:
		return // somebody else has had it since
	case rec.until > when.at && !rec.by.over && rec.last.leader == when.leader && rec.last.epoch == when.epoch:
		w.fail("I30 one lock: %v@%d was given to %s at %v, and %s has it until %v", at, got.Offset, s.member, when.at, rec.by.member, rec.until)
	case count <= rec.sure:
		w.fail("I29 no record skipped: %v@%d is delivery %d for %s, there were %d before", at, got.Offset, count, s.member, rec.sure)
	}
	rec.fate, rec.last, rec.by, rec.until, rec.count = open, when, s, when.until, count
}

// check is I29 and I31 at the end: the group gets everything, and what it gave up is in the dead-letter topic.
func (r *sharedRecords) check() {
	var why string
	if !r.w.await(healLimit, func() bool { why = r.missing(); return why == "" }) {
		r.w.fail("%s", why)
	}
}

// missing returns what the group still has to get, or "".
func (r *sharedRecords) missing() string {
	r.readDead()
	h := &r.w.seen.h
	often := r.w.newest().TopicByName(oftenTopic)
	for _, p := range h.FinalCommitted {
		if why := r.fateOf(&p); why != "" {
			return why
		}
	}
	for _, p := range h.Final {
		if p.Topic == r.w.seen.names[often.ID] {
			if why := r.fateOf(&p); why != "" {
				return why
			}
		}
	}
	return ""
}

// fateOf returns "" if the group is done with a record.
func (r *sharedRecords) fateOf(p *history.Poll) string {
	rec := r.records[p.Partition][p.Offset]
	switch {
	case rec == nil:
		return fmt.Sprintf("I29 no record skipped: %v@%d never came", p.Partition, p.Offset)
	case rec.fate == accepted && r.dead[rec.value]:
		return fmt.Sprintf("I31 dead letters: %v@%d is one, although %s has accepted it", p.Partition, p.Offset, rec.by.member)
	case rec.fate == accepted, rec.fate == perhaps, r.dead[rec.value]:
		return ""
	case rec.fate == givenUp:
		return fmt.Sprintf("I31 dead letters: %v@%d was rejected by %s and is none", p.Partition, p.Offset, rec.by.member)
	}
	return fmt.Sprintf("I29 no record skipped: %v@%d was given to %s at %v for the %d. time, not accepted, and does not come again",
		p.Partition, p.Offset, rec.by.member, rec.last.at, rec.count)
}

// readDead reads what is new in the dead-letter topic.
func (r *sharedRecords) readDead() {
	t := r.w.newest().TopicByName(deadTopic)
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
