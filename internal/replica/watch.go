package replica

import "slices"

// watcher is told when there may be more to read in a partition, or when its role ends.
type watcher struct{ moved func() }

// Watch calls moved, on any goroutine and without a lock, whenever the high watermark has moved or the
// partition's role has changed. It must not block. Partitions that nobody watches pay nothing.
func (p *Partition) Watch(moved func()) (stop func()) {
	w := &watcher{moved}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers = append(slices.Clip(p.watchers), w) // whoever calls them has the old list
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.watchers = slices.DeleteFunc(slices.Clone(p.watchers), func(x *watcher) bool { return x == w })
		if len(p.watchers) == 0 {
			p.watchers = nil
		}
	}
}

// tell calls the watchers that the partition had while mu was held.
func tell(watchers []*watcher) {
	for _, w := range watchers {
		w.moved()
	}
}

// Sent counts bytes that a client gets beside Fetch.
func (p *Partition) Sent(bytes int) { p.topic.counts.BytesOut.Add(int64(bytes)) }

// Readable returns the offsets that clients may read from this leader, [start, end), and its leader
// epoch. With committedOnly they end at the last stable offset. With an error the epoch is -1, unless it is only
// unknown whether this broker still leads, because no controller answers.
func (p *Partition) Readable(committedOnly bool) (epoch int32, start, end int64, err error) {
	l, err := p.leaderFor(-1)
	if err != nil {
		return -1, 0, 0, err
	}
	if !p.topic.set.alive() {
		return l.epoch, 0, 0, ErrNotLeader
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
	return l.epoch, p.log.StartOffset(), end, nil
}

// OffsetAt returns the offset of a ListOffsets timestamp; the end of the log if no record is as late.
func (p *Partition) OffsetAt(timestamp int64, committedOnly bool) (int64, error) {
	found, err := p.OffsetFor(OffsetQuery{Timestamp: timestamp, LeaderEpoch: -1, CommittedOnly: committedOnly})
	if err == nil && found.Offset == unknownOffset {
		found, err = p.OffsetFor(OffsetQuery{Timestamp: LatestTimestamp, LeaderEpoch: -1, CommittedOnly: committedOnly})
	}
	return found.Offset, err
}
