package commitlog

import (
	"errors"
	"io"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// maxControlBatch limits the size of a control batch that is read. Markers are smaller than 100 bytes.
const maxControlBatch = 1 << 20

// loadProducersLocked loads the producer state from the latest snapshot and the batches after it.
func (l *Log) loadProducersLocked() error {
	if err := l.loadLocked(); err != nil || l.producers != nil {
		return err
	}

	state, from, err := l.newestSnapshotLocked()
	if err != nil {
		return err
	}
	if err := l.replayProducers(state, from); err != nil {
		l.unreplicatedTxns = nil // the replay has added to it
		return err
	}

	l.producers = state
	l.chargeProducersLocked()
	l.updateTxnStateLocked()
	return nil
}

// replayProducers applies the batches at or after offset from to state.
func (l *Log) replayProducers(state *producers, from int64) error {
	r := replay{l: l, state: state, from: from, completed: func(t completedTxn) { l.unreplicatedTxns = append(l.unreplicatedTxns, t) }}
	list := l.segmentList()
	for i := max(segmentFor(list, from), 0); i < len(list); i++ {
		pos, err := l.scanStart(list[i], from)
		if err != nil {
			return err
		}
		if err := r.replaySegment(list[i], pos); err != nil {
			return err
		}
	}
	return nil
}

// producersBefore returns the latest readable producer snapshot at or before offset, and the offset of that snapshot. It
// ignores those before the first segment.
func (l *Log) producersBefore(offset int64) (*producers, int64, error) {
	entries, err := l.readDir()
	if err != nil {
		return nil, 0, err
	}

	// The entries are sorted by name, which is also by offset.
	for i := len(entries) - 1; i >= 0; i-- {
		off, suffix, ok := parseOffsetName(entries[i].Name())
		if !ok || suffix != snapshotSuffix || off > offset {
			continue
		}
		if list := l.segmentList(); len(list) > 0 && off < list[0].base {
			break // the markers that followed the snapshot may have been deleted, which would leave its transactions open forever
		}

		b, err := vfs.ReadFile(l.env.FS, l.path(off, snapshotSuffix), maxSnapshotFile)
		if err != nil {
			continue // the caller replays from an older snapshot, or from the first segment
		}
		if state, err := l.decodeSnapshot(off, b); err == nil {
			return state, off, nil
		}
	}
	return newProducers(l.env.maxProducers()), Unknown, nil
}

// replay applies batches from the log to a producer state.
type replay struct {
	l         *Log
	state     *producers
	from      int64                // batches below this offset are already applied
	completed func(t completedTxn) // called for each marker, if set
}

// replaySegment replays seg starting at the batch boundary pos.
func (r *replay) replaySegment(seg *segment, pos int64) error {
	l := r.l
	handle, err := l.openLog(seg)
	if e := seg.damage.Load(); err != nil && e != nil && e.End <= l.start.Load() {
		// The records were deleted. Any transaction that was open may have ended among them.
		*r.state = *newProducers(r.state.max)
		return nil
	}

	if err != nil {
		return l.storageErr("open segment in", err)
	}
	defer handle.release()

	scanner := newHeaderScanner(handle.file, pos, seg.size.Load())
	defer scanner.free()
	for {
		at := scanner.pos
		header, err := scanner.next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, errBadHeader):
			return l.corruptErr(seg, at, seg.base, "invalid batch header")
		case err != nil:
			return l.storageErr("read segment in", err)
		}

		if header.BaseOffset < r.from || !header.HasProducerID() {
			continue
		}
		if err := r.replayBatch(seg, handle.file, &header, at); err != nil {
			return err
		}
	}
}

// replayBatch applies one batch that has a producer ID. It reads the batch at position pos of f only if it is a control batch.
func (r *replay) replayBatch(seg *segment, f io.ReaderAt, header *batch.Header, pos int64) error {
	if !header.IsControl() {
		r.state.update(header)
		return nil
	}

	if header.Size() > maxControlBatch {
		return r.l.corruptErr(seg, pos, header.BaseOffset, "control batch too large")
	}
	b := make([]byte, header.Size())
	if err := vfs.ReadFull(f, b, pos); err != nil {
		return r.l.storageErr("read segment in", err)
	}

	// A single bit tells a commit from an abort.
	if !batch.CheckCRC(b) {
		return r.l.corruptErr(seg, pos, header.BaseOffset, "CRC mismatch")
	}

	marker, timestampMs, ok, err := batch.ParseMarker(b)
	if err != nil {
		return r.l.corruptErr(seg, pos, header.BaseOffset, err.Error())
	}
	if !ok {
		return nil
	}

	if t, ok := r.state.complete(header, marker, timestampMs); ok && r.completed != nil {
		r.completed(t)
	}
	return nil
}
