package replica

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// ToHighWatermark is the DeleteRecords offset that denotes the high watermark.
const ToHighWatermark int64 = -1

// DeleteRecords advances the log start offset to before, which must not exceed the high watermark, and returns the new
// start offset. Consumers immediately stop seeing the records below it. The segments are deleted later, and followers
// receive the new start offset in their next fetch. Call SaveStartOffsets before responding to the client, because until then
// a crash would restore the records. For a topic with cleanup.policy=compact alone, DeleteRecords returns
// ErrCompactedOnly, and for a protected one ErrDeletionProtected. On a tiered partition, it blocks until the controller has committed
// the offset.
func (p *Partition) DeleteRecords(before int64) (logStart int64, err error) {
	leader, err := p.leaderFor(anyLeaderEpoch)
	if err != nil {
		return unknownOffset, err
	}
	if leader.protected {
		return unknownOffset, ErrDeletionProtected
	}
	if leader.mirror.checkWritable() != nil {
		return unknownOffset, ErrMirrorTopic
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

	p.deletedTo.Store(max(before, p.deletedTo.Load())) // first, so that nobody takes the new start offset for the work of retention
	if err := p.advanceRemoteStart(before); err != nil {
		return unknownOffset, err
	}
	if err := p.log.AdvanceStartOffset(before); err != nil {
		return unknownOffset, err
	}

	p.topic.set.log.Info("Incremented log start offset due to client delete records request", "topic", p.topic.Name,
		"partition", p.number, "logStartOffset", before)
	p.notifyFollowers()
	return p.log.StartOffset(), nil
}

// DeletedTo returns the offset below which DeleteRecords has been asked to delete this replica's records since it was opened.
func (p *Partition) DeletedTo() int64 { return p.deletedTo.Load() }

// advanceRemoteStart commits a new log start offset to the pointer, if there is one, so that no later leader restores the
// deleted records from the remote log.
func (p *Partition) advanceRemoteStart(offset int64) error {
	remote, advance := p.remote.Load(), p.topic.set.opts.AdvanceRemoteStart
	switch {
	case remote == nil || offset <= remote.StartOffset:
		return nil
	case advance == nil:
		return p.remoteFailure("Failed to delete records", errNoStore)
	}
	return advance(p, offset)
}

// SaveStartOffsets persists the log start offsets of several partitions after DeleteRecords. It returns ErrStorage if a
// directory has failed, in which case the deleted records there may reappear.
func (s *Set) SaveStartOffsets(parts []*Partition) error {
	if len(parts) == 0 {
		return nil
	}

	logs := make([]*commitlog.Log, len(parts))
	for i, p := range parts {
		logs[i] = p.log
	}
	return s.opts.Logs.SaveStartOffsets(logs)
}

// LogShortened is called when retention has advanced the start offset of a replica's log. It notifies the followers
// even if the partition is idle, so that none of them restores the deleted records on becoming the leader.
func (s *Set) LogShortened(tp commitlog.TopicPartition) {
	if t := s.TopicByName([]byte(tp.Topic)); t != nil {
		if p := t.Partition(tp.Partition); p != nil {
			p.notifyFollowers()
		}
	}
}

// notifyFollowers adds the partition to the next fetch response of each follower.
func (p *Partition) notifyFollowers() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for entry := p.changeEntries; entry != nil; entry = entry.next {
		entry.changes.queueWatermark(entry)
	}
}

// AwaitLowWatermark waits until the log start offset of every live replica is at least start, and returns the lowest of
// them. It returns wire.RequestTimedOut if the deadline until passes or stop is closed, and a leadership error if this
// broker is no longer the leader.
func (p *Partition) AwaitLowWatermark(start int64, until time.Time, stop <-chan struct{}) (lowWatermark int64, err error) {
	var timeout <-chan time.Time
	for {
		if _, err := p.leaderFor(anyLeaderEpoch); err != nil {
			return unknownOffset, err
		}

		p.mu.Lock()
		lowWatermark = p.lowWatermarkLocked()
		if lowWatermark >= start {
			p.mu.Unlock()
			return lowWatermark, nil
		}

		// The channel is taken in the same critical section as the check, so a report that arrives after the unlock closes it.
		if p.startMoved == nil {
			p.startMoved = make(chan struct{})
		}
		moved := p.startMoved
		p.mu.Unlock()

		if timeout == nil {
			timeout = time.After(time.Until(until))
		}
		select {
		case <-moved:
			continue
		case <-timeout:
		case <-stop:
		}
		return lowWatermark, wire.RequestTimedOut
	}
}

// lowWatermarkLocked returns the lowest log start offset of the live replicas, or unknownOffset if any of them has not
// reported one.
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

// notifyStartMovedLocked wakes the callers of AwaitLowWatermark.
func (p *Partition) notifyStartMovedLocked() {
	if p.startMoved != nil {
		close(p.startMoved)
		p.startMoved = nil
	}
}
