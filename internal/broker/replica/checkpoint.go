package replica

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Checkpoint is this broker's part of a backup's consistent checkpoint. Between Pause and Resume, no high watermark passes
// the end offset that Pause has recorded for it. Appends and replication continue.
//
// Producers, consumers and coordinators act only on what a leader's high watermark covers, and a follower's never exceeds
// it. So if all brokers are paused at one instant, their marks include every record that was committed by then, and only
// records that were appended by then. Whatever caused a marked record is therefore marked too.
type Checkpoint struct {
	// Marks has the partitions that this broker led when the checkpoint was created, sorted by topic ID and partition.
	Marks []Mark

	set    *Set
	paused atomic.Bool

	mu   sync.Mutex // acquired after Partition.mu
	used bool       // Pause or Resume has been called
	held []*Partition
}

// Mark is the state of one partition in a Checkpoint.
type Mark struct {
	Partition *Partition
	// Pin keeps the records from the log start offset on.
	Pin *commitlog.Pin
	// Remote is the manifest pointer, if HasRemote is set. The pin keeps the local records beyond its end.
	Remote    metadata.RemoteLog
	HasRemote bool
	// Epoch and End are set by Pause. Epoch is -1 if this broker no longer led the partition.
	Epoch int32
	End   int64
	// Committed is set if the high watermark is known to have reached End in Epoch.
	Committed bool

	checkpoint *Checkpoint
	held       bool // the partition is in checkpoint.held; guarded by checkpoint.mu
}

// Key returns the partition's topic ID and number.
func (p *Partition) Key() metadata.PartitionID {
	return metadata.PartitionID{TopicID: p.topic.ID, Partition: p.number}
}

// sorted returns the partitions for which match returns true, by topic ID and number.
func (s *Set) sorted(match func(*Partition) bool) (all []*Partition) {
	s.All(func(p *Partition) {
		if match(p) {
			all = append(all, p)
		}
	})
	slices.SortFunc(all, comparePartitions)
	return all
}

// NewCheckpoint pins the logs that this broker leads, except those that have failed. It may perform I/O. The caller must
// call Release.
func (s *Set) NewCheckpoint() *Checkpoint {
	led := s.sorted(func(p *Partition) bool { _, leads := p.Leads(); return leads })
	c := &Checkpoint{set: s, Marks: make([]Mark, 0, len(led))}
	for _, p := range led {
		pin, err := p.log.Pin()
		if p.report(err) != nil {
			continue
		}

		m := Mark{Partition: p, Pin: pin, Epoch: batch.NoLeaderEpoch, checkpoint: c}
		m.Remote, m.HasRemote = p.Remote() // after the pin, so that nothing beyond this pointer has been evicted
		c.Marks = append(c.Marks, m)
	}
	return c
}

// Pause records the end offsets and holds the high watermarks. It performs no I/O and takes no mutex of a log. It has no
// effect if Pause or Resume has been called before. Resume may be called concurrently.
func (c *Checkpoint) Pause() {
	c.set.pauseMu.Lock() // keeps an abandoned checkpoint from replacing the marks of its successor
	defer c.set.pauseMu.Unlock()

	c.mu.Lock()
	if c.used {
		c.mu.Unlock()
		return
	}
	c.used = true
	c.paused.Store(true)
	c.mu.Unlock()

	for i := range c.Marks {
		mark := &c.Marks[i]
		p := mark.Partition

		// advance raises the high watermark under p.mu, so it cannot pass End between the read and the installation of the
		// mark.
		p.mu.Lock()
		if leader := p.lead.Load(); leader != nil {
			mark.Epoch = leader.epoch
			if leader.unreplicated {
				// The high watermark may not have been determined yet, and no other leader can truncate this log.
				mark.End = mark.Pin.End()
			} else {
				// A new leader's high watermark may be lower than one that clients have already seen.
				mark.End = max(p.watermark.Load(), leader.epochStart, mark.Pin.Start)
			}
			p.mark = mark
		}

		mark.Committed = mark.Epoch >= 0 && mark.End <= max(p.watermark.Load(), mark.Pin.Start)
		p.mu.Unlock()
	}
}

// holds reports whether the checkpoint is paused. If so, Resume will advance the partition's high watermark.
func (m *Mark) holds() bool {
	checkpoint := m.checkpoint
	if !checkpoint.paused.Load() {
		return false
	}

	// paused is checked again under mu. Otherwise the partition could be added after Resume has taken the list, and its high
	// watermark would stay behind until the next append or fetch.
	checkpoint.mu.Lock()
	defer checkpoint.mu.Unlock()
	if checkpoint.paused.Load() && !m.held {
		m.held = true
		checkpoint.held = append(checkpoint.held, m.Partition)
	}
	return checkpoint.paused.Load()
}

// Resume lets the high watermarks advance, and reports whether they had been held until this call.
func (c *Checkpoint) Resume() (wasPaused bool) {
	c.mu.Lock()
	wasPaused = c.paused.Swap(false)
	held := c.held
	c.held = nil
	c.used = true
	c.mu.Unlock()

	// advance acquires Partition.mu, which precedes c.mu in the lock order.
	for _, p := range held {
		p.advance()
	}
	return wasPaused
}

// Unmarked returns the partitions in which this broker may have committed records that Pause has not recorded, because it
// became their leader too late. It must be called after Resume and before any mark is released.
func (c *Checkpoint) Unmarked() []*Partition {
	return c.set.sorted(func(p *Partition) bool {
		p.mu.Lock()
		marked := p.mark != nil && p.mark.checkpoint == c
		p.mu.Unlock()
		if marked || p.follow.Load() != nil {
			return false
		}

		// A replica that is not a follower counts, unless its log is known to end at 0. Overview does not load the log.
		return p.log == nil || p.log.Overview().End != 0
	})
}

// Release resumes the high watermarks and releases all marks. It may be called more than once.
func (c *Checkpoint) Release() {
	c.Resume()
	for i := range c.Marks {
		c.Marks[i].Release()
	}
}

// Release releases the pin. It must not be called before Resume.
func (m *Mark) Release() {
	m.Pin.Release()

	p := m.Partition
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mark == m {
		p.mark = nil
	}
}
