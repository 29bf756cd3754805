package replica

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Syncer makes logs durable; *logdir.Dirs implements it. A Set with a Syncer runs with log.durability=fsync, where
// only synced records count as replicated, including on the leader. The high watermark therefore never covers a record
// that a power failure of all brokers could lose.
//
// A follower reports its synced offset in the DurableEndOffset field of its fetch requests. Without it, none of its records count.
type Syncer interface {
	// SyncSoon schedules a sync of the log, batched with other requests, and notifies the waiter when it completes. It
	// does not block.
	SyncSoon(l *commitlog.Log, to logdir.Waiter)
}

// SetSyncer enables log.durability=fsync, or disables it if f is nil. It may be called while partitions are active.
// When fsync is enabled, the leaders' logs are synced immediately, and a follower's records count once it has reported
// its synced offset.
func (s *Set) SetSyncer(f Syncer) {
	if f == nil {
		s.durable.Store(nil)
	} else {
		s.durable.Store(&f)
	}

	s.All(func(p *Partition) {
		p.resetDurability(f != nil)
		if p.lead.Load() != nil && p.log.Loaded() {
			p.advance()
		}
	})
}

// syncer returns nil with log.durability=os.
func (s *Set) syncer() Syncer {
	if f := s.durable.Load(); f != nil {
		return *f
	}
	return nil
}

// resetDurability prepares for another Syncer, and recomputes the acknowledged offset of each follower. A follower may have reported its
// synced offset earlier, and does not repeat it until it changes.
func (p *Partition) resetDurability(fsync bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.syncing = false
	for i := range p.remotes {
		p.remotes[i].updateAckedOffset(fsync)
	}
}

// ackedEndLocked returns the exclusive offset up to which this leader may acknowledge records. If the log has later ones and no sync is
// under way, it also returns the Syncer, which the caller must ask for one after it has released mu.
//
// Both results follow from one reading of the durable end. A background flush raises that without notifying anybody, so a second reading
// could find nothing to sync although the first has left records unacknowledged.
func (p *Partition) ackedEndLocked() (acked int64, mustAsk Syncer) {
	syncer, end := p.topic.set.syncer(), p.log.EndOffset()
	if syncer == nil {
		return end, nil
	}

	acked = p.log.DurableEnd()
	if acked >= end || p.syncing {
		return acked, nil
	}
	p.syncing = true
	return acked, syncer
}

// Synced implements logdir.Waiter. After a failed sync nothing is acknowledged: the directory is offline.
func (p *Partition) Synced(err error) {
	p.mu.Lock()
	p.syncing = false
	p.mu.Unlock()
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
	unsynced, syncer := f.unsynced, f.set.syncer()
	f.unsynced = f.unsynced[:0]
	defer clear(unsynced)
	if len(unsynced) == 0 || syncer == nil {
		return
	}

	done := make(followerSync, len(unsynced))
	for _, followed := range unsynced {
		syncer.SyncSoon(followed.p.log, done)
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
	if f.set.syncer() != nil && followed.hasUnsynced() {
		f.unsynced = append(f.unsynced, followed)
	}
}

// checkDurability resets the fetch session if log.durability has changed. The leader needs a new report for every
// partition, and earlier appends were not tracked for syncing.
func (f *fetcher) checkDurability() {
	if fsync := f.set.syncer() != nil; fsync != f.reportsDurable {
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
