package commitlog

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// abort appends a transaction of one record and its abort marker.
func (w *testEnv) abort(l *Log, producer int64) {
	w.t.Helper()
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = producer, 0, 0, true
	w.append(l, 1, batchOf(o, w.nowMs, put("k", "aborted")))
	if _, err := l.Append(1, batch.BuildMarker(producer, 0, batch.EndTxnMarker{}, w.nowMs), AppendCheck{Origin: Coordinator}); err != nil {
		w.t.Fatal(err)
	}
}

// TestReadCommittedIsConsistent runs each operation that replaces segments in the middle of a read,
// unless the read's lock would make it wait. The reader then gets the aborted record together with
// its transaction, or an error.
func TestReadCommittedIsConsistent(t *testing.T) {
	retain := func(w *testEnv, l *Log) error { _, err := l.EnforceRetention(w.nowMs, l.EndOffset()); return err }
	for name, change := range map[string]func(w *testEnv, l *Log) error{
		"retention": func(w *testEnv, l *Log) error {
			cfg := w.cfg
			cfg.Delete, cfg.RetentionBytes = true, 0
			l.SetConfig(&cfg)
			return retain(w, l)
		},
		"DeleteRecords": func(w *testEnv, l *Log) error { return errors.Join(l.AdvanceStartOffset(3), retain(w, l)) },
		"compaction": func(w *testEnv, l *Log) error {
			l.ExpireProducers(0)
			l.ExpireProducers(1 << 40)
			for i := range 3 {
				w.nowMs += w.cfg.DeleteRetentionMs + 1
				w.append(l, 1, keyed(w.nowMs, put("other", string(rune('a'+i)))))
				w.roll(l)
				w.compact(l, Unknown)
			}
			return nil
		},
		"truncation":      func(_ *testEnv, l *Log) error { return l.TruncateTo(1) },
		"full truncation": func(_ *testEnv, l *Log) error { return l.TruncateFullyAndStartAt(10) },
		"directory move":  func(w *testEnv, l *Log) error { return w.takeOver(w.future(l)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newCompactEnv(t)
			var l *Log
			armed, changed := false, false
			run := func() {
				changed = true
				if err := change(w, l); err != nil {
					t.Fatal(err)
				}
			}
			w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
				if armed && !changed && op == vfstest.OpRead && strings.HasSuffix(name, logSuffix) && l.layoutMu.TryLock() {
					l.layoutMu.Unlock()
					run()
				}
				return nil
			})
			l = w.open()
			w.abort(l, 7)
			w.append(l, 1, keyed(w.nowMs, put("other", "v")))
			w.roll(l)
			if _, err := l.LastStableOffset(3); err != nil {
				t.Fatal(err)
			}
			armed = true
			s, aborted, err := l.ReadCommitted(0, 1<<20, 3, true)
			if err != nil {
				t.Fatalf("read: %v", err)
			}
			if s.FirstOffset != 0 {
				t.Fatalf("first offset is %v, want 0", s.FirstOffset)
			}
			if s.Len() == 0 {
				t.Fatal("read no bytes")
			}
			if len(aborted) != 1 || aborted[0].ProducerID != 7 {
				t.Fatalf("got the aborted transactions %+v, want one of producer 7", aborted)
			}
			defer s.Release()
			if !changed {
				run()
			}
			if _, err := s.Bytes(); err != nil && !(name == "truncation" && errors.Is(err, ErrTruncated)) {
				t.Errorf("reading the slice afterwards: %v", err)
			}
		})
	}
}

// TestSliceRejectsReplacedBytes verifies that reading a slice fails after the log was truncated and has grown again. A
// response is sent some time after it is built, and by then the range may hold different batches.
func TestSliceRejectsReplacedBytes(t *testing.T) {
	for _, to := range []int64{0, 1} {
		w := newTestEnv(t)
		l := w.open()
		for range 4 {
			w.append(l, 1, records(1, 10, w.nowMs))
		}
		s, _, err := l.ReadCommitted(0, 1<<20, 2, true)
		if err != nil {
			t.Fatal(err)
		}
		if err := l.TruncateTo(2); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Bytes(); err != nil {
			t.Errorf("after a truncation beyond the slice: %v", err)
		}
		if err := l.TruncateTo(to); err != nil {
			t.Fatal(err)
		}
		w.abort(l, 7)
		w.abort(l, 8)
		_, copyErr := s.Bytes()
		n, readErr := s.ReadAt(make([]byte, s.Len()), 0)
		if !errors.Is(copyErr, ErrTruncated) {
			t.Errorf("after a truncation to %d: Bytes returned %v, want ErrTruncated", to, copyErr)
		}
		if !errors.Is(readErr, ErrTruncated) {
			t.Errorf("after a truncation to %d: ReadAt returned %v, want ErrTruncated", to, readErr)
		}
		if n != 0 {
			t.Errorf("after a truncation to %d: got %d bytes from ReadAt, want 0", to, n)
		}
		s.Release()
	}
}

// TestReadCommittedAfterTruncation covers a caller whose last stable offset predates a truncation that removed a
// marker.
func TestReadCommittedAfterTruncation(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.abort(l, 7)
	stable, err := l.LastStableOffset(2)
	if err := errors.Join(err, l.TruncateTo(1)); err != nil || stable != 2 {
		t.Fatal(stable, err)
	}
	if s, _, err := l.ReadCommitted(0, 1<<20, stable, true); err != nil || s.Len() > 0 {
		t.Errorf("read %d bytes of an open transaction: %v", s.Len(), err)
	}
}

// TestCloseDuringRead verifies that a read that races with Close neither reports a storage error nor reads the file of
// another log that has reused the directory name.
func TestCloseDuringRead(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		w := newTestEnv(t)
		var during func()
		w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
			if fn := during; fn != nil && op == vfstest.OpOpen {
				during = nil
				fn()
			}
			return nil
		})
		l := w.open()
		w.append(l, 1, records(1, 10, w.nowMs))
		if err := l.Quiesce(); err != nil {
			t.Fatal(err)
		}
		during = func() {
			if err := errors.Join(l.Close(false), w.mem.Rename(testDir, "data/old"), w.mem.MkdirAll(testDir, 0o755)); err != nil {
				t.Fatal(err)
			}
			if replaced {
				w.append(w.open(), 2, records(1, 10, w.nowMs))
			}
		}
		if s, err := l.Read(0, 1<<20, 1, true); !errors.Is(err, ErrClosed) {
			t.Errorf("replaced=%v: %d bytes, %v", replaced, s.Len(), err)
		}
	}
}
