package commitlog

import (
	"errors"
	"io"
	"io/fs"
	"slices"
)

// explainMissing handles the error of opening seg. With Env.VerifyFiles, if seg is sealed and someone else has deleted its file, it
// marks seg as damaged and returns ErrCorrupt. Otherwise it returns err.
func (l *Log) explainMissing(seg *segment, err error) error {
	if !l.env.VerifyFiles || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, dirErr := l.env.FS.Stat(l.Dir()); dirErr != nil {
		return err // the whole directory is gone or unreadable, which is not damage to one segment
	}

	// The log takes a segment out of the list, or retires it, before it removes the file.
	list := l.segmentList()
	i := slices.Index(list, seg)
	if i < 0 || i == len(list)-1 || seg.log.retired() {
		return err
	}

	l.damage.markDamaged(seg, list[i+1].base, 0, reasonMissing)
	seg.log.close(l) // an open descriptor would keep the disk space in use
	return seg.damage.Load()
}

// CheckFiles verifies that the files of the sealed segments still exist and have their size, and returns ErrCorrupt for the
// first that does not. An open descriptor hides such changes from reads. It does nothing if the log is not loaded.
func (l *Log) CheckFiles() (first error) {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if !l.env.VerifyFiles || !l.loaded.Load() {
		return nil
	}

	list := l.segmentList()
	for i := max(segmentFor(list, l.start.Load()), 0); i+1 < len(list); i++ {
		if err := l.checkFile(list[i], list[i+1].base); first == nil {
			first = err
		}
	}
	return first
}

// checkFile returns ErrCorrupt if the sealed segment, which should end at offset end, is damaged. It marks seg if its file is
// missing or has the wrong size.
func (l *Log) checkFile(seg *segment, end int64) error {
	if e := seg.damage.Load(); e != nil {
		return e
	}
	info, err := l.env.FS.Stat(l.path(seg.base, logSuffix))
	if err != nil {
		return l.storageErr("stat segment in", l.explainMissing(seg, err))
	}
	return l.damage.checkSize(seg, end, info.Size(), seg.size.Load())
}

// restoreActive writes the file of the active segment again if it was deleted while it was open. Appends to the deleted file
// succeed, but their records would vanish when it is closed.
func (l *Log) restoreActive() error {
	list := l.segmentList()
	if len(list) == 0 {
		return nil
	}

	seg := list[len(list)-1]
	path := l.path(seg.base, logSuffix)
	if _, err := l.env.FS.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if _, active, _ := l.tail(); active != seg || !l.loaded.Load() {
		return nil // the log itself has removed the file
	}

	err := l.copyTail(seg, 0, path)
	if err == nil {
		err = l.syncDir()
	}
	if err != nil {
		return l.failLocked("restore the deleted active segment of", err)
	}
	seg.log.close(l) // the next use opens the new file
	return nil
}

// MissingPrefix returns the offsets [from, to) at the start of the log whose segment files were deleted. The range is empty
// if the oldest segment exists. It does not load the log.
func (l *Log) MissingPrefix() (from, to int64) {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if !l.loaded.Load() {
		return 0, 0
	}

	from = l.start.Load()
	to = from
	list := l.segmentList()
	for i := max(segmentFor(list, from), 0); i+1 < len(list); i++ {
		seg := list[i]
		// checkFile runs for its side effect too: it is what marks a deleted file as missing.
		if l.checkFile(seg, list[i+1].base) == nil || !seg.missing() {
			break
		}
		to = list[i+1].base
	}
	return from, to
}

// checkSeek verifies the order of the batches that precede position to, when a read found none that starts at its offset. A
// corrupt base offset would otherwise make the read skip that batch.
func (v *segmentView) checkSeek(r io.ReaderAt, offset, to int64) error {
	from, err := v.l.indexedPosition(v.seg, offset-1)
	if err == nil && from < to {
		_, err = v.l.scanToEnd(v.seg, r, from, to)
	}
	if errors.Is(err, ErrCorrupt) { // the index entry itself may be wrong
		_, err = v.l.scanToEnd(v.seg, r, 0, to)
	}
	return err
}
