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
// p.Base or just below. Appends continue meanwhile, but Prepend must not be called concurrently with itself. After a crash, each
// new segment is either absent or complete.
//
// Prepend returns ErrSegmentsChanged if the log no longer starts at p.End or needs RepairState first, ErrRemoteState if p is
// malformed, ErrNoSpaceToPrepend, ErrClosed or ErrStorage.
func (l *Log) Prepend(p *Prefix) error {
	if p.Producers != nil {
		if _, err := decodeProducers(p.Producers, l.env.maxProducers()); err != nil {
			return fmt.Errorf("%w: %w", ErrRemoteState, err)
		}
	}

	segments, err := l.splitPrefix(p)
	if err != nil {
		return err
	}
	segments[0].producers = p.Producers

	// Going from newest to oldest keeps the local log contiguous after each step, and therefore after a crash.
	for _, s := range slices.Backward(segments) {
		for _, t := range p.Aborted {
			if t.LastOffset >= s.base && t.LastOffset < s.end {
				s.txnIndex = append(s.txnIndex, t.encode()...)
			}
		}
		if err := l.prependSegment(s); err != nil {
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
	ix                  *indexes
	txnIndex, producers []byte // the contents of the .txnindex and .snapshot files, or nil
	hasEmptyBatch       bool
}

// add appends a batch. If it is contiguous in memory with the previous one, the two share one run.
func (s *prefixSegment) add(h *batch.Header, raw []byte, indexInterval int64) {
	s.ix.addBatch(s.base, h, s.size, indexInterval)
	s.size, s.end = s.size+int64(len(raw)), h.NextOffset()
	s.hasEmptyBatch = s.hasEmptyBatch || h.Count == 0

	if n := len(s.runs); n > 0 {
		if last := s.runs[n-1]; cap(last)-len(last) >= len(raw) && &last[:len(last)+1][len(last)] == &raw[0] {
			s.runs[n-1] = last[:len(last)+len(raw)]
			return
		}
	}
	s.runs = append(s.runs, raw)
}

// splitPrefix arranges the batches of p in segments. There are several only if the offsets do not fit into one index.
//
// Recovery takes a gap at the end of a segment for lost records, so an empty batch fills any that compaction has left there.
func (l *Log) splitPrefix(p *Prefix) ([]*prefixSegment, error) {
	if p.Base < 0 || p.Base >= p.End {
		return nil, fmt.Errorf("%w: invalid offsets %d to %d", ErrRemoteState, p.Base, p.End)
	}

	interval := l.Config().IndexIntervalBytes
	s := &prefixSegment{base: p.Base, end: p.Base, ix: newIndexes(l.env.Now())}
	all := []*prefixSegment{s}

	add := func(h *batch.Header, raw []byte) {
		for h.LastOffset()-s.base > math.MaxInt32 {
			// A segment must not be empty, so a gap that exceeds a whole index gets a segment with one empty batch.
			if s.size == 0 {
				filler, raw := l.emptyBatch(min(s.base+math.MaxInt32, h.BaseOffset-1))
				s.add(&filler, raw, interval)
			}
			s = &prefixSegment{base: s.end, end: s.end, ix: newIndexes(l.env.Now())}
			all = append(all, s)
		}
		s.add(h, raw, interval)
	}

	for _, run := range p.Batches {
		for len(run) > 0 {
			h, raw, _, err := batch.Next(run)
			if err != nil {
				return nil, fmt.Errorf("%w: %w", ErrRemoteState, err)
			}
			// Next limits the capacity of its result, which would keep add from joining adjacent batches.
			raw, run = run[:len(raw)], run[len(raw):]

			if h.NextOffset() <= p.Base || h.BaseOffset >= p.End {
				continue
			}
			if s.size == 0 && h.BaseOffset < p.Base && p.Producers == nil {
				s.base, s.end = h.BaseOffset, h.BaseOffset // the log start offset is inside this batch
			}
			if h.BaseOffset < max(s.end, 0) || h.NextOffset() > p.End {
				return nil, fmt.Errorf("%w: the batch at offset %d overlaps its neighbors", ErrRemoteState, h.BaseOffset)
			}
			add(&h, raw)
		}
	}

	if s.end < p.End {
		filler, raw := l.emptyBatch(p.End - 1)
		add(&filler, raw)
	}
	return all, nil
}

// emptyBatch returns a batch without records that occupies one offset.
func (l *Log) emptyBatch(offset int64) (batch.Header, []byte) {
	o := batch.NoProducer()
	o.BaseOffset, o.LeaderEpoch = offset, l.EpochAt(offset)
	raw := batch.NewBuilder(o).Build(nil)
	h, err := batch.ParseHeader(raw)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return h, raw
}

// prependSegment writes a segment under the name of a compaction's output, which a restart removes, and then installs it.
func (l *Log) prependSegment(s *prefixSegment) error {
	f, path, err := l.createPrefixFile(s)
	if err != nil {
		return err
	}

	var at int64
	for _, run := range s.runs {
		if _, err = f.WriteAt(run, at); err != nil {
			break
		}
		at += int64(len(run))
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); vfs.IsNoSpace(err) {
		err = ErrNoSpaceToPrepend
	} else {
		err = l.storage("write downloaded segment in", err)
	}

	// The file was written without layoutMu, which would have blocked read_committed fetches for that time. The log may have been
	// closed, moved or truncated since createPrefixFile checked it. A write error waits until that is known, because only then can
	// the file be removed.
	l.layoutMu.Lock()
	defer l.layoutMu.Unlock()
	if l.Closed() {
		return ErrClosed // the directory may belong to another log by now
	}

	if path != l.path(s.base, logSuffix+cleanedSuffix) {
		return ErrSegmentsChanged // the log has moved, and its old directory is being removed
	}
	if err == nil {
		err = l.checkPrefixFits(s)
	}
	if err != nil {
		_ = l.removeIfExists(path) // otherwise, the next start removes it
		return err
	}
	return l.installPrefix(s, path)
}

// createPrefixFile creates the temporary file for s, if s directly precedes the first segment.
func (l *Log) createPrefixFile(s *prefixSegment) (f vfs.File, path string, err error) {
	l.layoutMu.RLock()
	defer l.layoutMu.RUnlock()
	if err := l.checkPrefixFits(s); err != nil {
		return nil, "", err
	}

	path = l.path(s.base, logSuffix+cleanedSuffix)
	if f, err = l.env.FS.Open(path, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644); vfs.IsNoSpace(err) {
		return nil, "", ErrNoSpaceToPrepend
	}
	return f, path, l.storage("create downloaded segment in", err)
}

// checkPrefixFits returns an error unless s directly precedes the first segment. The caller holds layoutMu.
func (l *Log) checkPrefixFits(s *prefixSegment) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkWritableLocked(); err != nil {
		return err
	}
	if len(l.expired) > 0 {
		return ErrSegmentsChanged // their files may have the name of s
	}

	if list := l.segmentList(); l.tier == nil || len(list) == 0 || list[0].base != s.end || l.needsRemoteStateLocked() {
		return ErrSegmentsChanged
	}
	return nil
}

// installPrefix makes the synced file at path the first segment. Its rename commits the change, so the transaction index and the
// snapshot, which cannot be rebuilt without earlier records, become durable first. The caller holds layoutMu.
func (l *Log) installPrefix(p *prefixSegment, path string) error {
	s := newSegment(p.base, p.size)
	s.ix.Store(p.ix)
	s.hasEmptyBatch.Store(p.hasEmptyBatch)
	s.txnSum.Store(txnChecksum(0, p.txnIndex))

	if p.producers != nil {
		l.recordSnapshot(p.base, p.producers)
	}

	err := l.writePrefixIndexes(p, s)
	if err == nil {
		err = l.env.FS.SyncDir(l.Dir())
	}
	if err == nil {
		err = l.env.FS.Rename(path, l.path(p.base, logSuffix))
	}
	if err == nil {
		err = l.env.FS.SyncDir(l.Dir())
	}
	l.closeSegment(s)

	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		return l.failLocked("add downloaded segment to", err)
	}
	if l.failed != nil {
		return l.failed
	}

	if i, found := slices.BinarySearch(l.snapshots, p.base); p.producers != nil && !found {
		l.snapshots = slices.Insert(l.snapshots, i, p.base)
	}
	// layoutMu does not exclude a roll, so the list is read and replaced under mu.
	l.segments.Store(new(slices.Concat([]*segment{s}, l.segmentList())))
	l.markManifestOutdatedLocked()
	return nil
}

// writePrefixIndexes writes and syncs the transaction index and the producer snapshot of p, and writes the other indexes of s.
func (l *Log) writePrefixIndexes(p *prefixSegment, s *segment) error {
	for _, file := range []struct {
		suffix  string
		content []byte
	}{{txnSuffix, p.txnIndex}, {snapshotSuffix, p.producers}} {
		if file.content == nil {
			continue
		}
		if err := vfs.WriteFile(l.env.FS, l.path(p.base, file.suffix), file.content); err != nil {
			return err
		}
		if err := l.syncFile(l.path(p.base, file.suffix)); err != nil {
			return err
		}
	}

	return l.writeSealed(s)
}

// SyncAll is like Sync, but also syncs the directory entries that an earlier process may have left unsynced.
func (l *Log) SyncAll() error {
	l.mu.Lock()
	err := l.checkWritableLocked()
	if err == nil {
		l.flush.dirDirty, l.flush.parentDirty = true, true
	}
	l.mu.Unlock()

	if err != nil {
		return err
	}
	return l.Sync()
}
