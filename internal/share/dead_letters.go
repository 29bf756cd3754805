package share

import (
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/wire"
)

// DeadLetterWriter writes to the topic for records that a group has given up (KIP-1191).
type DeadLetterWriter interface {
	// WriteDeadLetters appends a batch to the partition of the topic that gets the letters of the source's
	// partition. It returns nil when the batch is committed, and blocks until then. A retriable wire.ErrorCode asks for
	// another try; any other error
	// means that this topic will never take the batch.
	WriteDeadLetters(topic string, source int32, batch []byte) error
}

// Headers of dead letters, as Kafka has them.
const (
	headerTopic         = "__dlq.errors.topic"
	headerPartition     = "__dlq.errors.partition"
	headerOffset        = "__dlq.errors.offset"
	headerGroup         = "__dlq.errors.group"
	headerDeliveryCount = "__dlq.errors.delivery.count"
	headerMessage       = "__dlq.errors.message"
)

// Reasons in headerMessage, in Kafka's words.
const (
	byMember = "Offset rejected by client."
	byLimit  = "Offset delivery count exceeded the threshold."
)

const (
	// lettersAtOnce is how many records go into one batch, lettersBytes how many bytes of them.
	lettersAtOnce = 500
	lettersBytes  = 512 << 10
	// Pauses between two tries.
	firstLetterPause = 100 * time.Millisecond
	lastLetterPause  = 30 * time.Second
)

// sendDeadLettersLocked begins to send what was given up. A record that must go there is archiving in
// the coordinator's log until it has arrived, so that a later leader goes on: it may arrive twice, but
// never not at all.
func (p *partition) sendDeadLettersLocked() {
	if _, found := p.nextLettersLocked(); found && !p.burying {
		p.burying = p.l.start(p.bury)
	}
}

// nextLettersLocked returns the first records to send. The coordinator must know them, or nobody would
// after a crash.
func (p *partition) nextLettersLocked() (stretch, bool) {
	if p.closed != nil {
		return stretch{}, false
	}
	for _, s := range p.r.stretches {
		if s.state == archiving && !s.unwritten && !s.writing {
			s.last = min(s.last, s.first+lettersAtOnce-1)
			return s, true
		}
	}
	return stretch{}, false
}

// bury sends dead letters until there are none.
func (p *partition) bury() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		s, found := p.nextLettersLocked()
		if !found {
			p.burying = false
			p.restLocked()
			return
		}
		var (
			last int64
			sent bool
		)
		p.unlocked(func() { last, sent = p.send(s) })
		if !sent || p.closed != nil {
			continue // it is over
		}
		p.r.change(s.first, last, func(s *stretch) {
			if s.state == archiving {
				s.state, s.unwritten = archived, true
			}
		})
		p.r.tidy()
		p.changedLocked()
	}
}

// send sends records until they have arrived, or can never arrive, and returns the last of them. It is
// false if the partition ended before.
func (p *partition) send(s stretch) (last int64, sent bool) {
	c := p.config()
	if c.DeadLetters == "" {
		return s.last, true // the group has no such topic any more
	}
	now := wallMs()
	letters, last, err := p.letters(s, c, now)
	for pause := firstLetterPause; err == nil; {
		err = p.l.o.DeadLetters.WriteDeadLetters(c.DeadLetters, p.key.number, letters)
		if err == nil {
			p.l.o.Metrics.DeadLetters.Add(last - s.first + 1)
			return last, true
		}
		code, _ := err.(wire.ErrorCode)
		tooLarge := code == wire.MessageTooLarge || code == wire.RecordListTooLarge
		switch {
		case code == wire.InvalidTimestamp && now != batch.NoTimestamp:
			now = batch.NoTimestamp // the clock of one of the brokers is wrong
		case tooLarge && last > s.first:
			s.last = s.first + (last-s.first)/2
		case tooLarge && c.CopyDeadLetters:
			c.CopyDeadLetters = false // with the headers the record does not fit
		case code.Retriable():
			if !p.sleep(pause) {
				return last, false
			}
			pause, err = min(2*pause, lastLetterPause), nil
			continue
		default:
			continue
		}
		letters, last, err = p.letters(s, c, now)
	}
	p.l.o.Metrics.LostLetters.Inc()
	p.l.o.Log.Error("records that a share group gave up cannot be written to its dead-letter topic", "group", p.key.group,
		"topic", p.source.Topic(), "partition", p.key.number, "first", s.first, "last", last, "deadLetters", c.DeadLetters, "err", err)
	return last, true
}

// sleep returns false if the partition ended meanwhile.
func (p *partition) sleep(d time.Duration) bool {
	over, timer := p.l.o.Runtime.After(d)
	defer timer.Stop()
	p.l.o.Runtime.Park(func() bool { return len(over) > 0 || isClosed(p.ended) })
	select {
	case <-over:
		return true
	case <-p.ended:
		return false
	}
}

// letters makes a batch of dead letters, and returns the last offset in it. Without copies they say
// only where the records are.
func (p *partition) letters(s stretch, c *GroupConfig, nowMs int64) (b []byte, last int64, err error) {
	records := map[int64]batch.Record{}
	if c.CopyDeadLetters {
		if s.last, err = p.readRecords(s.first, s.last, records); err != nil {
			return nil, s.last, err
		}
	}
	reason := byLimit
	if s.rejected || s.count < c.Deliveries { // a new leader knows only the count
		reason = byMember
	}
	builder := batch.NewBuilder(batch.NoProducer())
	for offset := s.first; offset <= s.last; offset++ {
		r := records[offset] // no key and no value if the log has it no more
		headers := append(slices.Clip(r.Headers),
			batch.RecordHeader{Key: headerTopic, Value: []byte(p.source.Topic())},
			batch.RecordHeader{Key: headerPartition, Value: strconv.AppendInt(nil, int64(p.key.number), 10)},
			batch.RecordHeader{Key: headerOffset, Value: strconv.AppendInt(nil, offset, 10)},
			batch.RecordHeader{Key: headerGroup, Value: []byte(p.key.group)},
			batch.RecordHeader{Key: headerDeliveryCount, Value: strconv.AppendInt(nil, int64(s.count), 10)},
			batch.RecordHeader{Key: headerMessage, Value: []byte(reason)})
		builder.Append(nowMs, r.Key, r.Value, headers...)
	}
	return builder.Build(nil), s.last, nil
}

// readRecords reads the records of [first, last], or fewer if they are large, and returns the last
// offset that it got to.
func (p *partition) readRecords(first, last int64, into map[int64]batch.Record) (int64, error) {
	log := p.source.Log()
	next := max(first, log.StartOffset())
	for bytes := 0; next <= last; {
		slice, err := log.Read(next, lettersBytes, log.EndOffset(), true)
		if err != nil {
			return last, err
		}
		if slice.Len() == 0 {
			return last, nil
		}
		b, err := slice.Bytes()
		slice.Release()
		if err != nil {
			return last, err
		}
		err = batch.ForEach(b, func(h batch.Header, raw []byte) error {
			if h.IsControl() || h.BaseOffset > last || bytes >= lettersBytes {
				return nil
			}
			r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
			if err != nil {
				return err
			}
			for r.Next() {
				rec := r.Record()
				if rec.Offset < next || rec.Offset > last || bytes >= lettersBytes {
					continue
				}
				into[rec.Offset], next = rec, rec.Offset+1
				bytes += len(rec.Key) + len(rec.Value)
			}
			return r.Err()
		})
		if err != nil {
			return last, err
		}
		if bytes >= lettersBytes {
			return next - 1, nil
		}
		next = max(next, slice.NextOffset)
	}
	return last, nil
}
