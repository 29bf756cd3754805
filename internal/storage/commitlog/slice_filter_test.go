package commitlog

import (
	"bytes"
	"io"
	"testing"
	"testing/iotest"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// sparseBatches returns a batch for each character of layout: r has a record, and e is empty.
func sparseBatches(layout string, timestampMs int64) (batches [][]byte) {
	for i, kind := range layout {
		b := records(1, 10, timestampMs)
		batch.SetBaseOffset(b, int64(i))
		batch.SetLeaderEpoch(b, 1)
		if h, _ := batch.ParseHeader(b); kind == 'e' {
			b = batch.AppendEmpty(nil, h)
		}
		batches = append(batches, b)
	}
	return batches
}

// layoutWithoutEmptyBatches describes the first segment like the argument of sparseBatches.
func (w *testEnv) layoutWithoutEmptyBatches(l *Log) (layout string) {
	w.t.Helper()
	s, err := l.Read(0, 1<<20, l.EndOffset(), true)
	w.must(err)
	defer s.Release()
	noRecords := s.OmitEmptyBatches()
	b, err := s.Bytes()
	w.must(err)
	w.must(iotest.TestReader(io.NewSectionReader(&s, 0, int64(s.Len())), b))
	w.must(batch.ForEach(b, func(h batch.Header, raw []byte) error {
		if !batch.CheckCRC(raw) {
			w.t.Errorf("the batch at %d has a wrong CRC", h.BaseOffset)
		}
		if layout == "" && h.BaseOffset != s.FirstOffset {
			w.t.Errorf("the first batch is at %d, but the slice starts at %d", h.BaseOffset, s.FirstOffset)
		}
		layout += string("er"[h.Count])
		return nil
	}))
	if noRecords != (layout == "e") {
		w.t.Errorf("%q is reported with noRecords=%t", layout, noRecords)
	}
	return layout
}

func TestOmitEmptyBatches(t *testing.T) {
	for stored, want := range map[string]string{"rr": "rr", "e": "e", "eee": "e", "eerr": "rr", "ree": "re", "erreereree": "rrrre"} {
		w := newTestEnv(t)
		l := w.open()
		_, err := l.AppendAsFollower(bytes.Join(sparseBatches(stored, w.nowMs), nil))
		w.must(err)
		if got := w.layoutWithoutEmptyBatches(l); got != want {
			t.Errorf("%q became %q, want %q", stored, got, want)
		}
	}
}

func TestEverySegmentKnowsOfItsEmptyBatches(t *testing.T) {
	copied := func(w *testEnv) *Log {
		l := w.open()
		_, err := l.AppendAsFollower(bytes.Join(sparseBatches("reer", w.nowMs), nil))
		w.must(err)
		return l
	}
	for name, prepare := range map[string]func(w *testEnv) *Log{
		"compacted": func(w *testEnv) *Log {
			l := w.open()
			for i, key := range []string{"a", "b", "b", "b"} {
				w.append(l, int32(i/2), keyed(w.nowMs, put(key, "v")))
			}
			w.roll(l)
			w.compact(l, 0)
			return l
		},
		"reopened": func(w *testEnv) *Log {
			w.must(copied(w).Close(true))
			return w.open(cleanAt(4))
		},
		"recovered": func(w *testEnv) *Log {
			w.must(copied(w).Close(true))
			return w.open(recoveryPoint(0))
		},
		"moved": func(w *testEnv) *Log {
			l := copied(w)
			w.must(w.takeOver(w.future(l)))
			return l
		},
		"downloaded": func(w *testEnv) *Log {
			l := w.open(recoveryPoint(0))
			w.must(l.RestoreIfEmpty(1, 0, RemoteState{Offset: 4, Epochs: []EpochEntry{{1, 0}}}))
			w.must(l.Prepend(&Prefix{End: 4, Batches: sparseBatches("reer", w.nowMs)}))
			return l
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			w.cfg.Compact = name == "compacted"
			l := prepare(w)
			for range 2 { // only the first read verifies the segment
				if got := w.layoutWithoutEmptyBatches(l); got != "rr" {
					t.Errorf("got %q", got)
				}
			}
		})
	}
}

func TestOrdinarySegmentIsNotSearchedForEmptyBatches(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 0, records(1, 10, w.nowMs))
	s := Slice{seg: l.segmentList()[0], size: 100} // it has no file, so a read would panic
	if s.OmitEmptyBatches() || s.Len() != 100 {
		t.Errorf("the slice has changed: %+v", s)
	}
}
