package share

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// DeadLetterWriter writes undeliverable records to a group's dead-letter topic (KIP-1191).
type DeadLetterWriter interface {
	// WriteDeadLetters appends a batch to the partition of topic that corresponds to the source partition, and blocks
	// until the batch is committed. After a retriable wire.ErrorCode the caller retries; any other error is permanent
	// for this batch.
	WriteDeadLetters(topic string, source int32, batch []byte) error
}

// Headers of dead-letter records, as in Kafka.
const (
	headerTopic         = "__dlq.errors.topic"
	headerPartition     = "__dlq.errors.partition"
	headerOffset        = "__dlq.errors.offset"
	headerGroup         = "__dlq.errors.group"
	headerDeliveryCount = "__dlq.errors.delivery.count"
	headerMessage       = "__dlq.errors.message"
)

// Values of headerMessage, as in Kafka.
const (
	byMember = "Offset rejected by client."
	byLimit  = "Offset delivery count exceeded the threshold."
)

const (
	// maxDeadLetterRecords and maxDeadLetterBytes limit the size of one dead-letter batch.
	maxDeadLetterRecords = 500
	maxDeadLetterBytes   = 512 << 10
	// Bounds of the retry backoff.
	minDeadLetterBackoff = 100 * time.Millisecond
	maxDeadLetterBackoff = 30 * time.Second
	// copyReservation is charged in bytes while a partition reads records, whose size is not known yet.
	copyReservation = batch.OrdinaryOutput
	// copyMemoryPoll is how often a partition asks for that memory. It is short, because others hold it only for one read and one write.
	copyMemoryPoll = 20 * time.Millisecond
)

// copyCharge is the part of Leader.copyMemory or Leader.keptMemory that one partition holds for a dead-letter topic.
type copyCharge struct {
	pool  *fair.Semaphore[string]
	topic string
	held  int64
}

// resize changes the charge to n bytes, or returns false if they are not available.
func (c *copyCharge) resize(n int64) bool {
	if n <= c.held {
		c.pool.Release(c.topic, c.held-n)
	} else if !c.pool.TryAcquire(c.topic, n-c.held) {
		return false
	}
	c.held = n
	return true
}

// sendDeadLettersLocked starts sending archiving records to the dead-letter topic. They stay in the archiving state in
// the coordinator's log until they are written, so that a new leader resumes. Delivery to the dead-letter topic is at
// least once.
func (p *partition) sendDeadLettersLocked() {
	if _, found := p.nextDeadLettersLocked(); found && !p.deadLettering {
		p.deadLettering = p.leader.spawn(p.runDeadLetters)
	}
}

// nextDeadLettersLocked returns the next range to send. Its archiving state must already be persisted, because it could
// otherwise be redelivered after a crash.
func (p *partition) nextDeadLettersLocked() (offsetRange, bool) {
	if p.closed != nil {
		return offsetRange{}, false
	}
	for _, s := range p.records.ranges {
		if s.state == archiving && !s.unwritten && !s.writing {
			s.last = min(s.last, s.first+maxDeadLetterRecords-1)
			return s, true
		}
	}
	return offsetRange{}, false
}

// runDeadLetters sends dead letters until none are left.
func (p *partition) runDeadLetters() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		pending, found := p.nextDeadLettersLocked()
		if !found {
			p.deadLettering = false
			p.closeIfIdleLocked()
			return
		}

		var (
			last    int64
			written bool
		)
		p.withoutLock(func() { last, written = p.writeDeadLetters(pending) })
		if p.closed != nil {
			continue // the next iteration finds nothing and cleans up
		}

		// The range is looked up again, because retention may have archived some of it while the mutex was released.
		p.records.change(pending.first, last, func(s *offsetRange) {
			if s.state != archiving {
				return
			}
			s.state, s.unwritten = archived, true
			if written {
				p.records.outcomes.deadLettered += s.last - s.first + 1
			} else {
				p.records.outcomes.drop(s, health.DeadLetterFailed)
			}
		})
		p.records.compact()
		p.changedLocked()
	}
}

// writeDeadLetters retries until the records are written, they fail permanently or the partition is closed. It returns the last offset
// handled.
func (p *partition) writeDeadLetters(pending offsetRange) (last int64, written bool) {
	config := p.config()
	if config.DeadLetters == "" {
		return pending.last, false // the dead-letter topic is no longer configured
	}

	charge := &copyCharge{pool: p.leader.copyMemory, topic: config.DeadLetters}
	defer charge.resize(0)
	kept := &copyCharge{pool: p.leader.keptMemory, topic: config.DeadLetters}
	defer kept.resize(0)

	timestamp := wallMs()
	letters, last, err := p.deadLetterBatch(pending, config, timestamp, charge)
	backoff := sched.Backoff{Min: minDeadLetterBackoff, Max: maxDeadLetterBackoff}
	for err == nil {
		charge.resize(min(charge.held, int64(len(letters)))) // the write may take long, and needs only the batch
		err = p.leader.opts.DeadLetters.WriteDeadLetters(config.DeadLetters, p.key.number, letters)
		if err == nil {
			p.leader.opts.Metrics.DeadLetters.Add(last - pending.first + 1)
			return last, true
		}

		code, _ := err.(wire.ErrorCode)
		tooLarge := code == wire.MessageTooLarge || code == wire.RecordListTooLarge
		switch {
		case code == wire.InvalidTimestamp && timestamp != batch.NoTimestamp:
			timestamp = batch.NoTimestamp // the topic rejected the timestamp, probably because of clock skew between brokers
		case tooLarge && last > pending.first:
			pending.last = pending.first + (last-pending.first)/2
		case tooLarge && config.CopyDeadLetters:
			config.CopyDeadLetters = false // the record is too large with the added headers
		case code.Retriable():
			// An unavailable partition must not hold up the dead letters for others, so its batch moves to the other budget.
			charge.resize(0)
			if !kept.resize(int64(len(letters))) {
				letters = nil
			}
			if !p.leader.opts.Runtime.SleepUnless(p.ended, backoff.Next()) {
				return last, false
			}
			if letters != nil {
				err = nil
				continue
			}
		default:
			continue // a permanent error, which ends the loop
		}

		// The batch is rebuilt, because it was given up during the wait, or the timestamp, the range or the copying has changed.
		kept.resize(0)
		letters, last, err = p.deadLetterBatch(pending, config, timestamp, charge)
	}

	if errors.Is(err, errClosedWhileReading) {
		return last, false
	}

	p.leader.opts.Metrics.DroppedDeadLetters.Inc()
	p.leader.opts.Log.Error("Failed to write records to the share group's dead-letter topic; dropping them", "group", p.key.group,
		"topic", p.source.Topic(), "partition", p.key.number, "firstOffset", pending.first, "lastOffset", last,
		"deadLetterTopic", config.DeadLetters, "err", err)
	return last, false
}

// deadLetterBatch builds a batch of dead-letter records and returns the last source offset in it. Unless copying is enabled,
// the records contain only headers that point to the originals.
func (p *partition) deadLetterBatch(pending offsetRange, config *GroupConfig, nowMs int64, charge *copyCharge) ([]byte, int64, error) {
	records := map[int64]batch.Record{}
	if config.CopyDeadLetters {
		var err error
		if pending.last, err = p.readRecords(pending.first, pending.last, records, charge); err != nil {
			return nil, pending.last, err
		}
	}

	reason := byLimit
	if pending.rejected || pending.count < config.Deliveries { // rejected is not persisted, so a new leader infers it from the count
		reason = byMember
	}

	builder := batch.NewBuilder(batch.NoProducer())
	for offset := pending.first; offset <= pending.last; offset++ {
		original := records[offset] // null key and value if the record has been deleted from the log or is too large
		headers := append(slices.Clip(original.Headers),
			batch.RecordHeader{Key: headerTopic, Value: []byte(p.source.Topic())},
			batch.RecordHeader{Key: headerPartition, Value: strconv.AppendInt(nil, int64(p.key.number), 10)},
			batch.RecordHeader{Key: headerOffset, Value: strconv.AppendInt(nil, offset, 10)},
			batch.RecordHeader{Key: headerGroup, Value: []byte(p.key.group)},
			batch.RecordHeader{Key: headerDeliveryCount, Value: strconv.AppendInt(nil, int64(pending.count), 10)},
			batch.RecordHeader{Key: headerMessage, Value: []byte(reason)})
		builder.Append(nowMs, original.Key, original.Value, headers...)
	}
	return builder.Build(nil), pending.last, nil
}

// errClosedWhileReading ends the wait for unreadable records when the partition is closed.
var errClosedWhileReading = errors.New("the share partition was closed")

// readWithRetries returns batches from the source and the offset after them. It retries for as long as the records exist but are
// unreadable: the object store may be down, or the log may have been closed because another broker is taking over. It gives up when the
// share partition is closed. It also waits until it can raise charge to copyReservation.
func (p *partition) readWithRetries(offset, end int64, charge *copyCharge) (b []byte, next int64, _ error) {
	backoff := sched.Backoff{Min: minDeadLetterBackoff / 8, Max: time.Second}
	for {
		wait := copyMemoryPoll
		if charge.resize(copyReservation) {
			records, _, err := p.source.Read(offset, maxDeadLetterBytes, end, false)
			if err == nil && records.Len() > 0 {
				b, err = records.Bytes()
				records.Release()
			}
			// Records below the log start offset will never become readable.
			if err == nil || (errors.Is(err, commitlog.ErrOffsetOutOfRange) && p.source.Log().StartOffset() > offset) {
				return b, records.NextOffset, err
			}
			wait = backoff.Next()
		}

		charge.resize(0) // an unreadable partition must not hold up the others
		if !p.leader.opts.Runtime.SleepUnless(p.ended, wait) {
			return nil, offset, errClosedWhileReading
		}
	}
}

// readRecords reads the records in [first, last], stopping early at the size limit, and returns the last offset
// covered.
func (p *partition) readRecords(first, last int64, into map[int64]batch.Record, charge *copyCharge) (int64, error) {
	log := p.source.Log()
	next := max(first, log.StartOffset())

	for bytes := 0; next <= last; {
		b, after, err := p.readWithRetries(next, log.EndOffset(), charge)
		if errors.Is(err, commitlog.ErrOffsetOutOfRange) {
			next = log.StartOffset() // retention has deleted records in the meantime
			continue
		}
		if err != nil || len(b) == 0 {
			return last, err
		}

		err = batch.ForEach(b, func(header batch.Header, raw []byte) error {
			if header.IsControl() || header.BaseOffset > last || bytes >= maxDeadLetterBytes {
				return nil
			}

			keep := func(record batch.Record, size int, tooLarge bool) bool {
				if tooLarge {
					p.leader.opts.Log.Warn("A record is too large to copy; its dead letter only identifies it", "group", p.key.group,
						"topic", p.source.Topic(), "partition", p.key.number, "offset", record.Offset)
				}
				into[record.Offset], next = record, record.Offset+1
				bytes += size
				return bytes < maxDeadLetterBytes
			}

			// Only decoding reveals the size. A batch that proves to be large continues in the other queue. No user is waiting for dead
			// letters, so they all share the turns of one owner.
			var err error
			for _, ordinary := range []bool{true, false} {
				p.leader.opts.WithDecoder(memory.Owner{}, ordinary, func() {
					err = batch.CopyRecords(&header, raw, ordinary, next, last, keep)
				})
				if err == nil {
					break
				}
			}
			return err
		})
		if err != nil {
			return last, err
		}

		if bytes >= maxDeadLetterBytes {
			return next - 1, nil
		}
		next = max(next, after)
	}
	return last, nil
}
