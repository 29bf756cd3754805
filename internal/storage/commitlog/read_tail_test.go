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

// With fsync or followers, a consumer's bound is below the log end, at an offset up to which the journal or a follower has read.
func TestTailReadBelowTheLogEndDoesNotReadTheFile(t *testing.T) {
	w := newTestEnv(t)
	var reads atomic.Int64
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
		if op == vfstest.OpRead {
			reads.Add(1)
		}
		return nil
	})
	l := w.open()
	read := func(offset, bound int64) []byte {
		t.Helper()
		s, err := l.Read(offset, 1<<20, bound, true)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Release()
		b, err := s.Bytes()
		if err != nil || s.NextOffset != bound {
			t.Fatalf("the read from %d to %d ended at %d: %v", offset, bound, s.NextOffset, err)
		}
		return b
	}

	var journaled, consumed int64
	var committed []byte
	for round := range 50 { // the cache overflows several times
		w.append(l, 0, records(2, 200+round, w.nowMs))
		before := reads.Load()
		if got := read(consumed, journaled); !bytes.Equal(got, committed) {
			t.Fatalf("round %d: the consumer got %d bytes, want %d", round, len(got), len(committed))
		}
		consumed = journaled
		committed, journaled = read(journaled, l.EndOffset()), l.EndOffset()
		if got := reads.Load() - before; got > 0 && round > 2 {
			t.Fatalf("round %d read the file %d times", round, got)
		}
	}
}
