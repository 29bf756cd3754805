package commitlog

import (
	"bytes"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestTailReadDoesNotScan verifies that a tailing reader gets new batches without scanning the file, even after the
// log was truncated and has grown again.
func TestTailReadDoesNotScan(t *testing.T) {
	w := newTestEnv(t)
	var reads atomic.Int64
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
		if op == vfstest.OpRead {
			reads.Add(1)
		}
		return nil
	})
	l := w.open()
	offset := int64(0)
	read := func(checks int64) []byte {
		t.Helper()
		before := reads.Load()
		s, err := l.Read(offset, 1<<20, l.EndOffset(), true)
		if err != nil {
			t.Fatal(err)
		}
		if got := reads.Load() - before; got > checks {
			t.Errorf("read at %d accessed the file %d times, want %d", offset, got, checks)
		}
		defer s.Release()
		offset = s.NextOffset
		b, err := s.Bytes()
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	batchOf := func(size int) []byte {
		b := records(2, size, w.nowMs)
		w.append(l, 0, b)
		return b
	}
	batchOf(10)
	read(1)
	for size := range 5 {
		want := append(batchOf(100+size), batchOf(7)...)
		if got := read(0); !bytes.Equal(got, want) {
			t.Errorf("size %d: %d bytes, want %d", size, len(got), len(want))
		}
	}

	// After truncation and different appends, the same offset is at a different position.
	if err := l.TruncateTo(2); err != nil {
		t.Fatal(err)
	}
	for l.EndOffset() < offset {
		batchOf(500)
	}
	want := batchOf(60)
	if got := read(1); !bytes.Equal(got, want) {
		t.Errorf("after truncation: %d bytes, want %d", len(got), len(want))
	}
}
