package commitlog

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// newCompactEnv returns a test environment for a compacted topic with tiny segments.
func newCompactEnv(t testing.TB) *testEnv {
	w := newTestEnv(t)
	w.cfg.Compact, w.cfg.Delete = true, false
	w.cfg.SegmentBytes, w.cfg.IndexIntervalBytes, w.cfg.FileDeleteDelayMs = 500, 100, 0
	return w
}

// kv is a record. A nil value is a tombstone.
type kv struct {
	key   string
	value []byte
}

func put(key, value string) kv { return kv{key, []byte(value)} }
func tombstone(key string) kv  { return kv{key: key} }

func batchOf(o batch.BuilderOptions, timestampMs int64, recs ...kv) []byte {
	b := batch.NewBuilder(o)
	for _, r := range recs {
		b.Append(timestampMs, []byte(r.key), r.value)
	}
	return b.Build(nil)
}

func keyed(timestampMs int64, recs ...kv) []byte {
	return batchOf(batch.NoProducer(), timestampMs, recs...)
}

// roll starts a new segment and syncs the log.
func (w *testEnv) roll(l *Log) {
	w.t.Helper()
	l.mu.Lock()
	err := l.checkWritableLocked()
	if err == nil {
		err = l.rollLocked(l.next)
	}
	l.mu.Unlock()
	if err == nil {
		err = l.Sync()
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// compactors pools Compactors, so that the tests reuse them as the cleaner does.
var compactors = sync.Pool{New: func() any { return NewCompactor(CompactorOptions{MapBytes: 1 << 16, MapLoad: 0.9}) }}

// compact compacts the whole cleanable range, starting at checkpoint.
func (w *testEnv) compact(l *Log, checkpoint int64) Compaction {
	w.t.Helper()
	done, err := tryCompact(l, checkpoint, w.nowMs)
	if err != nil {
		w.t.Fatal(err)
	}
	if err := l.Check(); err != nil {
		w.t.Fatalf("after compaction: %v", err)
	}
	return done
}

func tryCompact(l *Log, checkpoint, nowMs int64) (Compaction, error) {
	return tryCompactTo(l, checkpoint, l.EndOffset(), nowMs)
}

func tryCompactTo(l *Log, checkpoint, highWatermark, nowMs int64) (Compaction, error) {
	d, err := l.CleanableRange(checkpoint, highWatermark, nowMs)
	if err != nil {
		return Compaction{}, err
	}
	c := compactors.Get().(*Compactor)
	defer compactors.Put(c)
	return c.Compact(l, d, nowMs)
}

// content returns the records in the log as "offset key=value".
func content(t testing.TB, l *Log) (lines []string) {
	t.Helper()
	err := batch.ForEach(readAll(t, l, l.StartOffset(), 1<<20), func(h batch.Header, raw []byte) error {
		if !batch.CheckCRC(raw) {
			return fmt.Errorf("batch at %d: CRC mismatch", h.BaseOffset)
		}
		r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
		if err != nil {
			return err
		}
		for r.Next() {
			rec := r.Record()
			switch {
			case h.IsControl():
				lines = append(lines, fmt.Sprintf("%d marker", rec.Offset))
			case rec.Value == nil:
				lines = append(lines, fmt.Sprintf("%d %s", rec.Offset, rec.Key))
			default:
				lines = append(lines, fmt.Sprintf("%d %s=%s", rec.Offset, rec.Key, rec.Value))
			}
		}
		return r.Err()
	})
	if err != nil {
		t.Fatal(err)
	}
	return lines
}

func wantContent(t testing.TB, l *Log, want ...string) {
	t.Helper()
	if got := content(t, l); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("log holds %q, want %q", got, want)
	}
}

func TestCompactKeepsLastValues(t *testing.T) {
	w := newCompactEnv(t)
	l := w.open()
	w.append(l, 1, keyed(w.nowMs, put("a", "1"), put("b", "1"), put("a", "2")))
	w.append(l, 1, keyed(w.nowMs, put("c", "1")))
	w.append(l, 1, keyed(w.nowMs, put("b", "2"), put("d", "1")))
	w.roll(l)
	w.append(l, 1, keyed(w.nowMs, put("d", "2"))) // the active segment is neither read nor modified
	done := w.compact(l, Unknown)
	wantContent(t, l, "2 a=2", "3 c=1", "4 b=2", "5 d=1", "6 d=2")
	if done.Next != 6 {
		t.Fatalf("the next dirty offset is %v, want 6", done.Next)
	}
	if done.Kept != 4 {
		t.Fatalf("got %d kept records, want 4", done.Kept)
	}
	if done.Records != 6 {
		t.Fatalf("got %d examined records, want 6", done.Records)
	}
	if l.StartOffset() != 0 || l.EndOffset() != 7 {
		t.Fatalf("offsets [%d, %d)", l.StartOffset(), l.EndOffset())
	}
	w.roll(l)
	w.compact(l, done.Next)
	wantContent(t, l, "2 a=2", "3 c=1", "4 b=2", "6 d=2")
}

func TestCompactLeavesUntouchedBatchesVerbatim(t *testing.T) {
	for _, codec := range []batch.Codec{batch.None, batch.Gzip, batch.Snappy, batch.LZ4, batch.Zstd} {
		t.Run(codec.String(), func(t *testing.T) {
			w := newCompactEnv(t)
			w.cfg.SegmentBytes = 1 << 20
			o := batch.NoProducer()
			o.Codec = codec
			l := w.open()
			value := string(bytes.Repeat([]byte("v"), 300))
			whole := batchOf(o, w.nowMs, put("a", value), put("b", value))
			w.append(l, 1, whole)
			w.append(l, 1, batchOf(o, w.nowMs+5, put("c", "1"), put("d", value), put("e", "1")))
			w.append(l, 1, batchOf(o, w.nowMs, put("c", "2"), put("e", "2")))
			w.roll(l)
			w.compact(l, Unknown)
			raw := readAll(t, l, 0, 1<<20)
			if !bytes.HasPrefix(raw, whole) {
				t.Fatal("batch changed although no records were removed")
			}
			h, second, _, err := batch.Next(raw[len(whole):])
			w.must(err)
			if h.Codec() != codec {
				t.Fatalf("rewritten batch: codec is %v, want %v", h.Codec(), codec)
			}
			if h.Count != 1 {
				t.Fatalf("rewritten batch: got %d records, want 1", h.Count)
			}
			if h.BaseOffset != 2 || h.LastOffset() != 4 {
				t.Fatalf("rewritten batch: offsets are %d to %d, want 2 to 4", h.BaseOffset, h.LastOffset())
			}
			if h.MaxTimestamp != w.nowMs+5 {
				t.Fatalf("rewritten batch: max timestamp is %v, want %v", h.MaxTimestamp, w.nowMs+5)
			}
			r, err := batch.NewReader(second, 1<<20)
			w.must(err)
			if !r.Next() {
				t.Fatal("the rewritten batch has no readable record")
			}
			if got := string(r.Record().Value); got != value {
				t.Fatalf("kept record: value is %q, want %q", got, value)
			}
			if got := r.Record().Offset; got != 3 {
				t.Fatalf("kept record: offset is %v, want 3", got)
			}
			if got := r.Record().Timestamp; got != w.nowMs+5 {
				t.Fatalf("kept record: timestamp is %v, want %v", got, w.nowMs+5)
			}
		})
	}
}

func TestCompactDoesNotRewriteCleanSegments(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.SegmentBytes = 150 // too small to merge any two segments
	l := w.open()
	w.append(l, 1, keyed(w.nowMs, put("a", "1"), put("b", "1")))
	w.roll(l)
	w.append(l, 1, keyed(w.nowMs, put("c", "1"), put("c", "2")))
	w.roll(l)
	first := l.segmentList()[0]
	done := w.compact(l, Unknown)
	if l.segmentList()[0] != first {
		t.Fatalf("the segment without replaced records was rewritten: %+v", done)
	}
	if done.Before != 1 || done.After != 1 {
		t.Fatalf("%d segments became %d, want 1 and 1", done.Before, done.After)
	}
	wantContent(t, l, "0 a=1", "1 b=1", "3 c=2")
}

func TestCompactTombstones(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.DeleteRetentionMs = 1000
	for _, codec := range []batch.Codec{batch.None, batch.LZ4} {
		o := batch.NoProducer()
		o.Codec = codec
		if err := w.mem.RemoveAll(testDir); err != nil {
			t.Fatal(err)
		}
		if err := w.mem.MkdirAll(testDir, 0o755); err != nil {
			t.Fatal(err)
		}
		l := w.open()
		w.append(l, 1, batchOf(o, w.nowMs, put("a", "1"), put("b", "1")))
		w.append(l, 1, batchOf(o, w.nowMs-77, put("c", "1"), tombstone("a"), tombstone("b")))
		w.append(l, 1, batchOf(o, w.nowMs, put("b", "2")))
		w.roll(l)
		done := w.compact(l, Unknown)
		wantContent(t, l, "2 c=1", "3 a", "5 b=2")
		found, ok, err := l.OffsetForTime(w.nowMs - 77)
		if err != nil || !ok {
			t.Fatalf("lookup by time: found %v, error %v; want a record", ok, err)
		}
		if found.Offset != 2 {
			t.Fatalf("the horizon changed timestamps: the found offset is %v, want 2", found.Offset)
		}
		if found.Timestamp != w.nowMs-77 {
			t.Fatalf("the horizon changed timestamps: the found timestamp is %v, want %v", found.Timestamp, w.nowMs-77)
		}
		w.nowMs += 999
		w.append(l, 1, batchOf(o, w.nowMs, put("x", "1")))
		w.roll(l)
		done = w.compact(l, done.Next) // the delete horizon has not passed yet
		wantContent(t, l, "2 c=1", "3 a", "5 b=2", "6 x=1")
		w.nowMs++
		w.append(l, 1, batchOf(o, w.nowMs, put("y", "1")))
		w.roll(l)
		w.compact(l, done.Next)
		wantContent(t, l, "2 c=1", "5 b=2", "6 x=1", "7 y=1")
		if err := l.Close(true); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCompactKeepsLastBatchOfProducer(t *testing.T) {
	w := newCompactEnv(t)
	l := w.open()
	w.append(l, 1, produced(7, 0, 0, 2, w.nowMs))
	w.append(l, 1, produced(7, 0, 2, 2, w.nowMs))
	w.append(l, 1, produced(8, 3, 0, 2, w.nowMs))
	w.roll(l)
	w.append(l, 1, keyed(w.nowMs, put("k0", "new"), put("k1", "new")))
	w.roll(l)
	done := w.compact(l, Unknown)
	wantContent(t, l, "6 k0=new", "7 k1=new")
	var empty []int64
	_ = batch.ForEach(readAll(t, l, 0, 1<<20), func(h batch.Header, _ []byte) error {
		if h.Count == 0 {
			empty = append(empty, h.BaseOffset)
		}
		return nil
	})
	if fmt.Sprint(empty) != "[2 4]" {
		t.Fatalf("empty batches at %d", empty)
	}
	// Even without snapshots, the state of both producers can be rebuilt from the log.
	end := l.EndOffset()
	if err := l.Close(true); err != nil {
		t.Fatal(err)
	}
	for _, off := range l.snapshots {
		_ = w.mem.Remove(l.path(off, snapshotSuffix))
	}
	l = w.open(recoveryPoint(end))
	if _, err := l.Append(1, produced(7, 0, 9, 1, w.nowMs), AppendCheck{}); !errors.Is(err, ErrOutOfOrderSequence) {
		t.Fatalf("%v", err)
	}
	if info, err := l.Append(1, produced(8, 3, 0, 2, w.nowMs), AppendCheck{}); err != nil {
		t.Fatalf("retry: %v", err)
	} else if !info.Duplicate {
		t.Fatal("the retry was not recognized as a duplicate")
	} else if info.BaseOffset != 4 {
		t.Fatalf("the duplicate's base offset is %v, want 4", info.BaseOffset)
	}
	w.append(l, 1, produced(7, 0, 4, 1, w.nowMs))
	// Expired producers do not prevent records from being removed.
	expireIdle(l, defaultProducerExpirationMs)
	w.roll(l)
	w.compact(l, done.Next)
	_ = batch.ForEach(readAll(t, l, 0, 1<<20), func(h batch.Header, _ []byte) error {
		if h.Count == 0 {
			t.Errorf("empty batch at %d was not removed", h.BaseOffset)
		}
		return nil
	})
}

func TestCompactGroupsSmallSegments(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.SegmentBytes = 2000
	l := w.open()
	for i := range 60 {
		w.append(l, 1, keyed(w.nowMs+int64(i), put(fmt.Sprint("k", i%4), fmt.Sprint("value number ", i))))
		if i%3 == 2 {
			w.roll(l)
		}
	}
	w.append(l, 1, keyed(w.nowMs, put("active", "")))
	before := len(l.segmentList())
	done := w.compact(l, Unknown)
	for i := range 3 { // each compaction merges the small segments left by the previous one
		w.roll(l)
		w.append(l, 1, keyed(w.nowMs, put("active", fmt.Sprint(i))))
		w.roll(l)
		done = w.compact(l, done.Next)
	}
	if after := len(l.segmentList()); before < 20 || after != 2 {
		t.Fatalf("%d segments became %d", before, after)
	}
	wantContent(t, l, "56 k0=value number 56", "57 k1=value number 57", "58 k2=value number 58", "59 k3=value number 59", "63 active=2")
	if found, ok, err := l.OffsetForTime(w.nowMs + 57); err != nil || !ok {
		t.Fatalf("lookup by time: found %v, error %v; want a record", ok, err)
	} else if found.Offset != 57 {
		t.Fatalf("the found offset is %v, want 57", found.Offset)
	}
	for offset := int64(0); offset <= 63; offset++ {
		s, err := l.Read(offset, 1, l.EndOffset(), true)
		if err != nil {
			t.Fatalf("read at %d: %v", offset, err)
		}
		if s.Len() == 0 {
			t.Fatalf("read at %d: got no bytes", offset)
		}
		if s.NextOffset <= offset {
			t.Fatalf("read at %d: next offset is %d, want a later one", offset, s.NextOffset)
		}
		s.Release()
	}
	// Two complete segments and their indexes must remain.
	if err := l.Close(true); err != nil {
		t.Fatal(err)
	}
	entries, _ := w.mem.ReadDir(testDir)
	logs := 0
	for _, e := range entries {
		_, suffix, _ := parseOffsetName(e.Name())
		switch suffix {
		case logSuffix:
			logs++
		case logSuffix + swapSuffix, logSuffix + cleanedSuffix, logSuffix + deletedSuffix:
			t.Errorf("%s is left", e.Name())
		}
	}
	if logs != 2 {
		t.Fatalf("%d log files", logs)
	}
	l = w.open(cleanAt(64))
	if err := l.Check(); err != nil {
		t.Fatal(err)
	}
}

func TestCompactResumesAfterFullMap(t *testing.T) {
	w := newCompactEnv(t)
	l := w.open()
	for i := range 100 {
		w.append(l, 1, keyed(w.nowMs, put(fmt.Sprint("k", i%50), fmt.Sprint(i))))
	}
	w.roll(l)
	c := NewCompactor(CompactorOptions{MapBytes: 20 * keySlotSize, MapLoad: 0.5})
	checkpoint, passes := Unknown, 0
	for {
		d, err := l.CleanableRange(checkpoint, l.EndOffset(), w.nowMs)
		if err != nil {
			t.Fatal(err)
		}
		if d.DirtyBytes == 0 {
			break
		}
		done, err := c.Compact(l, d, w.nowMs)
		if err != nil || done.Next <= d.From {
			t.Fatalf("%+v %v", done, err)
		}
		if err := l.Check(); err != nil {
			t.Fatal(err)
		}
		checkpoint = done.Next
		passes++
	}
	if passes != 10 {
		t.Fatalf("got %d passes, want 10", passes)
	}
	if got := content(t, l); len(got) != 50 {
		t.Fatalf("got %d records, want 50: %q", len(got), got)
	} else if got[0] != "50 k0=50" {
		t.Fatalf("the first record is %q, want %q", got[0], "50 k0=50")
	}
	// A single batch has more keys than the map can hold.
	var many []kv
	for i := range 30 {
		many = append(many, put(fmt.Sprint("m", i), "v"))
	}
	w.append(l, 1, keyed(w.nowMs, many...))
	w.roll(l)
	d, err := l.CleanableRange(checkpoint, l.EndOffset(), w.nowMs)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Compact(l, d, w.nowMs); !errors.Is(err, ErrKeyMapTooSmall) {
		t.Fatal(err)
	}
}

func TestCleanableRangeBounds(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.MinCompactionLagMs, w.cfg.MaxCompactionLagMs = 1000, 50_000
	l := w.open()
	t0 := w.nowMs
	for i := range 4 { // [0,1) [1,2) [2,3) and the active [3,4)
		if i > 0 {
			w.roll(l)
		}
		w.append(l, 1, keyed(t0+int64(i)*100, put("a", "1")))
	}
	for _, tc := range []struct {
		name                  string
		checkpoint, hw, nowMs int64
		from, to              int64
		overdue               bool
	}{
		{"all are recent", Unknown, 4, t0 + 1000 - 1, 0, 0, false},
		{"the first is old enough", Unknown, 4, t0 + 1000, 0, 1, false},
		{"all but the active one", Unknown, 4, t0 + 5000, 0, 3, false},
		{"not above the high watermark", Unknown, 2, t0 + 5000, 0, 2, false},
		{"segment containing the high watermark", Unknown, 1, t0 + 5000, 0, 1, false},
		{"starts at the checkpoint", 2, 4, t0 + 5000, 2, 3, false},
		{"nothing is dirty", 3, 4, t0 + 5000, 3, 3, false},
		{"too long", 2, 4, t0 + 50_201, 2, 3, true},
		{"max lag exceeded but clean", 3, 4, t0 + 90_000, 3, 3, false},
	} {
		d, err := l.CleanableRange(tc.checkpoint, tc.hw, tc.nowMs)
		if err != nil {
			t.Errorf("%s: cleanable range: %v", tc.name, err)
		} else if d.From != tc.from || d.To != tc.to {
			t.Errorf("%s: range is [%d, %d), want [%d, %d)", tc.name, d.From, d.To, tc.from, tc.to)
		} else if d.Overdue != tc.overdue {
			t.Errorf("%s: Overdue is %v, want %v", tc.name, d.Overdue, tc.overdue)
		} else if d.Reset {
			t.Errorf("%s: the checkpoint was reset", tc.name)
		}
	}
	d, _ := l.CleanableRange(1, 4, t0+5000)
	if d.Ratio() < 0.66 || d.Ratio() > 0.67 {
		t.Errorf("two of three segments are dirty, ratio %v", d.Ratio())
	}
	// Unsynced records are not cleanable.
	w.append(l, 1, keyed(t0, put("a", "1")))
	l.mu.Lock()
	err := l.rollLocked(l.next)
	l.mu.Unlock()
	w.must(err)
	if d, err := l.CleanableRange(3, 5, t0+5000); err != nil {
		t.Errorf("cleanable range with unsynced records: %v", err)
	} else if d.To != 3 {
		t.Errorf("the end of the range with unsynced records is %v, want 3", d.To)
	}
}

func TestMaxTimestampOfAnEmptiedBatch(t *testing.T) {
	w := newCompactEnv(t)
	l := w.open()
	w.append(l, 1, keyed(w.nowMs+5, put("a", "1")))
	w.append(l, 1, produced(7, 0, 0, 1, w.nowMs+100)) // k0, with the largest timestamp
	w.append(l, 1, keyed(w.nowMs+3, put("b", "1"), put("k0", "2")))
	w.roll(l)
	w.append(l, 1, keyed(w.nowMs+4, put("c", "1")))
	w.compact(l, Unknown)
	wantContent(t, l, "0 a=1", "2 b=1", "3 k0=2", "4 c=1")
	found, ok, err := l.MaxTimestamp()
	if err != nil || !ok {
		t.Fatalf("max timestamp: found %v, error %v; want a record", ok, err)
	}
	if found.Offset != 0 {
		t.Fatalf("the offset of the max timestamp is %v, want 0", found.Offset)
	}
	if found.Timestamp != w.nowMs+5 {
		t.Fatalf("max timestamp is %v, want %v", found.Timestamp, w.nowMs+5)
	}
	if found, ok, err := l.OffsetForTime(w.nowMs + 6); err != nil || ok {
		t.Fatalf("%+v %v", found, err)
	}
}

// TestCompactKeepsEpochBoundariesAfterAReadError fails each read of a compaction in turn, and then compacts again.
func TestCompactKeepsEpochBoundariesAfterAReadError(t *testing.T) {
	for nth, injected := 1, true; injected; nth++ {
		w := newCompactEnv(t)
		l := w.open()
		for _, epoch := range []int32{1, 1, 2, 2, 2} {
			w.append(l, epoch, keyed(w.nowMs, put("key", "value")))
		}
		w.roll(l)
		w.must(l.Close(true))

		remaining := 0
		w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
			if op != vfstest.OpRead {
				return nil
			}
			if remaining--; remaining == 0 {
				return errDisk
			}
			return nil
		})
		l = w.open(cleanAt(5)) // the epochs are checked when they are first needed
		w.must(l.Load())

		remaining = nth
		_, err := tryCompact(l, 0, w.nowMs)
		injected, remaining = remaining <= 0, 0
		if errors.Is(err, errDisk) {
			_, err = tryCompact(l, 0, w.nowMs)
		}
		w.must(err)

		var bases []int64
		w.must(batch.ForEach(readAll(t, l, 0, 1<<20), func(h batch.Header, _ []byte) error {
			bases = append(bases, h.BaseOffset)
			return nil
		}))
		if want := []int64{1, 2, 4}; !slices.Equal(bases, want) {
			t.Errorf("after read %d failed, the batches are at %v, want %v", nth, bases, want)
		}
	}
}
