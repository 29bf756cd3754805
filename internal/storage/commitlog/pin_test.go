package commitlog

import (
	"errors"
	"slices"
	"testing"
)

func (w *testEnv) pin(l *Log) *Pin {
	w.t.Helper()
	p, err := l.Pin()
	w.must(err)
	return p
}

func TestPinKeepsDeletedRecordsAndTheirEpochs(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 1, records(2, 10, w.nowMs))
	p, other := w.pin(l), w.pin(l)
	other.Release()
	w.append(l, 2, records(2, 10, w.nowMs))
	w.roll(l)
	size := l.Size()
	w.must(l.AdvanceStartOffset(4))
	if _, err := l.EnforceRetention(w.nowMs, 4); err != nil {
		t.Fatalf("retention: %v", err)
	}
	if l.Size() != size {
		t.Fatalf("got %d bytes after retention, want %d", l.Size(), size)
	}
	if !p.Blocking() {
		t.Fatal("the pin does not report that it blocks retention")
	}
	if err := p.Check(); err != nil {
		t.Fatalf("the pin is broken after retention: %v", err)
	}
	if _, err := l.Read(0, 100, 4, true); !errors.Is(err, ErrOffsetOutOfRange) {
		t.Errorf("a client can read a deleted record: %v", err)
	}
	if bytes, err := p.Bytes(0, 4, 1<<20); bytes != size || err != nil {
		t.Errorf("the pin reads %d of %d bytes: %v", bytes, size, err)
	}
	if got := epochsOf(t, p); !slices.Equal(got, []EpochEntry{{1, 0}, {2, 2}}) {
		t.Errorf("the pin's epochs are %v", got)
	}
	p.Release()
	if _, err := l.EnforceRetention(w.nowMs, 4); err != nil {
		t.Fatalf("retention after the release: %v", err)
	}
	if l.Size() != 0 {
		t.Errorf("got %d bytes after the release, want 0", l.Size())
	}
	if err := p.Check(); !errors.Is(err, ErrUnpinned) {
		t.Errorf("the released pin returned %v, want ErrUnpinned", err)
	}
}

func TestPinStopsCompaction(t *testing.T) {
	w := newCompactEnv(t)
	l := w.open()
	w.append(l, 0, keyed(w.nowMs, put("a", "1"), put("b", "1")))
	w.append(l, 0, keyed(w.nowMs, put("b", "2")))
	w.roll(l)
	begun, err := l.CleanableRange(Unknown, 3, w.nowMs)
	w.must(err)
	p := w.pin(l)
	compactor := NewCompactor(CompactorOptions{MapBytes: 1 << 16, MapLoad: 0.9})
	if _, err := compactor.Compact(l, begun, w.nowMs); !errors.Is(err, ErrSegmentsChanged) {
		t.Errorf("a compaction that began before the pin returned %v", err)
	}
	if dense, err := p.Dense(0, 3); !dense || err != nil {
		t.Errorf("the pinned log was compacted: %v", err)
	}
	p.Release()
	w.compact(l, Unknown)
	p = w.pin(l)
	for from, want := range []bool{false, false, true} { // the first batch keeps its offsets, but has lost a record
		if dense, err := p.Dense(int64(from), 3); dense != want || err != nil {
			t.Errorf("dense from offset %d: %v, %v", from, dense, err)
		}
	}
}

func TestPinStopsEvictionAndNoticesTruncation(t *testing.T) {
	w := newTestEnv(t)
	l := w.writeHistory(w.open(), historyEnd)
	w.must(l.AttachRemote(0, 14))
	p := w.pin(l)
	if n, err := l.Evict(historyEnd); n != 0 || err != nil {
		t.Errorf("evicted %d pinned bytes: %v", n, err)
	}
	w.must(l.TruncateTo(15))
	if end := l.EndOffset(); p.CheckBelow(end) != nil || p.CheckBelow(16) == nil {
		t.Errorf("below the truncation: %v; across it: %v", p.CheckBelow(end), p.CheckBelow(16))
	}
	if err := p.Check(); !errors.Is(err, ErrUnpinned) {
		t.Errorf("after a truncation: %v", err)
	}
	w.must(l.TruncateFullyAndStartAt(100))
	if err := p.CheckBelow(1); !errors.Is(err, ErrUnpinned) {
		t.Errorf("after the log has restarted at a later offset: %v", err)
	}
}

func TestCompactionOutlastsPins(t *testing.T) {
	w := newCompactEnv(t)
	l := w.open()
	w.append(l, 0, keyed(w.nowMs, put("a", "1"), put("a", "2")))
	w.roll(l)
	p, waits := w.pin(l), 0
	dirty, err := l.CleanableRange(Unknown, 2, w.nowMs)
	w.must(err)
	compactor := NewCompactor(CompactorOptions{MapBytes: 1 << 16, MapLoad: 0.9, AwaitPin: func(released <-chan struct{}) error {
		if dense, err := p.Dense(0, 2); !dense {
			t.Errorf("the pinned log was compacted: %v", err)
		}
		p.Release()
		<-released
		if waits++; waits < 3 {
			p = w.pin(l) // the next backup is faster than the cleaner
		}
		return nil
	}})
	if done, err := compactor.Compact(l, dirty, w.nowMs); err != nil {
		t.Errorf("compact after %d waits: %v", waits, err)
	} else if done.Kept != 1 {
		t.Errorf("got %d kept records, want 1", done.Kept)
	} else if done.After != 1 {
		t.Errorf("got %d resulting segments, want 1", done.After)
	}
	if waits != 3 {
		t.Errorf("got %d waits, want 3", waits)
	}
}
