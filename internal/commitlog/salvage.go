package commitlog

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/vfs"
)

// Salvaging a log truncates it at the first corrupt batch. The removed bytes stay in its directory, in
// files named "<segment base>.<position in the segment>.<recovery point>" with one of these suffixes.
const (
	// keptSuffix marks a file that is removed once the log has been replicated up to that recovery point.
	keptSuffix = ".kept"
	// lostSuffix marks a file whose records could not be recovered from any replica. Only an operator removes it.
	lostSuffix = ".lost"
)

// recordSalvageFilesLocked looks for the files of an earlier salvage, MarkCorrupt or LossPlan.
func (l *Log) recordSalvageFilesLocked(entries []fs.DirEntry) {
	has := func(match func(name string) bool) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return match(e.Name()) })
	}
	l.anySalvaged.Store(has(func(name string) bool { return strings.HasSuffix(name, keptSuffix) }))
	l.anyCorruptMarker.Store(has(func(name string) bool { return strings.HasSuffix(name, corruptMarkerSuffix) }))
	l.noteCopies(entries)
	l.lossAccepted.Store(hasFile(entries, lossAcceptedName))
}

// keepSalvagedLocked durably saves the data that a truncation is about to remove: the first segment in list from
// position at, and all later segments.
func (l *Log) keepSalvagedLocked(list []*segment, at int64, suffix string) error {
	name := func(s *segment, at int64) string {
		// An earlier copy from the same position may have other records, unless it is that of an interrupted salvage.
		for position := strconv.FormatInt(at, 10); ; position = "0" + position {
			path := l.path(s.base, fmt.Sprintf(".%s.%d%s", position, max(l.flushedLocked(), 0), suffix))
			if _, err := l.env.FS.Stat(path); err != nil || suffix == keptSuffix {
				return path
			}
		}
	}
	l.anyCopies.Store(true)
	if suffix == keptSuffix {
		l.anySalvaged.Store(true)
	}
	// Go from newest to oldest, so that a crash leaves no gap. The corrupt batch is saved last, so it is detected again
	// after a crash.
	for i := len(list) - 1; i >= 0; i-- {
		s := list[i]
		if s.size.Load() == 0 {
			continue
		}
		var err error
		if i > 0 || at < 0 {
			l.closeSegment(s)
			err = l.env.FS.Rename(l.path(s.base, logSuffix), name(s, 0))
		} else {
			err = l.copyTail(s, at, name(s, at))
		}
		if err == nil {
			err = l.env.FS.SyncDir(l.Dir())
		}
		if err != nil {
			return l.storage("preserve the corrupt data of", err)
		}
	}
	return nil
}

// keepMissingLocked leaves an empty file for the offsets [from, to) if there were no bytes to keep, so that the loss is reported
// like any other unless a replica has the records.
func (l *Log) keepMissingLocked(from, to int64) error {
	if !l.env.VerifyFiles || l.anySalvaged.Swap(true) {
		return nil
	}
	path := l.path(from, fmt.Sprintf(".missing.%d%s", to, keptSuffix))
	return l.storage("record the missing offsets of", vfs.WriteFileAtomic(l.env.FS, path, nil))
}

// copyTail copies the bytes of s from position at to a new file and syncs it.
func (l *Log) copyTail(s *segment, at int64, path string) error {
	src, err := s.log.acquire(l, s.base, logSuffix, 0) // the segment may be damaged
	if err != nil {
		return err
	}
	defer src.release()
	dst, err := l.env.FS.Open(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer dst.Close()
	if _, err := io.Copy(io.NewOffsetWriter(dst, 0), io.NewSectionReader(src.f, at, s.size.Load()-at)); err != nil {
		return err
	}
	return dst.Sync()
}

// ReleaseSalvaged disposes of the data that salvaging removed from the log. Call it once the log has caught up with the
// other replicas. Files whose offsets have been restored are deleted. The others are renamed with the suffix ".lost",
// and their paths are returned. If there are no such files, it does no I/O.
func (l *Log) ReleaseSalvaged() (lost []string, err error) {
	if !l.anySalvaged.Load() || !l.anySalvaged.Swap(false) {
		return nil, nil
	}
	// The records that were fetched again must be durable before the preserved copy is deleted.
	if err := l.Sync(); err != nil {
		return nil, err
	}
	l.layoutMu.RLock() // prevent a directory move
	defer l.layoutMu.RUnlock()
	if l.Closed() {
		return nil, ErrClosed
	}
	entries, err := l.readDir()
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		stem, ok := strings.CutSuffix(e.Name(), keptSuffix)
		if !ok {
			continue
		}
		point, err := strconv.ParseInt(stem[strings.LastIndexByte(stem, '.')+1:], 10, 64)
		if err == nil && point <= l.recoveryPoint.Load() {
			err = l.env.FS.Remove(l.join(e.Name()))
		} else {
			l.anyCopies.Store(true)
			lost = append(lost, l.join(stem+lostSuffix))
			err = l.env.FS.Rename(l.join(e.Name()), l.join(stem+lostSuffix))
		}
		if err != nil {
			return lost, l.storage("release salvaged files in", err)
		}
	}
	return lost, l.storage("sync", l.env.FS.SyncDir(l.Dir()))
}
