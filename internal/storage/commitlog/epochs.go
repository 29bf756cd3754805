package commitlog

import (
	"sort"
)

// epochEntry is a leader epoch and its start offset.
type epochEntry struct {
	epoch int32
	start int64
}

// epochCache is the leader epoch history of a log (KIP-101). Epochs and start offsets are strictly increasing. It is
// guarded by Log.mu.
type epochCache struct {
	entries []epochEntry
	loaded  bool
	dirty   bool // entries differ from the checkpoint file
	onDisk  bool // the checkpoint file exists
	// unchecked is the offset below which the entries have not been compared with the batches. See checkEpochsLocked.
	unchecked     int64
	latestChecked bool // checkLatestEpochLocked has verified the newest epoch
}

// latest returns the newest epoch.
func (c *epochCache) latest() (int32, bool) {
	if len(c.entries) == 0 {
		return -1, false
	}
	return c.entries[len(c.entries)-1].epoch, true
}

// assign records that epoch starts at offset start. As in Kafka, an epoch that is not newer than the latest one is
// ignored. Epochs that start at or after start had no records and are removed.
func (c *epochCache) assign(epoch int32, start int64) {
	if epoch < 0 || start < 0 {
		return
	}
	if last, ok := c.latest(); ok && epoch <= last {
		return
	}

	n := len(c.entries)
	for n > 0 && c.entries[n-1].start >= start {
		n--
	}
	c.entries = append(c.entries[:n], epochEntry{epoch, start})
	c.dirty = true
}

// truncateEnd removes epochs that begin at or after end.
func (c *epochCache) truncateEnd(end int64) {
	n := len(c.entries)
	for n > 0 && c.entries[n-1].start >= end {
		n--
	}
	if n < len(c.entries) {
		c.entries = c.entries[:n]
		c.dirty = true
	}
}

// truncateStart removes epochs that end at or before start, and moves the start offset of the epoch that contains start
// up to it.
func (c *epochCache) truncateStart(start int64) {
	i := sort.Search(len(c.entries), func(i int) bool { return c.entries[i].start > start })
	if i == 0 || (i == 1 && c.entries[0].start == start) {
		return // no epoch starts before start
	}
	c.entries = append([]epochEntry{{c.entries[i-1].epoch, start}}, c.entries[i:]...)
	c.dirty = true
}

// endOffset returns the largest epoch that is less than or equal to epoch, and its exclusive end offset, or (-1, -1) if
// there is none. end is the log end offset. It corresponds to Kafka's LeaderEpochFileCache.endOffsetFor.
func (c *epochCache) endOffset(epoch int32, end int64) (int32, int64) {
	last, ok := c.latest()
	switch {
	case epoch < 0 || !ok:
		return -1, -1
	case epoch == last:
		return epoch, end
	}

	i := sort.Search(len(c.entries), func(i int) bool { return c.entries[i].epoch > epoch })
	switch {
	case i == len(c.entries):
		return -1, -1 // the epoch is newer than any in this log
	case i == 0:
		// All cached epochs are newer, so the requested epoch ends where the first one starts.
		return epoch, c.entries[0].start
	}
	return c.entries[i-1].epoch, c.entries[i].start
}

// at returns the leader epoch of the record at offset.
func (c *epochCache) at(offset int64) (int32, bool) {
	i := sort.Search(len(c.entries), func(i int) bool { return c.entries[i].start > offset })
	if i == 0 {
		return -1, false
	}
	return c.entries[i-1].epoch, true
}

// LatestEpoch returns the newest leader epoch in the log, and false if there
// is none.
func (l *Log) LatestEpoch() (int32, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadEpochsLocked() != nil {
		return -1, false
	}
	return l.epochs.latest()
}

// EndOffsetForEpoch implements the OffsetForLeaderEpoch lookup. It returns the largest known epoch that is less than or
// equal to epoch, and its end offset, or (-1, -1) if there is none.
func (l *Log) EndOffsetForEpoch(epoch int32) (foundEpoch int32, endOffset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadEpochsLocked() != nil {
		return -1, -1
	}

	// The end of the newest epoch needs no check, so a follower that has caught up causes no I/O.
	_, end := l.epochs.endOffset(epoch, l.end.Load())
	if end >= 0 && end < l.epochs.unchecked {
		if l.checkEpochsLocked(end-1) != nil {
			return -1, -1
		}
	}

	// The check may have corrected the epochs, so the lookup is repeated.
	return l.epochs.endOffset(epoch, l.end.Load())
}

// EpochAt returns the leader epoch of the record at offset, or -1.
func (l *Log) EpochAt(offset int64) int32 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.checkEpochsLocked(offset) != nil {
		return -1
	}
	epoch, _ := l.epochs.at(offset)
	return epoch
}

// EpochEntry is an entry in the leader epoch checkpoint.
type EpochEntry struct {
	Epoch       int32
	StartOffset int64
}

// Epochs returns the history of leader epochs. Damaged batches cause ErrCorrupt only if the checkpoint has to be rebuilt from them.
func (l *Log) Epochs() ([]EpochEntry, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkEpochsLocked(0); err != nil {
		return nil, err
	}

	out := make([]EpochEntry, len(l.epochs.entries))
	for i, e := range l.epochs.entries {
		out[i] = EpochEntry{e.epoch, e.start}
	}
	return out, nil
}
