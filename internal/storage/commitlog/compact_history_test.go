package commitlog

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// TestKAFKA7322RetentionDuringCompactionRestoresNoRecords deletes segments by retention while they are being compacted.
// The compaction must detect this, and no deleted record may reappear.
func TestKAFKA7322RetentionDuringCompactionRestoresNoRecords(t *testing.T) {
	for _, tc := range []struct {
		name string
		act  func(w *testEnv, l *Log) error
	}{
		{"retention", func(w *testEnv, l *Log) error {
			cfg := w.cfg
			cfg.Delete, cfg.RetentionBytes = true, 0
			l.SetConfig(&cfg)
			done, err := l.EnforceRetention(w.nowMs, l.EndOffset())
			if len(done.Deleted) == 0 {
				t.Error("nothing was deleted")
			}
			return err
		}},
		{"truncation", func(_ *testEnv, l *Log) error { return l.TruncateTo(2) }},
		{"start over", func(_ *testEnv, l *Log) error { return l.TruncateFullyAndStartAt(100) }},
		{"close", func(_ *testEnv, l *Log) error { return l.Close(true) }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newCompactEnv(t)
			l := w.open()
			for i := range 30 {
				w.append(l, 1, keyed(w.nowMs, put("a", fmt.Sprint(i))))
			}
			w.roll(l)
			d, err := l.CleanableRange(Unknown, l.EndOffset(), w.nowMs)
			if err != nil {
				t.Fatal(err)
			}
			acted := false
			c := NewCompactor(CompactorOptions{MapBytes: 1 << 16, MapLoad: 0.9, Pace: func(int) error {
				if acted {
					return nil
				}
				acted = true
				return tc.act(w, l)
			}})
			start := l.StartOffset()
			_, err = c.Compact(l, d, w.nowMs)
			if tc.name == "close" {
				if !errors.Is(err, ErrClosed) {
					t.Fatal(err)
				}
				return
			}
			if !errors.Is(err, ErrSegmentsChanged) {
				t.Fatal(err)
			}
			if err := l.Check(); err != nil {
				t.Fatal(err)
			}
			start = max(start, l.StartOffset())
			end := l.EndOffset()
			if err := l.Close(true); err != nil {
				t.Fatal(err)
			}
			l = w.open(func(o *Options) { o.CleanShutdown, o.RecoveryPoint, o.LogStartOffset = true, end, start })
			if l.StartOffset() != start || l.EndOffset() != end {
				t.Fatalf("[%d, %d) became [%d, %d)", start, end, l.StartOffset(), l.EndOffset())
			}
			if err := l.Check(); err != nil {
				t.Fatal(err)
			}
			w.compact(l, Unknown)
		})
	}
}

// TestKAFKA9826CompactionHandlesLogStartInActiveSegment verifies compaction after DeleteRecords moves the log start
// offset, and with it the first dirty offset, into the active segment or into a batch.
func TestKAFKA9826CompactionHandlesLogStartInActiveSegment(t *testing.T) {
	for start := int64(1); start <= 9; start++ {
		w := newCompactEnv(t)
		l := w.open()
		w.append(l, 1, keyed(w.nowMs, put("a", "1"), put("b", "1"), put("a", "2")))
		w.roll(l)
		w.append(l, 1, keyed(w.nowMs, put("b", "2"), put("a", "3"), put("c", "1")))
		w.roll(l)
		w.append(l, 1, keyed(w.nowMs, put("a", "4"), put("b", "3"), put("c", "2")))
		if err := l.AdvanceStartOffset(start); err != nil {
			t.Fatal(err)
		}
		d, err := l.CleanableRange(Unknown, 9, w.nowMs)
		if err != nil {
			t.Fatalf("start %d: cleanable range: %v", start, err)
		}
		if d.From != start {
			t.Fatalf("start %d: the range begins at %d, want the start offset", start, d.From)
		}
		if d.To < d.From {
			t.Fatalf("start %d: the range [%d, %d) ends before it begins", start, d.From, d.To)
		}
		if d.DirtyBytes < 0 {
			t.Fatalf("start %d: got %d dirty bytes, want at least 0", start, d.DirtyBytes)
		}
		if start > 6 && d.DirtyBytes != 0 {
			t.Fatalf("start %d: got %d dirty bytes, want 0", start, d.DirtyBytes)
		}
		w.compact(l, Unknown)
		state := map[string]string{}
		_ = batch.ForEach(readAll(t, l, start, 1<<20), func(_ batch.Header, raw []byte) error {
			r, err := batch.NewReader(raw, 1<<20)
			for err == nil && r.Next() {
				if r.Record().Offset >= start {
					state[string(r.Record().Key)] = string(r.Record().Value)
				}
			}
			return err
		})
		want := map[string]string{"a": "4", "b": "3", "c": "2"}
		for key, at := range map[string]int64{"a": 6, "b": 7, "c": 8} {
			if at < start {
				delete(want, key)
			}
		}
		if fmt.Sprint(state) != fmt.Sprint(want) {
			t.Errorf("start %d: %v, want %v", start, state, want)
		}
	}
}

// TestKAFKA3330CompactionHandlesCheckpointAboveTruncatedLog verifies compaction when the cleaner's checkpoint is above
// the end of a truncated log, or above records appended after the truncation.
func TestKAFKA3330CompactionHandlesCheckpointAboveTruncatedLog(t *testing.T) {
	w := newCompactEnv(t)
	l := w.open()
	for i := range 20 {
		w.append(l, 1, keyed(w.nowMs, put(fmt.Sprint("k", i%4), fmt.Sprint(i))))
	}
	w.roll(l)
	done := w.compact(l, Unknown)
	if done.Next != 20 {
		t.Fatalf("%+v", done)
	}
	if err := l.TruncateTo(18); err != nil {
		t.Fatal(err)
	}
	if d, err := l.CleanableRange(done.Next, l.EndOffset(), w.nowMs); err != nil {
		t.Fatalf("after the truncation: cleanable range: %v", err)
	} else if !d.Reset {
		t.Fatal("after the truncation: the checkpoint was not reset")
	} else if d.From != 18 {
		t.Fatalf("after the truncation: the first dirty offset is %v, want 18", d.From)
	}
	for i := range 9 {
		w.append(l, 2, keyed(w.nowMs, put("k2", fmt.Sprint("new ", i))))
	}
	w.roll(l)
	w.compact(l, done.Next) // as if the checkpoint had never been lowered
	wantContent(t, l, "16 k0=16", "17 k1=17", "26 k2=new 8")
	// The truncation point is not persisted across a restart, but a checkpoint above the log end offset is ignored.
	end := l.EndOffset()
	if err := l.Close(true); err != nil {
		t.Fatal(err)
	}
	l = w.open(cleanAt(end))
	if d, err := l.CleanableRange(end+1, end, w.nowMs); err != nil {
		t.Fatalf("after the restart: cleanable range: %v", err)
	} else if !d.Reset {
		t.Fatal("after the restart: the checkpoint was not reset")
	} else if d.From != 0 {
		t.Fatalf("after the restart: the first dirty offset is %v, want 0", d.From)
	}
}

// TestFullMapKeepsAbortedTransactions verifies that the index entry of an aborted transaction is retained if the key
// map fills up earlier in the same segment.
func TestFullMapKeepsAbortedTransactions(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.SegmentBytes = 1 << 20
	l := w.open()
	for i := range 9 {
		w.append(l, 1, keyed(w.nowMs, put(fmt.Sprint("k", i), "v")))
	}
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 5, 0, 0, true
	w.append(l, 1, batchOf(o, w.nowMs, put("k0", "aborted")))
	if _, err := l.Append(1, batch.BuildMarker(5, 0, batch.EndTxnMarker{}, w.nowMs), AppendCheck{Origin: Coordinator}); err != nil {
		t.Fatal(err)
	}
	w.append(l, 1, keyed(w.nowMs, put("k1", "w")))
	w.roll(l)
	d, err := l.CleanableRange(Unknown, l.EndOffset(), w.nowMs)
	if err != nil {
		t.Fatal(err)
	}
	c := NewCompactor(CompactorOptions{MapBytes: 8 * keySlotSize, MapLoad: 0.9})
	for _, want := range []int64{7, 12} {
		done, err := c.Compact(l, d, w.nowMs)
		if err != nil || done.Next != want {
			t.Fatalf("%+v %v", done, err)
		}
		d.From = done.Next
		state, err := replayCommitted(l, l.EndOffset(), func(int64, int32, kv) error { return nil })
		if err != nil {
			t.Fatalf("compacted to %d: replay: %v", want, err)
		}
		if state["k0"] != "v" {
			t.Fatalf("compacted to %d: k0 is %q, want v", want, state["k0"])
		}
		if state["k1"] != "w" {
			t.Fatalf("compacted to %d: k1 is %q, want w", want, state["k1"])
		}
		if len(state) != 9 {
			t.Fatalf("compacted to %d: got the state %v, want 9 keys", want, state)
		}
	}
}

// TestCompactUnderLoad appends, reads, searches and deletes while the log is repeatedly
// compacted.
func TestCompactUnderLoad(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.SegmentBytes = 2000
	l := w.open()
	done := make(chan struct{})
	var wg sync.WaitGroup
	read := func(look func(offset int64) (int64, error)) {
		wg.Go(func() {
			offset := int64(0)
			for {
				select {
				case <-done:
					return
				default:
				}
				next, err := look(offset)
				if err != nil {
					t.Errorf("at %d: %v", offset, err)
					return
				}
				if offset = next; offset >= l.EndOffset() {
					offset = l.StartOffset()
				}
			}
		})
	}
	for range 2 {
		read(func(offset int64) (int64, error) {
			s, err := l.Read(offset, 700, l.EndOffset(), true)
			if errors.Is(err, ErrOffsetOutOfRange) {
				return l.StartOffset(), nil
			}
			if err != nil {
				return 0, err
			}
			defer s.Release()
			b, err := s.Bytes()
			if err != nil {
				return 0, err
			}
			return max(s.NextOffset, offset+1), batch.ForEach(b, func(_ batch.Header, raw []byte) error {
				if !batch.CheckCRC(raw) {
					return errors.New("CRC mismatch")
				}
				return nil
			})
		})
	}
	read(func(offset int64) (int64, error) {
		if _, _, err := l.OffsetForTime(w.nowMs + offset); err != nil {
			return 0, err
		}
		if _, _, err := l.MaxTimestamp(); err != nil {
			return 0, err
		}
		_, err := l.AbortedTxns(offset, offset+100)
		return offset + 7, err
	})
	checkpoint := Unknown
	for i := range 3000 {
		raw := keyed(w.nowMs+int64(i), put(fmt.Sprint("k", i%20), fmt.Sprint(i)))
		if _, err := l.Append(1, raw, AppendCheck{}); err != nil {
			t.Fatal(err)
		}
		if i%100 == 99 {
			if err := l.Sync(); err != nil {
				t.Fatal(err)
			}
			out, err := tryCompact(l, checkpoint, w.nowMs)
			if err != nil {
				t.Fatal(err)
			}
			checkpoint = out.Next
			if err := l.Quiesce(); err != nil {
				t.Fatal(err)
			}
		}
	}
	close(done)
	wg.Wait()
	if err := l.Check(); err != nil {
		t.Fatal(err)
	}
	if l.Size() > 3*w.cfg.SegmentBytes {
		t.Fatalf("%d bytes are left", l.Size())
	}
}
