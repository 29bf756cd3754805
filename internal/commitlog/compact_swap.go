package commitlog

import (
	"slices"
)

// swapIn replaces the sources by the compacted segment. After a crash finishSwaps completes or
// undoes its steps:
//
//	.cleaned files, synced                 undone
//	log file renamed to .swap, synced      completed from here on
//	sources removed, synced
//	log file renamed to .log, synced
//	transaction index renamed
//
// Appends continue in the meantime. Readers that have a source open finish with it. Others
// find the new segment through an open descriptor, whatever the file is called.
func (l *Log) swapIn(group []source, o *cleaned) error {
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	if err := l.stillThere(group); err != nil {
		return err
	}
	base := group[0].base
	if err := l.nameSwap(o); err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.failLocked("compact", err)
	}
	s := newSegment(base, o.size)
	s.ix.Store(o.ix)
	h := l.env.FDs.add(o.f) // our reference keeps it open until it has its final name
	o.f = nil
	s.log.p.Store(h)
	defer h.release()
	if err := l.exchange(group, s, o.p.purged); err != nil {
		return err
	}
	err := l.completeSwap(group, o)
	if err == nil {
		err = l.writeSealed(s)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		return l.failLocked("compact", err)
	}
	return l.pruneSnapshotsLocked()
}

// stillThere reports whether the group's segments are still part of the log. Nothing can
// remove them while layoutMu is held.
func (l *Log) stillThere(group []source) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return ErrClosed
	}
	if l.failed != nil {
		return l.failed
	}
	list := l.segmentList()
	at := slices.Index(list, group[0].segment)
	if at < 0 || at+len(group) >= len(list) {
		return ErrOvertaken
	}
	for i, g := range group {
		if list[at+i] != g.segment {
			return ErrOvertaken
		}
	}
	return nil
}

// nameSwap gives the files their .swap names, the log file last: until then all of them count
// as unfinished.
func (l *Log) nameSwap(o *cleaned) error {
	base := o.group[0].base
	if o.txns {
		if err := l.env.FS.Rename(o.path(txnSuffix), l.path(base, txnSuffix+swapSuffix)); err != nil {
			return err
		}
	}
	if err := l.env.FS.Rename(o.path(logSuffix), l.path(base, logSuffix+swapSuffix)); err != nil {
		return err
	}
	return l.env.FS.SyncDir(l.Dir())
}

// exchange replaces the group by s in the list that readers use, and detaches the old segments
// from their file names. purged is pass.purged.
func (l *Log) exchange(group []source, s *segment, purged int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed != nil {
		return l.failed
	}
	// The indexes of the sources must not be loaded or written any more.
	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	old := l.segmentList()
	at := slices.Index(old, group[0].segment)
	list := slices.Concat(old[:at], []*segment{s}, old[at+len(group):])
	if purged > 0 {
		l.purgeVersion.Add(1)
		defer l.purgeVersion.Add(1)
		l.notePurgedLocked(purged)
	}
	l.segments.Store(&list)
	for _, g := range group {
		l.retireSegment(g.segment)
	}
	return nil
}

// completeSwap does what completeSwaps does after a crash.
func (l *Log) completeSwap(group []source, o *cleaned) error {
	base := group[0].base
	for _, g := range group {
		for _, suffix := range segmentSuffixes {
			if err := l.removeIfExists(l.path(g.base, suffix)); err != nil {
				return err
			}
		}
	}
	if err := l.env.FS.SyncDir(l.Dir()); err != nil {
		return err
	}
	if err := l.env.FS.Rename(l.path(base, logSuffix+swapSuffix), l.path(base, logSuffix)); err != nil {
		return err
	}
	if err := l.env.FS.SyncDir(l.Dir()); err != nil || !o.txns {
		return err
	}
	if err := l.env.FS.Rename(l.path(base, txnSuffix+swapSuffix), l.path(base, txnSuffix)); err != nil {
		return err
	}
	return l.env.FS.SyncDir(l.Dir())
}

// writeSealed writes the indexes of a new sealed segment. They are not synced, because what is
// missing is rebuilt from the batches.
func (l *Log) writeSealed(s *segment) error {
	l.indexMu.Lock()
	defer l.indexMu.Unlock()
	ix := s.ix.Load()
	if err := l.writeIndexes(s, ix, true); err != nil {
		return err
	}
	ix.trim()
	return nil
}
