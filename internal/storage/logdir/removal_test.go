package logdir

import (
	"strings"
	"testing"
)

// TestDeletedSegmentsAreRemovedOnTime verifies that the files of deleted segments are removed after file.delete.delay.ms,
// without waiting for the next retention check.
func TestDeletedSegmentsAreRemovedOnTime(t *testing.T) {
	w := newCleanerEnv(t)
	w.log.Compact, w.log.Delete = false, true
	w.log.RetentionMs, w.log.FileDeleteDelayMs, w.log.SegmentBytes = 10_000, 60_000, 10_000
	w.open()
	l := w.create("t")
	w.fill(l, 30_000)
	w.nowMs.Add(10_001)
	w.append(l, "k", "young")
	w.d.EnforceRetention(w.nowMs.Load())
	waiting := func() (n int) {
		entries, err := w.mem.ReadDir("data/t-0")
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), ".deleted") {
				n++
			}
		}
		return n
	}
	if waiting() == 0 {
		t.Fatal("nothing was deleted")
	}
	pass(w, 59_999)
	if waiting() == 0 {
		t.Fatal("removed too early")
	}
	pass(w, 1)
	if n := waiting(); n != 0 {
		t.Fatalf("%d files remain after file.delete.delay.ms", n)
	}
	if n := len(w.d.deletesDue); n != 0 {
		t.Fatalf("%d logs are still being checked", n)
	}
	w.fill(l, 30_000)
	w.nowMs.Add(10_001)
	w.d.EnforceRetention(w.nowMs.Load())
	if waiting() == 0 {
		t.Fatal("nothing was deleted")
	}
	if err := w.d.Close(true); err != nil {
		t.Fatal(err)
	}
	if n := waiting(); n != 0 {
		t.Fatalf("%d files remain for an idle log", n)
	}
}
