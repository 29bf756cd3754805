package commitlog

import "fmt"

// BeginLeading starts a new leader epoch at the log end offset and returns that offset. Batches from older epochs are
// rejected from then on: a concurrent append in an older epoch either precedes the returned offset or fails.
func (l *Log) BeginLeading(epoch int32) (start int64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.enterEpochLocked(epoch); err != nil {
		return Unknown, err
	}
	l.epochs.assign(epoch, l.next)
	return l.next, nil
}

// BeginFollowing starts following the leader of the given epoch. It returns the log end offset and LastEpoch.
func (l *Log) BeginFollowing(epoch int32) (end int64, lastEpoch int32, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.enterEpochLocked(epoch); err != nil {
		return Unknown, -1, err
	}
	// Drop any epoch in which this broker led without appending. It is irrelevant to log divergence, and other brokers
	// may not have seen it.
	l.epochs.truncateEnd(l.next)
	return l.next, l.followerEpochLocked(), nil
}

// enterEpochLocked fences older epochs and commits the batches staged in them.
func (l *Log) enterEpochLocked(epoch int32) error {
	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	if err := l.checkFenceLocked(epoch); err != nil {
		return err
	}
	l.FenceEpoch(epoch)

	if err := l.commitLocked(); err != nil {
		return err
	}
	l.recoverStartEpochLocked()
	return l.loadEpochsLocked()
}

// checkFenceLocked rejects operations from a fenced leader epoch.
func (l *Log) checkFenceLocked(epoch int32) error {
	if fence := l.fence.Load(); epoch < fence {
		return fmt.Errorf("leader epoch %d is older than the current epoch %d: %w", epoch, fence, ErrStaleEpoch)
	}
	return nil
}

// Replicate is like AppendAsFollower, for batches fetched from the leader of the given epoch. It returns ErrStaleEpoch
// if FenceEpoch, BeginLeading or BeginFollowing has set a newer epoch. If the batches have a gap below gapsFrom, it
// appends nothing and returns ErrGap. In all these cases it also returns the log end offset and LastEpoch.
func (l *Log) Replicate(epoch int32, b []byte, gapsFrom int64) (end int64, lastEpoch int32, err error) {
	return l.ReplicatePurgedTo(epoch, b, gapsFrom, Unknown)
}

// ReplicatePurgedTo is like Replicate, for a leader that has purged nothing from the offset purgedTo on. Later gaps do not make
// other replicas rebuild their logs if this one becomes the leader. If purgedTo is Unknown, every gap counts as a purge.
func (l *Log) ReplicatePurgedTo(epoch int32, b []byte, gapsFrom, purgedTo int64) (end int64, lastEpoch int32, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if err = l.checkWritableLocked(); err != nil {
		return Unknown, -1, err
	}

	// The check and the append share one critical section, so a late response from the old leader cannot land after
	// BeginLeading or BeginFollowing has returned the log end offset.
	if err = l.checkFenceLocked(epoch); err == nil {
		_, err = l.appendFetchedLocked(b, gapsFrom, purgedTo)
	}
	return l.next, l.followerEpochLocked(), err
}

// TruncateForLeader is like TruncateTo, but is fenced by the leader epoch. It returns the same values as Replicate.
func (l *Log) TruncateForLeader(epoch int32, offset int64) (end int64, lastEpoch int32, err error) {
	return l.truncateForLeader(epoch, func() error { return l.truncateToLocked(offset) })
}

// RestartForLeader is like TruncateFullyAndStartAt, but is fenced by the leader epoch. It is used when the log does not
// overlap the leader's.
func (l *Log) RestartForLeader(epoch int32, start LogStart) (end int64, lastEpoch int32, err error) {
	return l.truncateForLeader(epoch, func() error { return l.restartLocked(start) })
}

// SkipToLeader is like RestartForLeader, but does nothing unless the log ends before start. It therefore never removes a record that the
// leader still has, however late it is called. skipped reports whether it has emptied the log.
func (l *Log) SkipToLeader(epoch int32, start LogStart) (skipped bool, err error) {
	_, _, err = l.truncateForLeader(epoch, func() error {
		if l.next >= start.Offset {
			return nil
		}
		skipped = true
		return l.restartLocked(start)
	})
	return skipped && err == nil, err
}

// truncateForLeader calls truncate with layoutMu and mu held, unless the epoch is fenced. It returns the same values as Replicate.
func (l *Log) truncateForLeader(epoch int32, truncate func() error) (end int64, lastEpoch int32, err error) {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()

	if err = l.checkWritableLocked(); err != nil {
		return Unknown, -1, err
	}
	if err = l.checkFenceLocked(epoch); err == nil {
		err = truncate()
	}
	return l.next, l.followerEpochLocked(), err
}
