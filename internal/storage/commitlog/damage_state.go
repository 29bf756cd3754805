package commitlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// damageState owns what a log knows about its damage: which segments are corrupt or damaged, whether the log's owner has been told, and
// which files damage has left in the directory. Only its methods change its fields or mark a segment. The log passes in what it finds.
//
// It has no access to the log, and takes no lock, so it may be called with any lock held. See "Damage" in DESIGN.md.
type damageState struct {
	*directory

	anyCorrupt         atomic.Bool                  // set before a segment is marked, or if the log cannot be loaded; never cleared
	unreported         atomic.Pointer[CorruptError] // the first finding of noteCorrupt that recheck has yet to return
	reportedUnopenable atomic.Bool                  // reportUnopenable has returned true

	// These flags spare an intact log the listing of its directory.
	anyCorruptMarker atomic.Bool // there may be files for recheck
	anySalvaged      atomic.Bool // there may be files for release
	anyCopies        atomic.Bool // there may be files for lostFiles
	lossAccepted     atomic.Bool // see Log.LossAccepted
}

// segmentDamage is what is known about the integrity of one segment. It is part of the segment, so that it is dropped with it, and a
// read needs no lookup.
//
// A segment is corrupt if any of it is unreadable. A sealed one is also damaged if its file is missing, has the wrong size or belongs to
// another log. It then stays in the segment list, and openLog returns ErrCorrupt for it, so that no reader can mistake it for a gap left
// by retention or compaction.
type segmentDamage struct {
	// The marks, which damageState sets.
	corrupt  atomic.Pointer[CorruptError] // the first finding
	damage   atomic.Pointer[CorruptError] // set, along with corrupt, by markDamaged
	reported atomic.Bool                  // report has returned true

	// What is left to verify.
	unconfirmed atomic.Pointer[sealedSegment] // set by loading, until the file has been compared with this entry of the manifest
	loadedSize  int64                         // the number of bytes that an earlier process wrote
	trusted     trustedRanges
}

const reasonMissing = "the file is missing"

// missing reports whether the segment's file is known not to exist.
func (s *segmentDamage) missing() bool {
	e := s.damage.Load()
	return e != nil && e.Reason == reasonMissing
}

// inherit takes over what applies to the first size bytes of the old segment's file.
func (s *segmentDamage) inherit(old *segmentDamage, size int64) {
	s.loadedSize = min(old.loadedSize, size)
	if e := old.corrupt.Load(); e != nil && e.Position < size {
		s.corrupt.Store(e)
		s.reported.Store(old.reported.Load())
	}
}

// corruptMarkerSuffix is the suffix of an empty file, "<segment base>.<position>.corrupt", that records the location of a
// corrupt batch across restarts.
const corruptMarkerSuffix = ".corrupt"

// report marks a segment whose corruption the log's owner knows of. It returns true once for each segment.
func (d *damageState) report(e *CorruptError) (first bool) {
	d.anyCorrupt.Store(true)
	e.seg.corrupt.CompareAndSwap(nil, e)
	if e.seg.reported.Swap(true) {
		return false
	}

	if e.End > 0 {
		return true // the manifest reveals the damage again after a restart
	}
	// The file is only a hint for recheck. Without it, scrubbing or a read finds the batch again.
	name := "." + strconv.FormatInt(e.Position, 10) + corruptMarkerSuffix
	_ = vfs.WriteFile(d.env.FS, d.path(e.seg.base, name), nil)
	return true
}

// reportUnopenable is like report for a log that cannot be loaded. It marks no segment, because each attempt to load creates new ones.
func (d *damageState) reportUnopenable() (first bool) {
	d.anyCorrupt.Store(true)
	return !d.reportedUnopenable.Swap(true)
}

// noteCorrupt marks a segment in which the log itself has found corruption, without an operation to return the error from.
func (d *damageState) noteCorrupt(e *CorruptError) {
	d.anyCorrupt.Store(true)
	if e.seg.corrupt.CompareAndSwap(nil, e) {
		d.unreported.CompareAndSwap(nil, e)
	}
}

// noteIfCorrupt passes corruption to noteCorrupt, and returns any other error.
func (d *damageState) noteIfCorrupt(err error) error {
	var e *CorruptError
	if !errors.As(err, &e) || e.seg == nil {
		return err
	}
	d.noteCorrupt(e)
	return nil
}

// dropUnreported is called after a failed load, whose segments are discarded.
func (d *damageState) dropUnreported() { d.unreported.Store(nil) }

// recheck returns the unreported finding, if there is one. Otherwise, once after loading, it passes the location in each marker file to
// check, and removes the files until check fails.
func (d *damageState) recheck(check func(base, pos int64) error) error {
	if e := d.unreported.Swap(nil); e != nil {
		return e
	}
	if !d.anyCorruptMarker.Swap(false) {
		return nil
	}

	entries, err := d.readDir()
	if err != nil {
		return err
	}

	for _, entry := range entries {
		base, suffix, _ := parseOffsetName(entry.Name())
		position, ok := strings.CutSuffix(suffix, corruptMarkerSuffix)
		if !ok {
			continue
		}

		if pos, err := strconv.ParseInt(strings.TrimPrefix(position, "."), 10, 64); err == nil {
			if err := check(base, pos); err != nil {
				return err // the hint stays, so that the next restart finds the batch again
			}
		}

		if err := d.removeIfExists(d.join(entry.Name())); err != nil {
			return d.storageErr("remove a corruption hint in", err)
		}
	}
	return nil
}

// newHole returns a placeholder for the missing offsets [base, end).
func (d *damageState) newHole(base, end int64) *segment {
	seg := newSegment(base, 0)
	seg.txnSum.Store(Unknown)
	d.markDamaged(seg, end, 0, reasonMissing)
	return seg
}

// markDamaged marks seg, which should end at offset end. Read still serves the intact batches in its first readable bytes.
func (d *damageState) markDamaged(seg *segment, end, readable int64, reason string) {
	e := &CorruptError{File: d.path(seg.base, logSuffix), Position: readable, Offset: seg.base, End: end, Reason: reason, seg: seg}
	seg.damage.CompareAndSwap(nil, e)
	d.noteCorrupt(e)
}

// checkSize marks seg as damaged, and returns the error, unless its file has the expected size.
func (d *damageState) checkSize(seg *segment, end, size, want int64) error {
	if size == want {
		return nil
	}

	readable := size
	if size > want {
		readable = 0 // probably the version from before a compaction, which has records that were deleted since
	}
	d.markDamaged(seg, end, readable, fmt.Sprintf("the file has %d bytes instead of %d", size, want))
	return seg.damage.Load()
}

// confirmFile compares the file of seg with its entry in the manifest, on first use.
func (d *damageState) confirmFile(seg *segment, entry *sealedSegment, r io.ReaderAt) error {
	if crc := firstCRC(r, entry.size); crc != Unknown && entry.firstCRC != Unknown && crc != entry.firstCRC {
		d.markDamaged(seg, entry.end, 0, "the file does not start with the expected batch")
		return seg.damage.Load()
	}
	seg.unconfirmed.Store(nil)
	return nil
}

// noteFiles looks for the files of an earlier salvage, MarkCorrupt or LossPlan in the listing from which the log is loaded.
func (d *damageState) noteFiles(entries []fs.DirEntry) {
	for _, e := range entries {
		switch name := e.Name(); {
		case AwaitsRelease(name):
			d.noteSalvaged()
		case IsLostFile(name):
			d.noteCopy()
		case strings.HasSuffix(name, corruptMarkerSuffix):
			d.anyCorruptMarker.Store(true)
		}
	}
	d.lossAccepted.Store(hasFile(entries, lossAcceptedName))
}

// noteCopy must be called for each file with lostSuffix.
func (d *damageState) noteCopy() { d.anyCopies.Store(true) }

// lostFiles returns the paths of the files with lostSuffix.
func (d *damageState) lostFiles() (paths []string) {
	if !d.anyCopies.Load() {
		return nil
	}

	entries, _ := d.readDir() // other operations report a failed disk
	for _, e := range entries {
		if IsLostFile(e.Name()) {
			paths = append(paths, d.join(e.Name()))
		}
	}
	return paths
}

// noteSalvaged must be called for each file that awaits release.
func (d *damageState) noteSalvaged() { d.anySalvaged.Store(true) }

// claimSalvaged reports whether any files may await release. Only one caller gets true, and is expected to call release.
func (d *damageState) claimSalvaged() bool { return d.anySalvaged.Swap(false) }

// release deletes the files among entries that await release and whose records are restored. It renames the other such files with
// lostSuffix, and returns their new paths.
func (d *damageState) release(entries []fs.DirEntry, restored func(name string) bool) (lost []string, err error) {
	for _, e := range entries {
		if !AwaitsRelease(e.Name()) {
			continue
		}
		path := d.join(e.Name())
		if restored(e.Name()) {
			err = d.removeIfExists(path)
		} else {
			d.noteCopy()
			lost = append(lost, d.unusedLostPath(e.Name()))
			err = d.env.FS.Rename(path, lost[len(lost)-1])
		}
		if err != nil {
			return lost, d.storageErr("release salvaged files in", err)
		}
	}

	if len(lost) == 0 {
		return nil, nil // a file that reappears after a crash is deleted again
	}
	return lost, d.storageErr("sync", d.syncDir())
}

// unusedLostPath returns the path for a file whose records are lost. An earlier loss at the same position keeps its file.
func (d *damageState) unusedLostPath(name string) string {
	for stem := strings.TrimSuffix(name, filepath.Ext(name)); ; stem += "_" {
		if _, err := d.env.FS.Stat(d.join(stem + lostSuffix)); err != nil {
			return d.join(stem + lostSuffix)
		}
	}
}
