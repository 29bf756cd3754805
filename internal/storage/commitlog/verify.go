package commitlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// verifyBytes is the size of each read during verification.
const verifyBytes = 1 << 20

// Verify reads the whole log and checks the CRC and order of every batch and the base offset of every segment. This
// goes further than recovery, which trusts flushed data. The returned error joins one ErrCorrupt per corrupt segment.
// It is nil if the log is truncated, closed or deleted concurrently. An intact log that is unloaded stays unloaded.
//
// After each read, Verify calls pause with the number of bytes verified, and stops if it returns false.
func (l *Log) Verify(pause func(n int) bool) error {
	if !l.loaded.Load() && l.verifyUnloaded(pause) {
		return nil
	}

	if err := l.Load(); errors.Is(err, ErrClosed) {
		return nil
	} else if err != nil {
		return err
	}
	if err := l.CheckFiles(); errors.Is(err, ErrStorage) { // damaged segments are reported below
		return err
	}

	truncations := l.truncations.Load()
	verifier := verification{l: l, pause: pause}
	list := l.segmentList()
	var corrupt []error
	for i, seg := range list {
		end, active, size := l.tail()
		if seg != active {
			size = seg.size.Load()
			if i+1 < len(list) {
				end = list[i+1].base
			}
		}

		err := verifier.verifySegment(seg, size, end)
		switch {
		case errors.Is(err, fs.ErrNotExist): // deleted concurrently
		case errors.Is(err, errVerifyStopped), errors.Is(err, ErrClosed):
			return nil
		case errors.Is(err, ErrCorrupt) && truncations != l.truncations.Load():
			return nil // a truncation makes intact batches look corrupt
		case errors.Is(err, ErrCorrupt):
			corrupt = append(corrupt, err)
			verifier.epoch = 0 // the epoch itself may be corrupt
		case err != nil:
			return errors.Join(append(corrupt, err)...)
		}
	}
	return errors.Join(corrupt...)
}

// verifyUnloaded verifies the files of a log without loading it, and reports whether Verify is done. It takes no lock,
// so any error it finds must be confirmed on the loaded log.
func (l *Log) verifyUnloaded(pause func(n int) bool) (done bool) {
	entries, err := l.readDir()
	if err != nil {
		return false
	}

	var list []*segment
	for _, e := range entries {
		if base, suffix, ok := parseOffsetName(e.Name()); ok && suffix == logSuffix {
			info, err := e.Info()
			if err != nil {
				return false
			}
			list = append(list, newSegment(base, info.Size()))
		}
	}
	if !l.matchesManifest(entries, list) {
		return false
	}

	verifier := verification{l: l, pause: pause}
	for i, seg := range list {
		end := int64(math.MaxInt64)
		if i+1 < len(list) {
			end = list[i+1].base
		}
		err := verifier.verifySegment(seg, seg.size.Load(), end)
		l.closeSegment(seg)
		if err != nil {
			return errors.Is(err, errVerifyStopped)
		}
	}
	return true
}

// errVerifyStopped ends a verification early.
var errVerifyStopped = errors.New("verification stopped")

// verification holds the state of a Verify call.
type verification struct {
	l     *Log
	pause func(n int) bool
	buf   []byte
	epoch int32 // leader epoch of the last batch
}

// verifySegment verifies the first size bytes of seg, whose batches must not extend beyond offset end.
func (v *verification) verifySegment(seg *segment, size, end int64) error {
	handle, err := v.l.openLog(seg)
	if err != nil {
		return v.l.storageErr("open segment in", err)
	}
	defer handle.release()

	next := seg.base
	want := int64(verifyBytes) // size of the next read
	for pos := int64(0); pos < size; {
		b, err := v.readAt(handle.file, pos, min(want, size-pos))
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return v.l.corruptErr(seg, pos, next, "file is shorter than expected")
		}
		if err != nil {
			return v.l.storageErr("read segment in", err)
		}

		validBytes, to, reason := v.verifyBatches(b, seg.base, next)
		want = verifyBytes
		if validBytes == 0 && reason == "" { // the batch is larger than the buffer
			want = peekBatchSize(b)
			if pos+want > size || want <= int64(len(b)) {
				reason = "invalid batch header"
			}
		}
		if reason == "" && to > end {
			reason = fmt.Sprintf("batch ends at offset %d, beyond the segment's end offset %d", to, end)
		}
		if reason != "" {
			return v.l.corruptErr(seg, pos+int64(validBytes), to, reason)
		}

		next = to
		pos += int64(validBytes)
		if !v.pause(validBytes) {
			return errVerifyStopped
		}
	}
	return nil
}

// readAt returns n bytes at pos, which are valid until the next call.
func (v *verification) readAt(r io.ReaderAt, pos, n int64) ([]byte, error) {
	if int64(cap(v.buf)) < n {
		v.buf = make([]byte, n)
	}
	return v.buf[:n], vfs.ReadFull(r, v.buf[:n], pos)
}

// peekBatchSize returns the size of the batch at the beginning of b, 0 if there is none.
func peekBatchSize(b []byte) int64 {
	h, err := batch.ParseHeader(b)
	if err != nil {
		return 0
	}
	return int64(h.Size())
}

// verifyBatches verifies the complete batches in b. It returns the size of the valid ones, the offset after them, and the reason
// why the next batch is invalid, if any.
func (v *verification) verifyBatches(b []byte, base, next int64) (validBytes int, end int64, reason string) {
	for len(b)-validBytes >= batch.HeaderSize {
		header, raw, _, err := batch.Next(b[validBytes:])
		switch {
		case err != nil && peekBatchSize(b[validBytes:]) > int64(len(b)-validBytes):
			return validBytes, next, "" // the batch extends past the buffer
		case err != nil:
			return validBytes, next, err.Error()
		case checkOrder(base, next, &header) != nil:
			return validBytes, next, fmt.Sprintf("batch has offset %d and leader epoch %d, expected offset %d",
				header.BaseOffset, header.PartitionLeaderEpoch, next)
		case header.PartitionLeaderEpoch >= 0 && header.PartitionLeaderEpoch < v.epoch:
			return validBytes, next, fmt.Sprintf("leader epoch %d follows epoch %d", header.PartitionLeaderEpoch, v.epoch)
		case !batch.CheckCRC(raw):
			return validBytes, next, "CRC mismatch"
		}

		validBytes += len(raw)
		next = header.NextOffset()
		v.epoch = max(v.epoch, header.PartitionLeaderEpoch)
	}
	return validBytes, next, ""
}
