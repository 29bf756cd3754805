package commitlog

import (
	"fmt"
	"testing"
)

// TestTruncateInsideCompactionGap verifies that a log truncated inside a compaction gap ends after the last remaining
// batch. A restart derives the end offset from the last batch, so an end offset in the gap would look like a loss of
// flushed data after a kill.
func TestTruncateInsideCompactionGap(t *testing.T) {
	for _, tc := range []struct{ to, end int64 }{
		{6, 5}, // after the last batch of a segment and before the next one
		{4, 2}, // in the gap before the last batch
		{3, 2},
		{2, 2}, // right after a batch, where there is no gap
		{1, 1},
	} {
		t.Run(fmt.Sprint("to ", tc.to), func(t *testing.T) {
			w := newCompactEnv(t)
			l := w.open()
			for i, key := range []string{"a", "b", "c", "c", "c", "d", "d"} {
				w.append(l, 1, keyed(w.nowMs, put(key, fmt.Sprint(i))))
			}
			w.roll(l)
			w.append(l, 1, keyed(w.nowMs, put("d", "last")))
			w.roll(l)
			w.append(l, 1, keyed(w.nowMs, put("e", "1")))
			w.compact(l, Unknown)
			wantContent(t, l, "0 a=0", "1 b=1", "4 c=4", "7 d=last", "8 e=1")
			if err := l.Sync(); err != nil {
				t.Fatal(err)
			}
			if err := l.TruncateTo(tc.to); err != nil {
				t.Fatal(err)
			}
			if end := l.EndOffset(); end != tc.end {
				t.Fatalf("log end offset is %d, want %d", end, tc.end)
			}
			if err := l.Check(); err != nil {
				t.Fatal(err)
			}
			for _, synced := range []bool{false, true} {
				if synced {
					if err := l.Sync(); err != nil {
						t.Fatal(err)
					}
				}
				point := l.RecoveryPoint()
				if err := l.Close(false); err != nil {
					t.Fatal(err)
				}
				l = w.open(recoveryPoint(point))
				if l.EndOffset() != tc.end {
					t.Fatalf("synced %v: log end offset after a kill is %d, want %d", synced, l.EndOffset(), tc.end)
				}
			}
			w.append(l, 2, keyed(w.nowMs, put("new", "1")))
			if err := l.Check(); err != nil {
				t.Fatal(err)
			}
		})
	}
}
