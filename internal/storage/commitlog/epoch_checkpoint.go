package commitlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// The leader epoch checkpoint caches the epochs of the batches below the recovery point, so that loading does not have
// to read them all. Epochs above the recovery point are taken from the batches.

// maxCheckpointFile limits the size of a partition's small text files.
const maxCheckpointFile = 16 << 20

var errBadCheckpoint = errors.New("malformed checkpoint file")

// loadEpochsLocked fills the epoch cache.
func (l *Log) loadEpochsLocked() error {
	if l.loadedState != nil && l.epochs.loaded {
		return l.checkLatestEpochLocked()
	}

	if err := l.loadLocked(); err != nil {
		return err
	}
	if l.epochs.loaded {
		return l.checkLatestEpochLocked() // recovery has already filled it
	}

	if err := l.readEpochsLocked(l.end.Load()); err != nil {
		return err
	}
	l.epochs.truncateStart(l.start.Load())
	return l.checkLatestEpochLocked()
}

// readEpochsLocked reads the checkpoint file's entries for offsets below end. If the file is
// missing or malformed, it reads the headers of all batches below end.
func (l *Log) readEpochsLocked(end int64) error {
	entries, err := readEpochCheckpoint(l.env.FS, l.join(epochCheckpointName))
	switch {
	case err == nil:
		l.epochs.entries = entries
		l.epochs.onDisk = true
		l.epochs.dirty = false
		l.epochs.truncateEnd(end)
		// The batches before the first entry may have epochs that the file lacks.
		if err := l.completeEpochsLocked(end); err != nil {
			return err
		}
	case errors.Is(err, errBadCheckpoint), errors.Is(err, fs.ErrNotExist):
		l.epochs.entries = nil
		l.epochs.onDisk = errors.Is(err, errBadCheckpoint)
		if err := l.rebuildEpochsLocked(end); err != nil {
			return err
		}
	default:
		return l.storageErr("read epoch checkpoint in", err)
	}

	l.epochs.loaded = true
	return nil
}

// completeEpochsLocked adds the epochs that precede the first checkpointed epoch by reading batch headers. The
// checkpoint can start after the log start if records were deleted and then reappeared after a crash, because the new
// start offset had not been saved yet.
func (l *Log) completeEpochsLocked(end int64) error {
	list := l.segmentList()
	if len(list) == 0 {
		return nil
	}

	known := l.epochs.entries
	if len(known) > 0 {
		end = known[0].start
	}
	if end <= max(list[0].base, l.start.Load(), l.opts.logStart) {
		return nil
	}

	l.epochs.entries = nil
	if err := l.rebuildEpochsLocked(end); err != nil {
		return err
	}
	for _, e := range known {
		l.epochs.assign(e.epoch, e.start)
	}
	return nil
}

// rebuildEpochsLocked adds the epochs of the batches below end to the cache. It skips damaged segments.
func (l *Log) rebuildEpochsLocked(end int64) error {
	for _, seg := range l.segmentList() {
		if seg.base >= end {
			break
		}

		handle, err := l.openLog(seg)
		if errors.Is(err, ErrCorrupt) {
			continue // the segment is marked as damaged
		}
		if err != nil {
			return l.storageErr("open segment in", err)
		}

		err = l.assignEpochsFrom(seg, handle.file, end)
		handle.release()
		if err != nil {
			return err
		}
	}
	return nil
}

// assignEpochsFrom adds the epochs of the batches of seg that start below end to the cache. The caller holds mu.
func (l *Log) assignEpochsFrom(seg *segment, r io.ReaderAt, end int64) error {
	scanner := newHeaderScanner(r, 0, seg.size.Load())
	defer scanner.free()
	for next := seg.base; next < end; {
		header, err := scanner.next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, errBadHeader):
			return l.corruptErr(seg, scanner.pos, next, "invalid batch header")
		case err != nil:
			return l.storageErr("read segment in", err)
		}

		next = header.NextOffset()
		if header.BaseOffset < end {
			l.epochs.assign(header.PartitionLeaderEpoch, header.BaseOffset)
		}
	}
	return nil
}

// epochsToWriteLocked returns the new contents of the checkpoint file, or nil if the file is up to date. Epochs without
// records are omitted: the controller tracks them, and writing them would cost an fsync per idle partition on every
// leadership change.
func (l *Log) epochsToWriteLocked() []byte {
	if !l.epochs.dirty || !l.epochs.loaded {
		return nil
	}

	entries := l.epochs.entries
	if n := len(entries); n > 0 && entries[n-1].start >= l.end.Load() {
		entries = entries[:n-1]
	}
	if len(entries) == 0 && !l.epochs.onDisk {
		return nil
	}

	l.epochs.onDisk = true
	// Sync writes the file without mu. Clearing dirty now, and not after the write, preserves a change that is made in
	// between.
	l.epochs.dirty = len(entries) != len(l.epochs.entries) // an omitted epoch must be written once it has records
	return encodeEpochs(entries)
}

// encodeEpochs returns a checkpoint file: the version 0, the number of entries, and then a line with each epoch and its start offset.
func encodeEpochs(entries []epochEntry) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "0\n%d\n", len(entries))
	for _, e := range entries {
		fmt.Fprintf(&b, "%d %d\n", e.epoch, e.start)
	}
	return b.Bytes()
}

func readEpochCheckpoint(fsys vfs.FS, path string) ([]epochEntry, error) {
	b, err := vfs.ReadFile(fsys, path, maxCheckpointFile)
	if errors.Is(err, vfs.ErrTooLarge) {
		return nil, errBadCheckpoint
	}
	if err != nil {
		return nil, err
	}
	return parseEpochs(b)
}

// parseEpochs parses a leader epoch checkpoint. It is strict, because a truncated or corrupt file can be rebuilt.
func parseEpochs(b []byte) ([]epochEntry, error) {
	lines := strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
	if len(lines) < 2 || strings.TrimSpace(lines[0]) != "0" {
		return nil, errBadCheckpoint
	}

	n, err := strconv.Atoi(strings.TrimSpace(lines[1]))
	if err != nil || n != len(lines)-2 {
		return nil, errBadCheckpoint
	}

	entries := make([]epochEntry, 0, n)
	for _, line := range lines[2:] {
		fields := strings.Fields(line)
		if len(fields) != 2 {
			return nil, errBadCheckpoint
		}
		epoch, err1 := strconv.ParseInt(fields[0], 10, 32)
		start, err2 := strconv.ParseInt(fields[1], 10, 64)
		if err1 != nil || err2 != nil || epoch < 0 || start < 0 {
			return nil, errBadCheckpoint
		}

		e := epochEntry{int32(epoch), start}
		if k := len(entries); k > 0 && (e.epoch <= entries[k-1].epoch || e.start <= entries[k-1].start) {
			return nil, errBadCheckpoint
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// recordEpochLocked updates the cache for an appended batch.
func (l *Log) recordEpochLocked(h *batch.Header) {
	if last, ok := l.epochs.latest(); !ok || h.PartitionLeaderEpoch > last {
		l.epochs.assign(h.PartitionLeaderEpoch, h.BaseOffset)
	}
}
