package replica

import (
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Flusher makes logs durable; *logdir.Dirs implements it. A Set with a Flusher runs with log.durability=fsync, where
// only synced records count as replicated, including on the leader. The high watermark therefore never covers a record
// that a power failure of all brokers could lose.
//
// A follower reports its synced offset in the DurableEndOffset field of its fetch requests. Without it, none of its records count.
type Flusher interface {
	// SyncSoon schedules a sync of the log, batched with other requests, and notifies the waiter when it completes. It
	// does not block.
	SyncSoon(l *commitlog.Log, to logdir.Waiter)
}

// SetFlusher enables log.durability=fsync, or disables it if f is nil. It may be called while partitions are active.
// When fsync is enabled, the leaders' logs are synced immediately, and a follower's records count once it has reported
// its synced offset.
func (s *Set) SetFlusher(f Flusher) {
	if f == nil {
		s.durable.Store(nil)
	} else {
		s.durable.Store(&f)
	}

	s.All(func(p *Partition) {
		p.recomputeAckedOffsets(f != nil)
		if p.lead.Load() != nil && p.log.Loaded() {
			p.syncSoon()
			p.advance()
		}
	})
}

// flusher returns nil with log.durability=os.
func (s *Set) flusher() Flusher {
	if f := s.durable.Load(); f != nil {
		return *f
	}
	return nil
}

// recomputeAckedOffsets recomputes the acknowledged offset of each follower. A follower may have reported its synced offset
// earlier, and does not repeat it until it changes.
func (p *Partition) recomputeAckedOffsets(fsync bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.remotes {
		p.remotes[i].updateAckedOffset(fsync)
	}
}

// ackedEnd returns the exclusive offset up to which this replica may acknowledge records.
func (p *Partition) ackedEnd() int64 {
	if p.topic.set.flusher() == nil {
		return p.log.EndOffset()
	}
	return p.log.DurableEnd()
}

// syncSoon requests a sync of the leader's log if it has unsynced records. Followers are notified first, so that all
// disks sync in parallel.
func (p *Partition) syncSoon() {
	if f := p.topic.set.flusher(); f != nil && p.log.DurableEnd() < p.log.EndOffset() {
		f.SyncSoon(p.log, p)
	}
}

// Synced implements logdir.Waiter. After a failed sync nothing is acknowledged: the directory
// is offline.
func (p *Partition) Synced(err error) {
	if err == nil {
		p.advance()
	}
}

// followerSync waits for the syncs of the logs that one fetch response appended to.
type followerSync struct {
	done    chan error // buffered for one result per log
	pending int
}

// Synced implements logdir.Waiter.
func (w *followerSync) Synced(err error) { w.done <- err }

// syncAppended syncs the records of one fetch response before the next request reports them. Fetching pauses while all
// affected partitions are synced together, which acts as the follower's group commit.
func (f *fetcher) syncAppended() {
	flusher := f.set.flusher()
	if len(f.unsynced) == 0 || flusher == nil {
		f.unsynced = f.unsynced[:0]
		return
	}

	waiter := &followerSync{done: make(chan error, len(f.unsynced))}
	for _, followed := range f.unsynced {
		waiter.pending++
		flusher.SyncSoon(followed.p.log, waiter)
	}
	clear(f.unsynced)
	f.unsynced = f.unsynced[:0]

	for ; waiter.pending > 0; waiter.pending-- {
		select {
		case <-waiter.done: //nolint:errcheck // a failed sync does not advance the durable end
		case <-f.stop:
			return
		}
	}
}

// markUnsynced records that a partition's log may have unsynced records.
func (f *fetcher) markUnsynced(followed *followedPartition) {
	if f.set.flusher() != nil {
		f.unsynced = append(f.unsynced, followed)
	}
}

// checkDurability resets the fetch session if log.durability has changed. The leader needs a new report for every
// partition, and earlier appends were not tracked for syncing.
func (f *fetcher) checkDurability() {
	if fsync := f.set.flusher() != nil; fsync != f.reportsDurable {
		f.reportsDurable = fsync
		f.session.reset()
		f.markAllDue()

		// Records that were appended with log.durability=os may not have been synced.
		for _, followed := range f.parts {
			if fsync && followed.p.log.DurableEnd() < followed.p.log.EndOffset() {
				f.unsynced = append(f.unsynced, followed)
			}
		}
		f.syncAppended()
	}
}

// durableEnd returns the synced offset to report in a fetch request.
func (f *fetcher) durableEnd(followed *followedPartition) int64 {
	if !f.reportsDurable {
		return unknownOffset
	}
	return followed.p.log.DurableEnd()
}

// OnlyReplica implements logdir.Replicas.
func (s *Set) OnlyReplica(tp commitlog.TopicPartition) bool {
	p := s.partitionOf(tp)
	if p == nil {
		return false
	}
	lead := p.lead.Load()
	return lead != nil && lead.unreplicated
}
