package commitlog

import (
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// TakeOver blocks appends, copies the remaining data and switches the log to the copy. Reads continue, and a running
// compaction restarts. Afterwards the old directory no longer belongs to the log and may be removed.
//
// commit must rename the copy to dir. It is called with the log locked, once the copy is complete and synced, and must
// not call back into the log. It returns taken if the rename happened, even if it also returns an error. If TakeOver
// returns ErrBehind, call Copy again.
func (f *Future) TakeOver(dir string, commit func() (taken bool, err error)) error {
	l := f.l
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	// A running Sync uses paths in the old directory without holding mu, so it must finish before the directory changes.
	l.acquireSync()
	defer l.releaseSync()
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	if err := l.commitLocked(); err != nil {
		return err
	}

	list := l.segmentList()
	if f.remainingBytes(list) > maxTakeOverBytes {
		return ErrBehind
	}
	if err := f.completeLocked(list); err != nil {
		return err
	}

	taken, err := commit()
	if taken {
		l.switchDirLocked(dir, list)
	}
	return f.targetErr(err)
}

// remainingBytes returns the number of bytes that remain to be copied.
func (f *Future) remainingBytes(list []*segment) (bytes int64) {
	for _, seg := range list {
		bytes += seg.size.Load()
		if c := f.copies[seg]; c != nil {
			bytes -= c.size
		}
	}
	return bytes
}

// completeLocked copies all remaining data and leaves the copy in the same state as after a clean close. It syncs while
// holding Log.mu, so that the log cannot grow before the switch.
func (f *Future) completeLocked(list []*segment) error {
	l := f.l
	if err := l.completeIndexesLocked(); err != nil {
		return err
	}

	// Appends are blocked, so the last round is not throttled.
	pace := f.pace
	f.pace = func(int) error { return nil }
	defer func() { f.pace = pace }()
	if _, err := f.copyRound(list); err != nil {
		return err
	}
	if err := f.copySnapshots(l.snapshots); err != nil {
		return err
	}
	if err := f.removeObsolete(list); err != nil {
		return err
	}

	if err := l.saveManifestLocked(); err != nil {
		return err
	}

	// copyRound has copied the indexes of the sealed segments only.
	names := []string{manifestName, evictedBatchesName, lossAcceptedName}
	if n := len(list); n > 0 {
		for _, suffix := range segmentSuffixes[1:] {
			names = append(names, offsetName(list[n-1].base, suffix))
		}
	}
	if l.tier != nil {
		names = append(names, offsetName(l.tier.marker, tieredMarkerSuffix))
	}
	for _, name := range names {
		if _, err := f.copyFile(name); err != nil {
			return err
		}
	}

	if err := f.copyLostFiles(); err != nil {
		return err
	}
	if err := f.writeEpochsLocked(); err != nil {
		return err
	}
	return f.targetErr(l.env.FS.SyncDir(f.dir))
}

// writeEpochsLocked writes the leader epochs, including those that the log keeps in memory
// only.
func (f *Future) writeEpochsLocked() error {
	l := f.l

	if err := l.loadEpochsLocked(); err != nil {
		return err
	}

	b := l.epochsToWriteLocked()
	if b == nil {
		_, err := f.copyFile(epochCheckpointName) // the file is up to date
		return err
	}

	l.epochs.dirty = true // either directory may end up being used
	return f.targetErr(vfs.WriteFileAtomic(l.env.FS, f.path(epochCheckpointName), b))
}

// removeObsolete removes the copied files that the log no longer has, or that a truncation may have made obsolete.
func (f *Future) removeObsolete(list []*segment) error {
	entries, err := f.l.env.FS.ReadDir(f.dir)
	if err != nil {
		return f.targetErr(err)
	}

	bases := make(map[int64]bool, len(list))
	for _, seg := range list {
		bases[seg.base] = true
	}

	for _, e := range entries {
		offset, suffix, ok := parseOffsetName(e.Name())
		ofCurrentSegment := isSegmentSuffix(suffix) && bases[offset]
		_, hasSnapshot := slices.BinarySearch(f.l.snapshots, offset)
		current := ofCurrentSegment || (suffix == snapshotSuffix && hasSnapshot)
		stale := (ok && !current) || strings.HasPrefix(e.Name(), epochCheckpointName)
		if !stale || IsLostFile(e.Name()) {
			continue
		}
		if suffix == snapshotSuffix {
			delete(f.snapshots, offset)
		}
		if err := f.l.removeIfExists(f.path(e.Name())); err != nil {
			return f.targetErr(err)
		}
	}
	return nil
}

// switchDirLocked makes dir, which contains the same files, the log's directory. It replaces every segment value, so
// that no descriptor of an old file is reused.
func (l *Log) switchDirLocked(dir string, list []*segment) {
	l.indexMu.Lock()
	defer l.indexMu.Unlock()

	// The old directory's journal must get no entry after the owner has discarded those of this log.
	l.journalMu.Lock()
	l.dir.Store(&dir)
	l.journalMu.Unlock()

	moved := make([]*segment, len(list))
	var tail *segment
	var size int64
	for i, seg := range list {
		size = seg.size.Load()
		tail = seg.successor(size)
		moved[i] = tail
	}
	l.segments.Store(&moved)
	l.publish(l.end.Load(), tail, size)

	// The old values are retired after the new list is stored, because a read that finds a retired segment is retried only if
	// the list has changed.
	for _, seg := range list {
		l.retireSegment(seg)
	}

	l.readHints.clear()
	// The copy is fully synced, so nothing is dirty and the recovery point is the log end.
	l.flush = flushState{sinceSnapshot: l.flush.sinceSnapshot}
	l.isNew.Store(false)
	l.recoveryPoint.Store(l.end.Load())
	// The files of these segments are removed with the old directory.
	l.deletedSegments, l.expired = nil, nil
}

func (f *Future) path(name string) string { return filepath.Join(f.dir, name) }

// create opens a file of the copy for writing, and truncates it if empty is set.
func (f *Future) create(name string, empty bool) (vfs.File, error) {
	flag := os.O_CREATE | os.O_RDWR
	if empty {
		flag |= os.O_TRUNC
	}
	file, err := f.l.env.FS.Open(f.path(name), flag, 0o644)
	return file, f.targetErr(err)
}

// copyFile copies and syncs a small file, if it exists, and returns the checksum of the copy.
func (f *Future) copyFile(name string) (sum uint32, err error) {
	src, err := f.l.env.FS.Open(f.l.join(name), os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, f.targetErr(f.l.removeIfExists(f.path(name))) // an earlier round may have copied it
	}
	if err != nil {
		return 0, f.l.storageErr("open", err)
	}
	defer src.Close()

	size, err := src.Size()
	if err != nil {
		return 0, f.l.storageErr("read", err)
	}

	dst, err := f.create(name, true)
	if err != nil {
		return 0, err
	}
	defer dst.Close()

	if f.buf == nil {
		f.buf = make([]byte, futureChunk)
	}
	for at := int64(0); at < size; {
		b := f.buf[:min(futureChunk, size-at)]
		if err := vfs.ReadFull(src, b, at); err != nil {
			return 0, f.l.storageErr("read", err)
		}
		if _, err := dst.WriteAt(b, at); err != nil {
			return 0, f.targetErr(err)
		}
		sum = crc32.Update(sum, crc32.IEEETable, b)
		at += int64(len(b))
	}

	return sum, f.targetErr(dst.Datasync())
}
