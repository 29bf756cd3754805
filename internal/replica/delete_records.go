package replica

import (
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/wire"
)

// ToHighWatermark is the offset in a DeleteRecords that stands for the high watermark.
const ToHighWatermark int64 = -1

// DeleteRecords moves the start of the log to the offset before, which is at most the high
// watermark, and returns the new start offset. Consumers no longer see the records below it;
// their files are deleted later, and followers learn the new start with their next fetch. Do
// not answer the client before SaveStarts: until then a crash restores the records. Topics
// that are only compacted keep the newest value of each key and return ErrCompactedOnly.
func (p *Partition) DeleteRecords(before int64) (logStart int64, err error) {
	if _, err := p.leaderFor(-1); err != nil {
		return unknownOffset, err
	}
	if err := p.load(); err != nil {
		return unknownOffset, err
	}
	if cfg := p.log.Config(); cfg.Compact && !cfg.Delete {
		return unknownOffset, ErrCompactedOnly
	}
	watermark := p.HighWatermark()
	if before == ToHighWatermark {
		before = watermark
	}
	if before < 0 || before > watermark {
		return unknownOffset, ErrOffsetOutOfRange
	}
	if err := p.log.AdvanceStartOffset(before); err != nil {
		return unknownOffset, err
	}
	p.topic.set.log.Info("Incremented log start offset due to client delete records request", "topic", p.topic.Name,
		"partition", p.number, "logStartOffset", before)
	p.notifyFollowers()
	return p.log.StartOffset(), nil
}

// SaveStarts makes the new log starts of DeleteRecords durable, for several partitions at
// once. The error is ErrStorage: a directory has failed, and the records deleted there may
// come back.
func (s *Set) SaveStarts(parts []*Partition) error {
	if len(parts) == 0 {
		return nil
	}
	logs := make([]*commitlog.Log, len(parts))
	for i, p := range parts {
		logs[i] = p.log
	}
	return s.o.Logs.SaveStarts(logs)
}

// LogShortened is called when retention has deleted the beginning of a replica's log. Its
// followers learn of it even if nothing is written any more, so that none of them restores the
// deleted records when it becomes leader.
func (s *Set) LogShortened(tp commitlog.TopicPartition) {
	if t := s.TopicByName([]byte(tp.Topic)); t != nil {
		if p := t.Partition(tp.Partition); p != nil {
			p.notifyFollowers()
		}
	}
}

// notifyFollowers makes the next fetch of each follower look at the partition.
func (p *Partition) notifyFollowers() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for w := p.feedEntries; w != nil; w = w.next {
		w.feed.queueWatermark(w)
	}
}

// AwaitLowWatermark waits until every live replica's log starts at the offset start or later,
// and returns the smallest of their start offsets. It gives up at a time or when stop is
// closed. The error is wire.RequestTimedOut or that of a lost leadership.
func (p *Partition) AwaitLowWatermark(start int64, until time.Time, stop <-chan struct{}) (lowWatermark int64, err error) {
	var late <-chan time.Time
	for {
		if _, err := p.leaderFor(-1); err != nil {
			return unknownOffset, err
		}
		p.mu.Lock()
		lowWatermark = p.lowWatermarkLocked()
		if lowWatermark >= start {
			p.mu.Unlock()
			return lowWatermark, nil
		}
		if p.startMoved == nil {
			p.startMoved = make(chan struct{})
		}
		moved := p.startMoved
		p.mu.Unlock()
		if late == nil {
			late = time.After(time.Until(until))
		}
		select {
		case <-moved:
			continue
		case <-late:
		case <-stop:
		}
		return lowWatermark, wire.RequestTimedOut
	}
}

// lowWatermarkLocked returns the smallest log start of the live replicas, or unknownOffset
// while one has not reported it.
func (p *Partition) lowWatermarkLocked() int64 {
	low := p.log.StartOffset()
	img := p.topic.set.image.Load()
	for i := range p.remotes {
		if b := img.Broker(p.remotes[i].id); b != nil && !b.Fenced {
			low = min(low, p.remotes[i].logStart)
		}
	}
	return low
}

// notifyStartMovedLocked wakes those who wait for replicas to move their log starts.
func (p *Partition) notifyStartMovedLocked() {
	if p.startMoved != nil {
		close(p.startMoved)
		p.startMoved = nil
	}
}
