package commitlog

import (
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// expiring returns an unsynced log of n segments with one record each, of which all but the last two exceed retention.ms.
func expiring(w *testEnv, n int) *Log {
	w.cfg.SegmentMs, w.cfg.RetentionMs = 1, 1000
	l := w.open(recoveryPoint(0))
	for i := range n {
		w.append(l, 0, produced(7, 0, int32(i), 1, w.nowMs+int64(i)*10))
	}
	w.nowMs += 1000 + int64(n-2)*10
	return l
}

// blocksClients reports whether an append or a read_committed fetch would have to wait.
func blocksClients(l *Log) bool {
	if !l.mu.TryLock() {
		return true
	}
	l.mu.Unlock()
	if !l.layoutMu.TryRLock() {
		return true
	}
	l.layoutMu.RUnlock()
	return false
}

func TestRetentionBlocksClientsForAFixedNumberOfOperations(t *testing.T) {
	for name, prepare := range map[string]func(*testEnv, *Log) *Log{
		"unsynced": func(_ *testEnv, l *Log) *Log { return l },
		"journaled": func(_ *testEnv, l *Log) *Log {
			l.journaled.Store(l.EndOffset())
			return l
		},
		"indexes not loaded": func(w *testEnv, l *Log) *Log {
			end := l.EndOffset()
			if err := l.Close(true); err != nil {
				w.t.Fatal(err)
			}
			return w.open(cleanAt(end))
		},
	} {
		blocking := func(segments int) (longest int) {
			w := newTestEnv(t)
			var watched *Log
			run := 0
			w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
				if watched == nil || !blocksClients(watched) {
					run = 0
				} else if op != vfstest.OpClose {
					run++
				}
				longest = max(longest, run)
				return nil
			})
			l := prepare(w, expiring(w, segments))
			end := l.EndOffset()
			watched = l
			if done, err := l.EnforceRetention(w.nowMs, end); err != nil || len(done.Deleted) != segments-2 {
				t.Fatalf("%s: deleted %d of %d segments: %v", name, len(done.Deleted), segments, err)
			}
			return longest
		}
		if few, many := blocking(10), blocking(100); many > few+2 { // two files may have left the descriptor cache
			t.Errorf("%s: %d consecutive operations block clients with 10 segments, and %d with 100", name, few, many)
		}
	}
}

func TestAdvancingTheStartOffsetSyncsWithoutBlockingClients(t *testing.T) {
	w := newTestEnv(t)
	var watched *Log
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if watched != nil && op == vfstest.OpSync && blocksClients(watched) {
			t.Errorf("%s is synced under a lock", name)
		}
		return nil
	})
	watched = expiring(w, 5)
	watched.journaled.Store(5)
	if err := watched.AdvanceStartOffset(4); err != nil || watched.RecoveryPoint() != 5 {
		t.Errorf("the recovery point is %d: %v", watched.RecoveryPoint(), err)
	}
}

// interruptRetention runs retention on a log from expiring, and stops it after it has renamed two segments.
func interruptRetention(w *testEnv, l *Log) {
	checks := 0
	w.env.Stopping = func() bool {
		checks++
		return checks > 2
	}
	if _, err := l.EnforceRetention(w.nowMs, l.EndOffset()); err != nil || len(l.expired) == 0 {
		w.t.Fatalf("%d segments are left to rename: %v", len(l.expired), err)
	}
	w.env.Stopping = nil
}

// TestPowerLossWhileExpiredFilesRemain runs other operations between two renames of retention, with a power failure at each file operation.
func TestPowerLossWhileExpiredFilesRemain(t *testing.T) {
	restartAt := func(offset int64) func(*testEnv, *Log) error {
		return func(_ *testEnv, l *Log) error { return l.TruncateFullyAndStartAt(offset) }
	}
	for name, c := range map[string]struct {
		meanwhile  func(*testEnv, *Log) error
		start, end int64
	}{
		"roll": {func(w *testEnv, l *Log) error {
			w.append(l, 0, produced(7, 0, 8, 1, w.nowMs))
			return l.Flush()
		}, 6, 9},
		"truncation":                       {func(_ *testEnv, l *Log) error { return l.TruncateTo(7) }, 6, 7},
		"restart at a renamed segment":     {restartAt(1), 1, 1},
		"restart at a remaining segment":   {restartAt(4), 4, 4},
		"restart after the log end offset": {restartAt(20), 20, 20},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t)
			var l *Log
			var k crashChecker
			reopen := func(disk vfstest.CrashOptions, what string) *Log {
				after := *w
				after.env = &Env{VerifyFiles: true, FS: w.mem.CrashClone(disk), Now: w.env.Now, FDs: NewFDCache(16)}
				again, err := after.tryOpen(recoveryPoint(l.recoveryPoint.Load()))
				if err == nil {
					err = again.Check()
				}
				if err != nil {
					t.Fatalf("%s: %v", what, err)
				}
				return again
			}
			k.onCrashPoint = func(op int) {
				for what, disk := range disksAfter(op, 4) {
					if l != nil {
						reopen(disk, what)
					}
				}
			}
			w.env.FS = k.on(w.mem)
			l = expiring(w, 8)
			interruptRetention(w, l)
			if err := c.meanwhile(w, l); err != nil {
				t.Fatal(err)
			}
			if _, err := l.EnforceRetention(0, 0); err != nil {
				t.Fatal(err)
			}
			again := reopen(crashNothingKept, "at the end")
			if again.LocalStartOffset() != c.start {
				t.Errorf("local start offset is %v, want %v", again.LocalStartOffset(), c.start)
			}
			if again.EndOffset() != c.end {
				t.Errorf("end offset is %v, want %v", again.EndOffset(), c.end)
			}
			if got := again.segmentList()[0].base; got != c.start {
				t.Errorf("the first segment's base offset is %v, want %v", got, c.start)
			}
		})
	}
}

func TestRetentionResumesAfterAShutdown(t *testing.T) {
	w := newTestEnv(t)
	l := expiring(w, 8)
	interruptRetention(w, l)
	if err := l.Close(true); err != nil {
		t.Fatal(err)
	}
	l = w.open(cleanAt(8))
	if done, err := l.EnforceRetention(0, 8); err != nil {
		t.Errorf("retention: %v", err)
	} else if len(done.Deleted) != 4 {
		t.Errorf("got %d deleted segments, want 4", len(done.Deleted))
	}
	if l.StartOffset() != 6 {
		t.Errorf("start offset is %v, want 6", l.StartOffset())
	}
	w.checked(l)
}

// Evicting a later segment first would leave a hole after a crash.
func TestEvictionWaitsForExpiredFiles(t *testing.T) {
	w := newTestEnv(t)
	l := expiring(w, 8)
	interruptRetention(w, l)
	if err := l.AttachRemote(6, 7); err != nil {
		t.Fatal(err)
	}
	evicted := func() bool {
		bytes, err := l.Evict(7)
		if err != nil {
			t.Fatal(err)
		}
		return bytes > 0
	}
	if evicted() {
		t.Error("a segment was evicted before the older ones were gone")
	}
	if _, err := l.EnforceRetention(w.nowMs, 8); err != nil || !evicted() {
		t.Errorf("nothing was evicted after retention: %v", err)
	}
}

func TestTruncationLeavesUnlinkingToRemoveDeleted(t *testing.T) {
	w, l := hourly(t)
	deleted := func() (n int) {
		entries, err := l.readDir()
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if isLeftover(e.Name()) {
				n++
			}
		}
		return n
	}
	if err := l.TruncateFullyAndStartAt(100); err != nil || deleted() != 6 {
		t.Fatalf("%d files await removal: %v", deleted(), err)
	}
	if err := l.RemoveDeleted(w.nowMs); err != nil || deleted() != 0 {
		t.Errorf("%d files are left: %v", deleted(), err)
	}
}
