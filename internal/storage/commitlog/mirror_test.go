package commitlog

import (
	"bytes"
	"math"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

func mirroredAt(offset int64) []byte {
	b := records(2, 10, 1000)
	batch.SetBaseOffset(b, offset)
	return b
}

func TestMirroredGapsAreNotCorruption(t *testing.T) {
	for _, offsets := range [][]int64{{0, 7, 900}, {5, 1 << 30}, {1 << 33, 1<<33 + 2}, {0, 1 << 31, 1 << 34}} {
		for _, flushed := range []bool{false, true} {
			w := newTestEnv(t)
			verifying := func(o *Options) { o.VerifyFiles = true }
			l := w.open(verifying)
			for _, offset := range offsets {
				if end, err := l.AppendMirrored(3, mirroredAt(offset)); err != nil || end != offset+2 {
					t.Fatalf("append at %d ends at %d: %v", offset, end, err)
				}
			}
			if flushed {
				if err := l.Flush(); err != nil {
					t.Fatal(err)
				}
			}
			want, point := readAll(t, l, 0, 1<<20), l.RecoveryPoint()
			if err := l.Close(false); err != nil {
				t.Fatal(err)
			}
			l = w.open(verifying, recoveryPoint(point))
			if err := l.Verify(func(int) bool { return true }); err != nil || !bytes.Equal(readAll(t, l, 0, 1<<20), want) {
				t.Errorf("offsets %v, flushed %v: the log has changed: %v", offsets, flushed, err)
			}
		}
	}
}

func FuzzAppendMirrored(f *testing.F) {
	for _, offset := range []int64{0, 2, 9, -5, 1 << 33, 1 << 60, math.MaxInt64 - 1} {
		f.Add(append(mirroredAt(offset), mirroredAt(offset+5)...))
	}
	h, raw, _, _ := batch.Next(mirroredAt(4))
	marker, _ := batch.ParseHeader(ResetMarker(0))
	h.Attributes = marker.Attributes // a control batch with neither a producer nor a valid key
	f.Add(batch.AppendBatch(mirroredAt(2), h, raw[batch.HeaderSize:], batch.DefaultLevel))
	f.Fuzz(func(t *testing.T, b []byte) {
		l := newTestEnv(t).open()
		if _, err := l.AppendMirrored(3, mirroredAt(0)); err != nil {
			t.Fatal(err)
		}
		if end, err := l.AppendMirrored(3, bytes.Clone(b)); end < 2 {
			t.Fatalf("the log ends at %d, want at least 2 (error %v)", end, err)
		} else if err != nil && l.next != 2 {
			t.Fatalf("the next offset is %d, want 2 after the error %v", l.next, err)
		}
		if _, err := l.AppendReset(4); err != nil {
			t.Fatal(err)
		}
		if err := l.Verify(func(int) bool { return true }); err != nil {
			t.Fatal(err)
		}
	})
}
