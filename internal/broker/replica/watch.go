package replica

import "slices"

// watcher is notified when a partition may have more data to read, or when its role changes.
type watcher struct{ moved func() }

// Watch calls moved whenever the high watermark advances, the partition's role changes or a download for Read ends.
// moved is called on an arbitrary goroutine, which may hold Set.applyMu but not Partition.mu, and must not block. Unwatched
// partitions incur no overhead.
func (p *Partition) Watch(moved func()) (stop func()) {
	w := &watcher{moved}
	p.watch(w)
	return func() { p.unwatch(w) }
}

func (p *Partition) watch(w *watcher) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers = append(slices.Clip(p.watchers), w) // copy on write, because notifiers may hold the old slice
}

// unwatch removes a watcher and reports whether it was present.
func (p *Partition) unwatch(w *watcher) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := len(p.watchers)
	p.watchers = slices.DeleteFunc(slices.Clone(p.watchers), func(x *watcher) bool { return x == w })
	if len(p.watchers) == 0 {
		p.watchers = nil
	}
	return len(p.watchers) < before
}

// notifyWatchers notifies a snapshot of a partition's watchers. Partition.mu must not be held.
func notifyWatchers(watchers []*watcher) {
	for _, w := range watchers {
		w.moved()
	}
}

// notifyReadable notifies the watchers that a download has ended.
func (p *Partition) notifyReadable() {
	p.mu.Lock()
	watchers := p.watchers
	p.mu.Unlock()
	notifyWatchers(watchers)
}

// Sent adds bytes sent to a client by an API other than Fetch to the topic's metrics.
func (p *Partition) Sent(bytes int) { p.topic.counts.BytesOut.Add(int64(bytes)) }

// Readable returns the leader epoch and the offset range [start, end) that clients may read. If committedOnly is set,
// the range ends at the last stable offset. On error, the epoch is -1, unless the error is only that this broker has
// lost contact with the controller and may still be the leader.
func (p *Partition) Readable(committedOnly bool) (epoch int32, start, end int64, err error) {
	leader, err := p.leaderFor(anyLeaderEpoch)
	if err != nil {
		return -1, 0, 0, err
	}
	if !p.serves(leader) {
		return leader.epoch, 0, 0, ErrNotLeader
	}
	if err := p.load(); err != nil {
		return -1, 0, 0, err
	}

	end = p.HighWatermark()
	if committedOnly {
		if end, err = p.log.LastStableOffset(end); err != nil {
			return -1, 0, 0, err
		}
	}
	return leader.epoch, p.log.StartOffset(), end, nil
}

// OffsetAt returns the offset for a ListOffsets timestamp, or the latest offset if no record matches.
func (p *Partition) OffsetAt(timestamp int64, committedOnly bool) (int64, error) {
	found, err := p.OffsetFor(OffsetQuery{Timestamp: timestamp, LeaderEpoch: anyLeaderEpoch, CommittedOnly: committedOnly})
	if err == nil && found.Offset == unknownOffset {
		found, err = p.OffsetFor(OffsetQuery{Timestamp: LatestTimestamp, LeaderEpoch: anyLeaderEpoch, CommittedOnly: committedOnly})
	}
	return found.Offset, err
}
