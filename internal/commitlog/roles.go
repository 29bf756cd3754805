package commitlog

import "fmt"

// BeginLeading makes epoch the current leader epoch, which begins at the end of the log; that
// offset is returned. Batches of older epochs are refused from now on: what the old leader is
// appending here is in the log before, or not at all.
func (l *Log) BeginLeading(epoch int32) (start int64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.enterEpochLocked(epoch); err != nil {
		return Unknown, err
	}
	l.epochs.assign(epoch, l.next)
	return l.next, nil
}

// BeginFollowing makes epoch the epoch of the leader that the log copies. It returns the end
// of the log and the epoch of its last batch, -1 if there is none.
func (l *Log) BeginFollowing(epoch int32) (end int64, lastEpoch int32, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.enterEpochLocked(epoch); err != nil {
		return Unknown, -1, err
	}
	// An epoch in which this broker led without appending anything says nothing about the log, and
	// other brokers may not know it.
	l.epochs.truncateEnd(l.next)
	lastEpoch, _ = l.epochs.latest()
	return l.next, lastEpoch, nil
}

// enterEpochLocked fences older epochs and commits what they have staged.
func (l *Log) enterEpochLocked(epoch int32) error {
	if err := l.changeableLocked(); err != nil {
		return err
	}
	if err := l.checkFenceLocked(epoch); err != nil {
		return err
	}
	l.FenceEpoch(epoch)
	if err := l.commitLocked(); err != nil {
		return err
	}
	return l.loadEpochsLocked()
}

// checkFenceLocked refuses requests of an older epoch's leader.
func (l *Log) checkFenceLocked(epoch int32) error {
	if fence := l.fence.Load(); epoch < fence {
		return fmt.Errorf("leader epoch %d, newest %d: %w", epoch, fence, ErrStaleEpoch)
	}
	return nil
}

// Replicate is AppendAsFollower for batches from the leader of an epoch. If there is a newer
// epoch, set by FenceEpoch or a Begin method, it returns ErrStaleEpoch. It returns the end of
// the log and the epoch of its last batch, also with an error. If compaction has removed an offset
// below gapsFrom from the batches, nothing is appended and the error is ErrGap.
func (l *Log) Replicate(epoch int32, b []byte, gapsFrom int64) (end int64, lastEpoch int32, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err = l.changeableLocked(); err != nil {
		return Unknown, -1, err
	}
	if err = l.checkFenceLocked(epoch); err == nil {
		_, err = l.appendFetchedLocked(b, gapsFrom)
	}
	lastEpoch, _ = l.epochs.latest()
	return l.next, lastEpoch, err
}

// TruncateForLeader is TruncateTo on behalf of an epoch's leader. The results are those of
// Replicate.
func (l *Log) TruncateForLeader(epoch int32, offset int64) (end int64, lastEpoch int32, err error) {
	return l.truncateForLeader(epoch, func() error { return l.truncateToLocked(offset) })
}

// RestartForLeader is TruncateFullyAndStartAt, for a log that has nothing in common with that
// of an epoch's leader.
func (l *Log) RestartForLeader(epoch int32, offset int64) (end int64, lastEpoch int32, err error) {
	return l.truncateForLeader(epoch, func() error { return l.truncateFullyLocked(offset) })
}

func (l *Log) truncateForLeader(epoch int32, cut func() error) (end int64, lastEpoch int32, err error) {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	if err = l.changeableLocked(); err != nil {
		return Unknown, -1, err
	}
	if err = l.checkFenceLocked(epoch); err == nil {
		err = cut()
	}
	lastEpoch, _ = l.epochs.latest()
	return l.next, lastEpoch, err
}
