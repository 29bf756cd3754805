package replica

import (
	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/logdir"
)

// Flusher makes logs durable; *logdir.Dirs implements it. A Set with a Flusher runs with
// log.durability=fsync: only what a replica has on disk counts, the leader included. So the
// high watermark, acks=all and consumers never see a record that a power failure of all
// brokers could lose.
//
// A follower reports what is on its disk in the HighWatermark of its fetches (tag 1 of version
// 18, KIP-1166). Only fetches of the metadata log use that field otherwise, and Kafka ignores
// it everywhere else. Its default, the largest number, means that the follower reports
// nothing; then nothing of that follower counts here. This needs no private tag, so the codec
// stays as generated from Kafka's definitions.
type Flusher interface {
	// SyncSoon makes everything in the log durable, batched with other requests, and then notifies
	// to. It does not block.
	SyncSoon(l *commitlog.Log, to logdir.Waiter)
}

// SetFlusher turns log.durability=fsync on or, with nil, off, also while partitions are led
// and followed. When it is turned on, the leaders' logs are synced at once, and what followers
// have counts when they have reported what is on disk.
func (s *Set) SetFlusher(f Flusher) {
	if f == nil {
		s.durable.Store(nil)
	} else {
		s.durable.Store(&f)
	}
	s.All(func(p *Partition) {
		p.countRemotes(f != nil)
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

// countRemotes counts what the other replicas have anew. They may have reported it before, and do so
// again only when there is news.
func (p *Partition) countRemotes(fsync bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.remotes {
		p.remotes[i].count(fsync)
	}
}

// ackedEnd returns the exclusive offset up to which this replica may acknowledge records.
func (p *Partition) ackedEnd() int64 {
	if p.topic.set.flusher() == nil {
		return p.log.EndOffset()
	}
	return p.log.RecoveryPoint()
}

// syncSoon requests a sync of the leader's log, if one is needed. Followers were notified
// before it, so that their disks work at the same time.
func (p *Partition) syncSoon() {
	if f := p.topic.set.flusher(); f != nil && p.log.RecoveryPoint() < p.log.EndOffset() {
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

// followerSync waits for the logs that were filled by one fetch response.
type followerSync struct {
	done chan error // room for the result of every log
	n    int
}

// Synced implements logdir.Waiter.
func (w *followerSync) Synced(err error) { w.done <- err }

// syncFilled makes the records of one fetch response durable before the next request reports
// them. All its partitions are synced together while nothing more is fetched: this is the
// follower's group commit.
func (f *fetcher) syncFilled() {
	flusher := f.s.flusher()
	if len(f.filled) == 0 || flusher == nil {
		f.filled = f.filled[:0]
		return
	}
	w := &followerSync{done: make(chan error, len(f.filled))}
	for _, fp := range f.filled {
		w.n++
		flusher.SyncSoon(fp.p.log, w)
	}
	clear(f.filled)
	f.filled = f.filled[:0]
	for ; w.n > 0; w.n-- {
		select {
		case <-w.done: //nolint:errcheck // a failed sync is not durable, and the log knows it
		case <-f.stop:
			return
		}
	}
}

// noteFilled notes that a partition's log may have more than the disk.
func (f *fetcher) noteFilled(fp *followedPartition) {
	if f.s.flusher() != nil {
		f.filled = append(f.filled, fp)
	}
}

// checkDurability restarts the fetch session when log.durability has changed: the leader has
// to learn for each partition what counts now, and earlier appends were not tracked.
func (f *fetcher) checkDurability() {
	if tells := f.s.flusher() != nil; tells != f.reportsDurable {
		f.reportsDurable = tells
		f.session.reset()
		f.dueAgain()
		for _, fp := range f.parts {
			if tells && fp.p.log.RecoveryPoint() < fp.p.log.EndOffset() {
				f.filled = append(f.filled, fp)
			}
		}
		f.syncFilled()
	}
}

// durableEnd returns what a fetch reports about the follower's disk.
func (f *fetcher) durableEnd(fp *followedPartition) int64 {
	if !f.reportsDurable {
		return noHighWatermark
	}
	return fp.p.log.RecoveryPoint()
}
