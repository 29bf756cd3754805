package commitlog

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Prefix holds the records of a remote log that directly precede the local segments.
type Prefix struct {
	// The prefix covers the offsets [Base, End). End is the base offset of the first local segment.
	Base, End int64
	// Batches holds runs of whole batches, in order. Batches wholly outside the range are ignored.
	Batches [][]byte
	// Aborted holds the aborted transactions whose markers are among the batches, in the order of the markers.
	Aborted []AbortedTxn
	// Producers is a producer snapshot at Base. It is nil if Base is the log start offset.
	Producers []byte
}

// ErrNoSpaceToPrepend indicates that there is not enough disk space for a Prefix. The log is unaffected.
var ErrNoSpaceToPrepend = errors.New("not enough disk space for the downloaded records")

// Prepend durably inserts downloaded records before the first segment of a tiered log, which lowers the local start offset to
// prefix.Base or just below. Appends continue meanwhile, but Prepend must not be called concurrently with itself. After a crash, each
// new segment is either absent or complete.
//
// Prepend returns ErrSegmentsChanged if the log no longer starts at prefix.End or needs RepairState first, ErrRemoteState if prefix is
// malformed, ErrNoSpaceToPrepend, ErrClosed or ErrStorage.
func (l *Log) Prepend(prefix *Prefix) error {
	if prefix.Producers != nil {
		if _, err := decodeProducers(prefix.Producers, l.env.maxProducers()); err != nil {
			return fmt.Errorf("%w: %w", ErrRemoteState, err)
		}
	}

	segments, err := l.splitPrefix(prefix)
	if err != nil {
		return err
	}
	segments[0].producers = prefix.Producers

	// Going from newest to oldest keeps the local log contiguous after each step, and therefore after a crash.
	for _, part := range slices.Backward(segments) {
		for _, t := range prefix.Aborted {
			if t.LastOffset >= part.base && t.LastOffset < part.end {
				part.txnIndex = append(part.txnIndex, t.encode()...)
			}
		}
		if err := l.prependSegment(part); err != nil {
			return err
		}
	}
	return nil
}

// prefixSegment is the content of a segment that Prepend creates.
type prefixSegment struct {
	base, end           int64 // the segment holds the offsets [base, end)
	size                int64
	runs                [][]byte // the contents of the .log file
	index               *indexes
	txnIndex, producers []byte // the contents of the .txnindex and .snapshot files, or nil
	hasEmptyBatch       bool
}

// add appends a batch. If it is contiguous in memory with the previous one, the two share one run.
func (s *prefixSegment) add(header *batch.Header, raw []byte, indexInterval int64) {
	s.index.addBatch(s.base, header, s.size, indexInterval)
	s.size += int64(len(raw))
	s.end = header.NextOffset()
	s.hasEmptyBatch = s.hasEmptyBatch || header.Count == 0

	if n := len(s.runs); n > 0 {
		last := s.runs[n-1]
		end := len(last)
		contiguous := cap(last)-end >= len(raw) && &last[:end+1][end] == &raw[0]
		if contiguous {
			s.runs[n-1] = last[:end+len(raw)]
			return
		}
	}
	s.runs = append(s.runs, raw)
}

// splitPrefix arranges the batches of prefix in segments. There are several only if the offsets do not fit into one index.
//
// Recovery takes a gap at the end of a segment for lost records, so an empty batch fills any that compaction has left there.
func (l *Log) splitPrefix(prefix *Prefix) ([]*prefixSegment, error) {
	if prefix.Base < 0 || prefix.Base >= prefix.End {
		return nil, fmt.Errorf("%w: invalid offsets %d to %d", ErrRemoteState, prefix.Base, prefix.End)
	}

	interval := l.Config().IndexIntervalBytes
	part := &prefixSegment{base: prefix.Base, end: prefix.Base, index: newIndexes(l.env.Now())}
	all := []*prefixSegment{part}

	add := func(header *batch.Header, raw []byte) {
		for header.LastOffset()-part.base > math.MaxInt32 {
			// A segment must not be empty, so a gap that exceeds a whole index gets a segment with one empty batch.
			if part.size == 0 {
				filler, raw := l.emptyBatch(min(part.base+math.MaxInt32, header.BaseOffset-1))
				part.add(&filler, raw, interval)
			}
			part = &prefixSegment{base: part.end, end: part.end, index: newIndexes(l.env.Now())}
			all = append(all, part)
		}
		part.add(header, raw, interval)
	}

	for _, run := range prefix.Batches {
		for len(run) > 0 {
			header, raw, _, err := batch.Next(run)
			if err != nil {
				return nil, fmt.Errorf("%w: %w", ErrRemoteState, err)
			}
			// Next limits the capacity of its result, which would keep add from joining adjacent batches.
			raw, run = run[:len(raw)], run[len(raw):]

			if header.NextOffset() <= prefix.Base || header.BaseOffset >= prefix.End {
				continue
			}
			if part.size == 0 && header.BaseOffset < prefix.Base && prefix.Producers == nil {
				part.base, part.end = header.BaseOffset, header.BaseOffset // the log start offset is inside this batch
			}
			if header.BaseOffset < max(part.end, 0) || header.NextOffset() > prefix.End {
				return nil, fmt.Errorf("%w: the batch at offset %d overlaps its neighbors", ErrRemoteState, header.BaseOffset)
			}
			add(&header, raw)
		}
	}

	if part.end < prefix.End {
		filler, raw := l.emptyBatch(prefix.End - 1)
		add(&filler, raw)
	}
	return all, nil
}

// emptyBatch returns a batch without records that occupies one offset.
func (l *Log) emptyBatch(offset int64) (batch.Header, []byte) {
	o := batch.NoProducer()
	o.BaseOffset, o.LeaderEpoch = offset, l.EpochAt(offset)
	raw := batch.NewBuilder(o).Build(nil)
	header, err := batch.ParseHeader(raw)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return header, raw
}

// prependSegment writes a segment under the name of a compaction's output, which a restart removes, and then installs it.
func (l *Log) prependSegment(part *prefixSegment) error {
	file, path, err := l.createPrefixFile(part)
	if err != nil {
		return err
	}

	var at int64
	for _, run := range part.runs {
		if _, err = file.WriteAt(run, at); err != nil {
			break
		}
		at += int64(len(run))
	}
	if err == nil {
		err = file.Sync()
	}
	err = errors.Join(err, file.Close())
	if vfs.IsNoSpace(err) {
		err = ErrNoSpaceToPrepend
	} else {
		err = l.storageErr("write downloaded segment in", err)
	}

	// The file was written without layoutMu, which would have blocked read_committed fetches for that time. The log may have been
	// closed, moved or truncated since createPrefixFile checked it. A write error waits until that is known, because only then can
	// the file be removed.
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	if l.Closed() {
		return ErrClosed // the directory may belong to another log by now
	}

	if path != l.path(part.base, logSuffix+cleanedSuffix) {
		return ErrSegmentsChanged // the log has moved, and its old directory is being removed
	}
	if err == nil {
		err = l.checkPrefixFits(part)
	}
	if err != nil {
		_ = l.removeIfExists(path) // otherwise, the next start removes it
		return err
	}
	return l.installPrefix(part, path)
}

// createPrefixFile creates the temporary file for a new segment, if that directly precedes the first segment.
func (l *Log) createPrefixFile(part *prefixSegment) (f vfs.File, path string, err error) {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if err := l.checkPrefixFits(part); err != nil {
		return nil, "", err
	}

	path = l.path(part.base, logSuffix+cleanedSuffix)
	if f, err = l.env.FS.Open(path, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644); vfs.IsNoSpace(err) {
		return nil, "", ErrNoSpaceToPrepend
	}
	return f, path, l.storageErr("create downloaded segment in", err)
}

// checkPrefixFits returns an error unless part directly precedes the first segment. The caller holds layoutMu.
func (l *Log) checkPrefixFits(part *prefixSegment) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	if len(l.expired) > 0 {
		return ErrSegmentsChanged // their files may have the name of part
	}

	list := l.segmentList()
	precedesFirst := len(list) > 0 && list[0].base == part.end
	if l.tier == nil || !precedesFirst || l.needsRemoteStateLocked() {
		return ErrSegmentsChanged
	}
	return nil
}

// installPrefix makes the synced file at path the first segment. Its rename commits the change, so the transaction index and the
// snapshot, which cannot be rebuilt without earlier records, become durable first. The caller holds layoutMu.
func (l *Log) installPrefix(part *prefixSegment, path string) error {
	seg := newSegment(part.base, part.size)
	seg.index.Store(part.index)
	seg.hasEmptyBatch.Store(part.hasEmptyBatch)
	seg.txnSum.Store(txnChecksum(0, part.txnIndex))

	if part.producers != nil {
		l.recordSnapshot(part.base, part.producers)
	}

	err := l.writePrefixIndexes(part, seg)
	if err == nil {
		err = l.syncDir()
	}
	if err == nil {
		err = l.env.FS.Rename(path, l.path(part.base, logSuffix))
	}
	if err == nil {
		err = l.syncDir()
	}
	l.closeSegment(seg)

	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		return l.failLocked("add downloaded segment to", err)
	}
	if l.failed != nil {
		return l.failed
	}

	if i, found := slices.BinarySearch(l.snapshots, part.base); part.producers != nil && !found {
		l.snapshots = slices.Insert(l.snapshots, i, part.base)
	}
	// layoutMu does not exclude a roll, so the list is read and replaced under mu.
	l.segments.Store(new(slices.Concat([]*segment{seg}, l.segmentList())))
	l.markManifestOutdatedLocked()
	return nil
}

// writePrefixIndexes writes and syncs the transaction index and the producer snapshot of part, and writes the other indexes of seg.
func (l *Log) writePrefixIndexes(part *prefixSegment, seg *segment) error {
	files := []struct {
		suffix  string
		content []byte
	}{{txnSuffix, part.txnIndex}, {snapshotSuffix, part.producers}}
	for _, file := range files {
		if file.content == nil {
			continue
		}
		if err := vfs.WriteFile(l.env.FS, l.path(part.base, file.suffix), file.content); err != nil {
			return err
		}
		if err := l.syncFile(l.path(part.base, file.suffix)); err != nil {
			return err
		}
	}

	return l.writeSealed(seg)
}

// SyncAll is like Sync, but also syncs the directory entries that an earlier process may have left unsynced.
func (l *Log) SyncAll() error {
	l.mu.Lock()
	err := l.checkWritableLocked()
	if err == nil {
		l.flush.dirDirty = true
		l.isNew.Store(true)
	}
	l.mu.Unlock()

	if err != nil {
		return err
	}
	return l.Sync()
}
