package commitlog

import "testing"

// TestOverviewOfUnloadedLog verifies that Overview returns the same result before and after the log is loaded.
func TestOverviewOfUnloadedLog(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.SegmentBytes = 300
	l := w.open()
	empty := l.Overview()
	for range 5 {
		w.append(l, 0, records(2, 80, w.nowMs))
	}
	if err := l.AdvanceStartOffset(3); err != nil {
		t.Fatal(err)
	}
	want := l.Overview()
	if empty.Bytes != 0 {
		t.Fatalf("got %d bytes in the empty log, want 0", empty.Bytes)
	}
	if empty.Start != 0 || empty.End != 0 {
		t.Fatalf("the empty log is [%d, %d), want [0, 0)", empty.Start, empty.End)
	}
	if want.Segments < 3 {
		t.Fatalf("got %d segments, want at least 3", want.Segments)
	}
	if want.Start != 3 || want.End != 10 {
		t.Fatalf("the filled log is [%d, %d), want [3, 10)", want.Start, want.End)
	}
	if want.Bytes != l.Size() {
		t.Fatalf("got %d bytes in the filled log, want %d", want.Bytes, l.Size())
	}
	if err := l.Close(true); err != nil {
		t.Fatal(err)
	}
	l = w.open(cleanAt(10), func(o *Options) { o.LogStartOffset = 3 })
	for range 2 { // the first call lists the directory; the second uses the cache
		if got := l.Overview(); got != want || l.Loaded() {
			t.Errorf("idle log reports %+v, loaded = %v; want %+v", got, l.Loaded(), want)
		}
	}
	if err := l.Load(); err != nil {
		t.Fatal(err)
	}
	if got := l.Overview(); got != want {
		t.Errorf("loaded %+v, want %+v", got, want)
	}
}
