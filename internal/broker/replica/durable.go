package replica

import (
	"slices"
	"time"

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
			p.SyncSoon()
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

// SyncSoon requests a sync of the leader's log without waiting for it, and has the high watermark advance once the log is durable. It does
// nothing with log.durability=os. Callers notify the followers first, so that all disks sync in parallel.
func (p *Partition) SyncSoon() {
	flusher := p.topic.set.flusher()
	if flusher == nil {
		return
	}

	if p.log.DurableEnd() < p.log.EndOffset() {
		flusher.SyncSoon(p.log, p)
		return
	}
	// A background flush may have synced the records since the caller wrote them, and it notifies nobody.
	p.advance()
}

// Synced implements logdir.Waiter. After a failed sync nothing is acknowledged: the directory
// is offline.
func (p *Partition) Synced(err error) {
	if err == nil {
		p.advance()
	}
}

// followerSync receives the results of the syncs of the logs that one fetch response appended to. It has room for all of them.
type followerSync chan struct{}

// Synced implements logdir.Waiter. A failed sync does not advance the durable end, so its error is not needed.
func (w followerSync) Synced(error) { w <- struct{}{} }

const (
	// syncPatience is how long a fetcher waits for the syncs of one response before it continues without the slow partitions.
	syncPatience = 50 * time.Millisecond
	// syncPoll is the interval at which it checks on those.
	syncPoll = 5 * time.Millisecond
)

// syncAppended syncs the records of one fetch response before the next request reports them. Fetching pauses while all
// affected partitions are synced together, which acts as the follower's group commit.
func (f *fetcher) syncAppended() {
	unsynced, flusher := f.unsynced, f.set.flusher()
	f.unsynced = f.unsynced[:0]
	defer clear(unsynced)
	if len(unsynced) == 0 || flusher == nil {
		return
	}

	done := make(followerSync, len(unsynced))
	for _, followed := range unsynced {
		flusher.SyncSoon(followed.p.log, done)
	}

	patience := time.NewTimer(syncPatience)
	defer patience.Stop()
	for range unsynced {
		select {
		case <-done:
		case <-patience.C:
			f.pauseUnsynced(unsynced)
			return
		case <-f.stop:
			return
		}
	}
}

// pauseUnsynced takes the partitions whose syncs are still running out of the session, so that they do not delay the others. To the
// leader, such a partition lags, as it would if the whole fetcher were waiting.
func (f *fetcher) pauseUnsynced(list []*followedPartition) {
	for _, followed := range list {
		// Any other partition is no longer fetched, or is synced again before it is.
		wouldFetch := followed.queue == queueDue || followed.queue == queueThrottled
		if wouldFetch && followed.hasUnsynced() {
			f.pause(followed)
			followed.awaitsSync = true
		}
	}
}

// hasUnsynced reports whether the partition's log has records that are not durable.
func (fp *followedPartition) hasUnsynced() bool { return fp.p.log.DurableEnd() < fp.p.log.EndOffset() }

// markUnsynced has syncAppended sync a partition's log if that is necessary.
func (f *fetcher) markUnsynced(followed *followedPartition) {
	if f.set.flusher() != nil && followed.hasUnsynced() {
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
			f.markUnsynced(followed)
		}
		slices.SortFunc(f.unsynced, func(a, b *followedPartition) int { return comparePartitions(a.p, b.p) })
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
