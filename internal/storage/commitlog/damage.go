package commitlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
)

// A sealed segment is damaged if its file is missing, has the wrong size or belongs to another log. It stays in the segment
// list, and openLog returns ErrCorrupt for it, so that no reader can mistake it for a gap left by retention or compaction.

const reasonMissing = "the file is missing"

// newHole returns a placeholder for the missing offsets [base, end).
func (l *Log) newHole(base, end int64) *segment {
	seg := newSegment(base, 0)
	seg.txnSum.Store(Unknown)
	l.markDamaged(seg, end, 0, reasonMissing)
	return seg
}

// markDamaged marks seg, which should end at offset end. Read still serves the intact batches in its first readable bytes.
func (l *Log) markDamaged(seg *segment, end, readable int64, reason string) {
	e := &CorruptError{File: l.path(seg.base, logSuffix), Position: readable, Offset: seg.base, End: end, Reason: reason, seg: seg}
	seg.damage.CompareAndSwap(nil, e)
	l.noteCorrupt(e)
}

// missing reports whether the file of s is known not to exist.
func (s *segment) missing() bool {
	e := s.damage.Load()
	return e != nil && e.Reason == reasonMissing
}

// checkSize marks seg as damaged, and returns the error, unless its file has the expected size.
func (l *Log) checkSize(seg *segment, end, size, want int64) error {
	if size == want {
		return nil
	}

	readable := size
	if size > want {
		readable = 0 // probably the version from before a compaction, which has records that were deleted since
	}
	l.markDamaged(seg, end, readable, fmt.Sprintf("the file has %d bytes instead of %d", size, want))
	return seg.damage.Load()
}

// confirmFile compares the file of seg with its entry in the manifest, on first use.
func (l *Log) confirmFile(seg *segment, entry *sealedSegment, r io.ReaderAt) error {
	if crc := firstCRC(r, entry.size); crc != Unknown && entry.firstCRC != Unknown && crc != entry.firstCRC {
		l.markDamaged(seg, entry.end, 0, "the file does not start with the expected batch")
		return seg.damage.Load()
	}
	seg.unconfirmed.Store(nil)
	return nil
}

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

	l.markDamaged(seg, list[i+1].base, 0, reasonMissing)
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
	return l.checkSize(seg, end, info.Size(), seg.size.Load())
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

// needsVerification reports whether a read from position pos may return batches that an earlier process wrote and that no
// read has verified.
func (s *segment) needsVerification(pos int64) bool {
	return pos < s.loadedSize && s.verifiedSize.Load() < s.loadedSize
}

// verifyLoaded verifies the batches in the positions [pos, to) that an earlier process wrote. The first has the given offset.
// If one is corrupt, it returns ErrCorrupt with the position and offset of that batch. Clients cannot do this for the broker:
// the CRC does not cover offsets and leader epochs, and librdkafka does not check it by default.
func (v *segmentView) verifyLoaded(r io.ReaderAt, pos, to, offset int64) (intactTo, next int64, err error) {
	verified := v.seg.verifiedSize.Load()
	to = min(to, v.seg.loadedSize)
	intactTo, next = pos, offset

	for to > verified && intactTo < to && err == nil {
		from := intactTo
		intactTo, next, err = v.intactPrefix(r, from, next, to-from)
		if err == nil && intactTo == from {
			err = v.l.corruptErr(v.seg, from, next, "batch offset is out of order")
		}
	}

	// verifiedSize describes a prefix of the segment, so it grows only if this range connects to it.
	if pos <= verified && intactTo > verified {
		v.seg.verifiedSize.Store(intactTo)
	}
	return intactTo, next, err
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
