package share

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DeadLetterWriter writes undeliverable records to a group's dead-letter topic (KIP-1191). An error other than a Refusal is treated as
// transient.
type DeadLetterWriter interface {
	// Topic returns a group's dead-letter topic, also if the error says why it accepts no letters. It does not block.
	Topic(group string) (DeadLetterTopic, error)
	// Exposure returns sentences that say why somebody might read a dead-letter topic without being allowed to read the source topic, or ""
	// if nobody can. Its cost grows with the number of ACLs.
	Exposure(topic, source string) string
	// Write appends a batch to the partition of topic that corresponds to the source partition, and blocks until it is committed.
	Write(topic, source string, partition int32, batch []byte) error
}

// DeadLetterTopic is where a group's dead letters go.
type DeadLetterTopic struct {
	Name string // "" if the group has none
	// Automatic is set if the broker has chosen the topic, because the group names none.
	Automatic bool
	// Copy is set if a letter has the key, value and headers of its record. Otherwise, it only identifies the record. An automatic topic
	// gets no copies while it has an Exposure.
	Copy bool
	// Drop is set if refused letters are dropped, as in Kafka. Otherwise, their records wait.
	Drop     bool
	MaxBytes int // the size limit of a batch
}

// uncopiedLetters names a topic whose letters got no copies, and its DeadLetterWriter.Exposure at that time.
type uncopiedLetters struct{ topic, exposure string }

// Refusal says in whole sentences why a dead-letter topic does not accept a letter, and what an operator can do about it.
type Refusal string

func (r Refusal) Error() string { return string(r) }

const (
	// Bounds of the wait after a failed attempt.
	minDeadLetterBackoff = 50 * time.Millisecond
	maxDeadLetterBackoff = 5 * time.Second
	// deadLetterPatience is how long attempts may fail without a finding, unless they are refused. It outlasts a leader election.
	deadLetterPatience = 30 * time.Second
	// copyReservation is charged in bytes while a partition reads records, whose size is not known yet.
	copyReservation = batch.OrdinaryOutput
)

// deadLetterState is what a partition knows while it sends dead letters.
type deadLetterState struct {
	running bool
	topic   DeadLetterTopic // of the last attempt
	// undated is set once the topic has rejected a timestamp, probably because of clock skew between brokers.
	undated bool
	// failure is the error of the last attempt. failingSinceMs is when the attempts began to fail.
	failure        error
	failingSinceMs int64
}

// sendDeadLettersLocked starts sending archiving records to the dead-letter topic. They stay in the archiving state in
// the coordinator's log until they are written, so that a new leader resumes. Delivery to the dead-letter topic is at
// least once.
func (p *partition) sendDeadLettersLocked() {
	if p.closed == nil && !p.letters.running && p.records.hasDeadLetters() {
		p.letters.running = p.leader.spawn(p.runDeadLetters)
	}
}

// runDeadLetters sends dead letters until none are left or the partition is closed.
func (p *partition) runDeadLetters() {
	p.mu.Lock()
	defer p.mu.Unlock()

	backoff := sched.Backoff{Min: minDeadLetterBackoff, Max: maxDeadLetterBackoff}
	for p.closed == nil && p.records.hasDeadLetters() {
		if !p.leadsLocked() {
			p.closeLocked(wire.NotLeaderOrFollower) // the next leader sends the rest
			break
		}

		err := p.attemptDeadLettersLocked()
		if p.letters.failure == nil {
			p.letters.failingSinceMs = p.leader.nowMs()
		}
		p.letters.failure = err
		if err == nil {
			backoff.Reset()
			continue
		}

		p.withoutLock(func() { p.leader.opts.Runtime.SleepUnless(p.ended, backoff.Next()) })
		if p.sessions == 0 {
			p.withoutLock(func() { p.verify() }) // the group may have been deleted or reset, and then needs no letters
		}
	}

	p.letters = deadLetterState{}
	p.closeIfIdleLocked()
}

// errOversized is the failure while only letters that exceed the topic's size limit are left.
var errOversized = Refusal("A letter is larger than that topic allows. Raise its max.message.bytes and segment.bytes.")

// attemptDeadLettersLocked tries once to send the next batch of letters. It returns nil if it has made progress.
func (p *partition) attemptDeadLettersLocked() error {
	topic, err := p.leader.opts.DeadLetters.Topic(p.key.group)
	if topic != p.letters.topic {
		p.letters.topic = topic
		p.records.forgetOversized()
	}

	pending := p.records.nextDeadLetters()
	if len(pending) == 0 {
		return errOversized
	}

	// A record that the group has read from its own dead-letter topic is there already. Another letter would be delivered, and fail, again.
	stored := topic.Automatic && topic.Name == p.source.Topic()
	if err == nil && !stored {
		letters := p.newLetterBatch(pending, topic, p.letters.undated)
		p.withoutLock(func() { err = p.writeDeadLetters(letters) })
		pending = pending[:letters.builder.Count()]
		if err == nil && letters.exposure != "" && p.closed == nil {
			p.records.outcomes.uncopied = uncopiedLetters{topic.Name, letters.exposure}
		}
	}

	_, refused := errors.AsType[Refusal](err)
	switch {
	case p.closed != nil:
		return nil
	case err == nil:
		p.completeDeadLettersLocked(pending, true)
	case refused && topic.Drop && !slices.ContainsFunc(pending, func(s offsetRange) bool { return s.wasSkipped() }):
		p.leader.opts.Metrics.DroppedDeadLetters.Inc()
		p.leader.opts.Log.Error("Failed to write records to the share group's dead-letter topic; dropping them", "group", p.key.group,
			"topic", p.source.Topic(), "partition", p.key.number, "firstOffset", pending[0].first, "records", len(pending),
			"deadLetterTopic", topic.Name, "err", err)
		p.completeDeadLettersLocked(pending, false)
	case err == errOversized: // the batch has just this letter, and the later ones may pass it
		p.records.change(pending[0].first, pending[0].first, func(s *offsetRange) { s.oversized = s.state == archiving })
		p.records.compact()
	default:
		p.letters.undated = p.letters.undated || errors.Is(err, wire.InvalidTimestamp)
		return err
	}
	return nil
}

// writeDeadLetters fills a batch and writes it. It holds memory only for this one attempt, so the next one reads the records again.
func (p *partition) writeDeadLetters(letters *letterBatch) error {
	pool, topic := p.leader.copyMemory, letters.topic.Name
	_ = pool.Acquire(context.Background(), topic, copyReservation) // others hold it only for one read and one write

	// Nobody has chosen an automatic topic, or checked who may read it.
	if letters.topic.Automatic && letters.topic.Copy {
		letters.exposure = p.leader.opts.DeadLetters.Exposure(topic, p.source.Topic())
		letters.topic.Copy = letters.exposure == ""
	}
	b, err := letters.build()

	charged := min(copyReservation, int64(len(b))) // the write may take long, and needs only the batch
	pool.Release(topic, copyReservation-charged)
	defer pool.Release(topic, charged)
	if err != nil {
		return err
	}
	return p.leader.opts.DeadLetters.Write(topic, p.source.Topic(), p.key.number, b)
}

// completeDeadLettersLocked archives records whose letters were written or dropped.
func (p *partition) completeDeadLettersLocked(handled []offsetRange, written bool) {
	deliveries, counts := p.config().Deliveries, &p.records.outcomes
	for _, record := range handled {
		// The record is looked up again, because retention may have archived it while the mutex was released.
		p.records.change(record.first, record.last, func(s *offsetRange) {
			if s.state != archiving {
				return
			}

			s.state, s.unwritten = archived, true
			if !written {
				counts.drop(s, health.DeadLetterFailed)
				return
			}
			p.leader.opts.Metrics.DeadLetters.Inc()
			counts.deadLettered++
			if s.exhausted(deliveries) {
				counts.exhaustedTo, counts.exhaustedBy = p.letters.topic, s.lastFailure()
			}
		})
	}
	if n := len(handled); n > 0 {
		p.records.unblockComplete(offsetSpan{handled[0].first, handled[n-1].last + 1})
	}
	p.records.compact()
	p.changedLocked()
}

// needsDeadLetter reports whether the records' letters may be written. Their archiving state must already be persisted, because they could
// otherwise be redelivered after a crash.
func (s *offsetRange) needsDeadLetter() bool {
	return s.state == archiving && !s.unwritten && !s.writing
}

// exhausted reports whether failed records ran out of attempts, as opposed to being rejected. The ending is not persisted, so a new leader
// infers it from the count.
func (s *offsetRange) exhausted(deliveries int16) bool {
	if s.ending == unknownEnding {
		return s.count >= deliveries
	}
	return s.ending != rejected && s.ending != skipped
}

// wasSkipped reports whether an operator has dead-lettered the records. A new leader can tell only if they were never delivered.
func (s *offsetRange) wasSkipped() bool {
	return s.ending == skipped || (s.ending == unknownEnding && s.count == 0)
}

func (r *records) hasDeadLetters() bool {
	return slices.ContainsFunc(r.ranges, func(s offsetRange) bool { return s.needsDeadLetter() })
}

// nextDeadLetters returns the first records whose letters may be written and are not known to be oversized. Each range is one record.
func (r *records) nextDeadLetters() (pending []offsetRange) {
	for _, s := range r.ranges {
		if !s.needsDeadLetter() || s.oversized {
			continue
		}
		for offset := s.first; offset <= s.last && len(pending) < maxDeadLetterRecords; offset++ {
			pending = append(pending, offsetRange{first: offset, last: offset, count: s.count, ending: s.ending, history: s.history})
		}
	}
	return pending
}

// forgetOversized lets all letters be tried again.
func (r *records) forgetOversized() {
	for i := range r.ranges {
		r.ranges[i].oversized = false
	}
	r.compact()
}
