package commitlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/vfs"
)

// verifyBytes is the size of one read.
const verifyBytes = 1 << 20

// Verify reads the whole log and checks the CRC and order of every batch and the start of
// every segment. Recovery does less, because it trusts flushed data. The error joins an ErrCorrupt for
// each corrupt segment; it is nil for a log that is truncated, closed or deleted in the meantime. An
// intact log that is not loaded stays so.
//
// After each read it calls pause with the number of bytes; false ends Verify.
func (l *Log) Verify(pause func(n int) bool) error {
	if !l.loaded.Load() && l.verifyUnloaded(pause) {
		return nil
	}
	if err := l.Load(); errors.Is(err, ErrClosed) {
		return nil
	} else if err != nil {
		return err
	}
	cuts := l.truncations.Load()
	v := verification{l: l, pause: pause}
	list := l.segmentList()
	var corrupt []error
	for i, s := range list {
		end, active, size := l.tail()
		if s != active {
			if size = s.size.Load(); i+1 < len(list) {
				end = list[i+1].base
			}
		}
		err := v.segment(s, size, end)
		switch {
		case errors.Is(err, fs.ErrNotExist): // deleted in the meantime
		case errors.Is(err, errVerified), errors.Is(err, ErrClosed), errors.Is(err, ErrCorrupt) && cuts != l.truncations.Load():
			return nil
		case errors.Is(err, ErrCorrupt):
			corrupt = append(corrupt, err)
			v.epoch = 0 // it may be the corrupt field
		case err != nil:
			return errors.Join(append(corrupt, err)...)
		}
	}
	return errors.Join(corrupt...)
}

// verifyUnloaded checks the files of a log without loading it, and reports whether Verify can end. It
// takes no lock, so what it rejects has to be checked again.
func (l *Log) verifyUnloaded(pause func(n int) bool) (done bool) {
	entries, err := l.readDir()
	if err != nil {
		return false
	}
	var list []*segment
	for _, e := range entries {
		if base, suffix, ok := parseOffsetName(e.Name()); ok && suffix == logSuffix {
			fi, err := e.Info()
			if err != nil {
				return false
			}
			list = append(list, newSegment(base, fi.Size()))
		}
	}
	v := verification{l: l, pause: pause}
	for i, s := range list {
		end := int64(math.MaxInt64)
		if i+1 < len(list) {
			end = list[i+1].base
		}
		err := v.segment(s, s.size.Load(), end)
		l.closeSegment(s)
		if err != nil {
			return errors.Is(err, errVerified)
		}
	}
	return true
}

// errVerified ends a verification early.
var errVerified = errors.New("verification has ended")

// verification is the state of a Verify.
type verification struct {
	l     *Log
	pause func(n int) bool
	buf   []byte
	epoch int32 // of the last batch
}

// segment checks the first size bytes of a segment, whose batches must not reach beyond the
// offset end.
func (v *verification) segment(s *segment, size, end int64) error {
	h, err := v.l.openLog(s)
	if err != nil {
		return v.l.storage("open segment in", err)
	}
	defer h.release()
	next, want := s.base, int64(verifyBytes)
	for pos := int64(0); pos < size; {
		b, err := v.readAt(h.f, pos, min(want, size-pos))
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return v.l.corrupt(s, pos, next, "the file is shorter than it was")
		}
		if err != nil {
			return v.l.storage("read segment in", err)
		}
		n, to, reason := v.run(b, s.base, next)
		want = verifyBytes
		if n == 0 && reason == "" { // a batch that is larger than the buffer
			if want = need(b); pos+want > size || want <= int64(len(b)) {
				reason = "no valid batch follows"
			}
		}
		if reason == "" && to > end {
			reason = fmt.Sprintf("a batch reaches up to %d, and %d follows", to, end)
		}
		if reason != "" {
			return v.l.corrupt(s, pos+int64(n), to, reason)
		}
		next, pos = to, pos+int64(n)
		if !v.pause(n) {
			return errVerified
		}
	}
	return nil
}

func (v *verification) readAt(r io.ReaderAt, pos, n int64) ([]byte, error) {
	if int64(cap(v.buf)) < n {
		v.buf = make([]byte, n)
	}
	return v.buf[:n], vfs.ReadFull(r, v.buf[:n], pos)
}

// need returns the size of the batch at the beginning of b, 0 if there is none.
func need(b []byte) int64 {
	h, err := batch.ParseHeader(b)
	if err != nil {
		return 0
	}
	return int64(h.Size())
}

// run checks the whole batches in b. It returns their size, the offset after them, and what is
// wrong with the next batch, or "".
func (v *verification) run(b []byte, base, next int64) (n int, end int64, reason string) {
	for len(b)-n >= batch.HeaderSize {
		h, raw, _, err := batch.Next(b[n:])
		switch {
		case err != nil && need(b[n:]) > int64(len(b)-n):
			return n, next, "" // the buffer ends inside it
		case err != nil:
			return n, next, err.Error()
		case checkOrder(base, next, &h) != nil:
			return n, next, fmt.Sprintf("batch offset %d of leader epoch %d, expected offset %d", h.BaseOffset, h.PartitionLeaderEpoch, next)
		case h.PartitionLeaderEpoch >= 0 && h.PartitionLeaderEpoch < v.epoch:
			return n, next, fmt.Sprintf("leader epoch %d after %d", h.PartitionLeaderEpoch, v.epoch)
		case !batch.CheckCRC(raw):
			return n, next, "CRC mismatch"
		}
		n, next, v.epoch = n+len(raw), h.NextOffset(), max(v.epoch, h.PartitionLeaderEpoch)
	}
	return n, next, ""
}
