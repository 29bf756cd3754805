package commitlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Recovery and salvage truncate a log at the first corrupt batch. The removed bytes stay in its directory, in files named
// "<segment base>.<position in the segment>.<offset>" with one of these suffixes. The log must reach that offset again.
const (
	// keptSuffix marks a file from a salvage. The offset is the recovery point.
	keptSuffix = ".kept"
	// unflushedSuffix marks a file from a recovery, as after most power failures. The offset is the checkpointed high watermark.
	unflushedSuffix = ".unflushed"
	// lostSuffix marks a file whose records could not be recovered from any replica. Only an operator removes it.
	lostSuffix = ".lost"
)

// AwaitsRelease reports whether a file in a partition directory is one that ReleaseSalvaged disposes of.
func AwaitsRelease(name string) bool {
	return strings.HasSuffix(name, keptSuffix) || strings.HasSuffix(name, unflushedSuffix)
}

// keepSalvagedLocked durably saves the data that a truncation is about to remove: the first segment in list from
// position at, and all later segments.
func (l *Log) keepSalvagedLocked(list []*segment, at, offset int64, suffix string) error {
	name := func(seg *segment, at int64) string {
		// An earlier copy from the same position may have other records, unless it is that of an interrupted salvage.
		// Leading zeros make the name unique.
		for position := strconv.FormatInt(at, 10); ; position = "0" + position {
			path := l.path(seg.base, fmt.Sprintf(".%s.%d%s", position, max(offset, 0), suffix))
			if _, err := l.env.FS.Stat(path); err != nil || suffix == keptSuffix {
				return path
			}
		}
	}

	l.damage.noteSalvaged()

	// Go from newest to oldest, so that a crash leaves no gap. The corrupt batch is saved last, so it is detected again
	// after a crash.
	for i := len(list) - 1; i >= 0; i-- {
		seg := list[i]
		if seg.size.Load() == 0 {
			continue
		}

		var err error
		// A segment that goes entirely is renamed. Only one that stays in part needs a copy.
		if i > 0 || at < 0 {
			l.closeSegment(seg)
			err = l.env.FS.Rename(l.path(seg.base, logSuffix), name(seg, 0))
		} else {
			err = l.copyTail(seg, at, name(seg, at))
		}
		if err == nil {
			err = l.syncDir()
		}
		if err != nil {
			return l.storageErr("preserve the corrupt data of", err)
		}
	}
	return nil
}

// keepMissingLocked leaves an empty file for the offsets [from, to) if there were no bytes to keep, so that the loss is reported
// like any other unless a replica has the records.
func (l *Log) keepMissingLocked(from, to int64) error {
	if !l.env.VerifyFiles || l.recovery.TruncatedBytes > 0 {
		return nil
	}
	l.damage.noteSalvaged()
	path := l.path(from, fmt.Sprintf(".missing.%d%s", to, keptSuffix))
	return l.storageErr("record the missing offsets of", vfs.WriteFileAtomic(l.env.FS, path, nil))
}

// copyTail copies the bytes of seg from position at to a new file and syncs it.
func (l *Log) copyTail(seg *segment, at int64, path string) error {
	src, err := seg.log.acquire(l, seg.base, logSuffix, 0) // the segment may be damaged
	if err != nil {
		return err
	}
	defer src.release()

	dst, err := l.env.FS.Open(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer dst.Close()

	if _, err := io.Copy(io.NewOffsetWriter(dst, 0), io.NewSectionReader(src.file, at, seg.size.Load()-at)); err != nil {
		return err
	}
	return dst.Sync()
}

// ReleaseSalvaged disposes of the data that recovery or salvage removed from the log. Call it once the replica is in sync. Files
// whose records have been restored are deleted. The others are renamed with the suffix ".lost", and their paths are returned. If
// there are no such files, it does no I/O.
//
// onlyCopy indicates that no other replica is known to have the committed records, so any removed record may have been committed.
func (l *Log) ReleaseSalvaged(onlyCopy bool) (lost []string, err error) {
	if !l.damage.claimSalvaged() {
		return nil, nil
	}

	entries, err := l.readDir()
	// Records that had been flushed must be durable again before their copy is deleted.
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasSuffix(e.Name(), keptSuffix) }) {
		err = l.Sync()
	}
	if err != nil {
		return nil, err
	}

	l.layoutMu.RLock() // prevent a directory move
	defer l.layoutMu.RUnlock()
	if l.Closed() {
		return nil, ErrClosed
	}

	return l.damage.release(entries, func(name string) bool { return l.isRestored(name, onlyCopy) })
}

// isRestored reports whether the log again has what it must have of a file that awaits release. Like any other records above the
// high watermark, unflushed ones that the leader lacks count as uncommitted.
func (l *Log) isRestored(name string, onlyCopy bool) bool {
	fields := strings.Split(name, ".") // the offset precedes the suffix
	offset, err := strconv.ParseInt(fields[len(fields)-2], 10, 64)
	if err != nil || offset > l.EndOffset() {
		return false
	}
	// A salvage needs only the log to reach its old recovery point again.
	return strings.HasSuffix(name, keptSuffix) || (!onlyCopy && l.hasBatchesOf(name, offset))
}

// hasBatchesOf reports whether no other records have taken the offsets of the intact batches below end in a file. It returns false if
// the file cannot be read.
func (l *Log) hasBatchesOf(name string, end int64) bool {
	file, err := l.env.FS.Open(l.join(name), os.O_RDONLY, 0)
	if err != nil {
		return false
	}
	defer file.Close()

	size, err := file.Size()
	if err != nil {
		return false
	}

	base, _, _ := parseOffsetName(name)
	for scanner := newIntactScanner(file, base, 0, size); ; {
		header, _, err := scanner.next()
		if err != nil || header.BaseOffset >= end {
			return err == nil || errors.Is(err, io.EOF)
		}

		epoch := l.EpochAt(header.BaseOffset)
		// Compaction can remove all batches of an epoch, whose offsets then seem to belong to an earlier one.
		compacted := l.Config().Compact && epoch < header.PartitionLeaderEpoch
		if header.BaseOffset >= l.StartOffset() && epoch != header.PartitionLeaderEpoch && !compacted {
			return false
		}
	}
}
