package commitlog

// A log whose records have all been deleted has no batch by which a leader could compare it with its own. Every log therefore
// remembers the leader epoch of the record before its start offset. The manifest stores it, because unlike the entries of the
// leader epoch checkpoint, it cannot be verified against a batch.

// LogStart is a log start offset, together with the leader epoch of the record before it. Epoch is -1 if it is unknown.
type LogStart struct {
	Offset int64
	Epoch  int32
}

// Start returns the log start offset and the epoch before it. The offset is Unknown if the log cannot be loaded.
func (l *Log) Start() LogStart {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadEpochsLocked() != nil {
		return LogStart{Offset: Unknown, Epoch: -1}
	}

	start := LogStart{Offset: l.start.Load(), Epoch: l.startEpochLocked()}
	if entries := l.epochs.entries; len(entries) > 0 && entries[0].epoch < start.Epoch {
		start.Epoch = -1 // a follower that adopted it would never match this log
	}
	return start
}

// LastEpoch returns the leader epoch of the record before the log end offset, even if that record has been deleted. It returns -1
// if the epoch is unknown.
func (l *Log) LastEpoch() int32 {
	if start := l.Start(); start.Offset == l.EndOffset() {
		return start.Epoch
	}
	return l.EpochAt(l.EndOffset() - 1)
}

// followerEpochLocked is LastEpoch for a follower, whose log has no epoch without records.
func (l *Log) followerEpochLocked() int32 {
	if l.start.Load() == l.next {
		return l.startEpochLocked()
	}
	epoch, _ := l.epochs.latest()
	return epoch
}

// startEpochLocked returns the leader epoch of the record before the log start offset, or -1.
func (l *Log) startEpochLocked() int32 {
	if start := l.start.Load(); start == 0 || l.knownStart.Offset != start {
		return -1
	}
	return l.knownStart.Epoch
}

// recoverStartEpochLocked reads the last epoch of an empty log from its deleted batches, if the manifest did not have it. A crash
// can come between the checkpoint of a new start offset and the manifest, but segments are removed only after both.
func (l *Log) recoverStartEpochLocked() {
	start := l.start.Load()
	list := l.segmentList()
	i := segmentFor(list, start-1)
	hasRecords := start < l.next
	if hasRecords || l.knownStart.Offset == start || i < 0 {
		return
	}

	l.knownStart = LogStart{Offset: start, Epoch: -1} // so that a failed search is not repeated
	handle, err := l.openLog(list[i])
	if err != nil {
		return // nothing else needs these batches
	}
	defer handle.release()
	if found, err := l.search(list[i], handle.file, start-1, list[i].size.Load()); err == nil && found.ok {
		l.knownStart.Epoch = found.header.PartitionLeaderEpoch
	}
}
