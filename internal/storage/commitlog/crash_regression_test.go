package commitlog

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Regression tests for bugs found by the random crash scripts.

// losePower simulates a power loss in which no unsynced data survives.
func (w *testEnv) losePower() { w.setFS(w.mem.CrashClone(vfstest.CrashOptions{})) }

func (w *testEnv) setFS(mem *vfstest.Mem) {
	w.mem = mem
	env := *w.env
	env.FS, env.FDs = mem, NewFDCache(64)
	w.env = &env
}

// abortedTxn appends an aborted transaction.
func (w *testEnv) abortedTxn(l *Log) {
	w.t.Helper()
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 9, 0, 0, true
	marker := batch.BuildMarker(9, 0, batch.EndTxnMarker{CoordinatorEpoch: 1}, w.nowMs)
	for _, b := range [][]byte{batchOf(o, w.nowMs, put("k", "aborted")), marker} {
		if _, err := l.Append(1, b, AppendCheck{Origin: Coordinator}); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *testEnv) wantAborted(l *Log, n int, what string) {
	w.t.Helper()
	aborted, err := l.AbortedTxns(l.StartOffset(), l.EndOffset())
	if err != nil || len(aborted) != n {
		w.t.Fatalf("%s: aborted transactions are %v, want %d: %v", what, aborted, n, err)
	}
}

func (w *testEnv) sync(l *Log) {
	w.t.Helper()
	if err := l.Sync(); err != nil {
		w.t.Fatal(err)
	}
}

// TestNewTransactionIndexIsSynced verifies that Sync persists the directory entry of a newly created transaction index.
func TestNewTransactionIndexIsSynced(t *testing.T) {
	w := newTestEnv(t)
	l := w.open(recoveryPoint(0))
	w.append(l, 1, records(1, 10, w.nowMs))
	w.sync(l) // syncs the segment's directory entry
	w.abortedTxn(l)
	w.sync(l)
	point := l.RecoveryPoint()
	w.losePower()
	w.wantAborted(w.open(recoveryPoint(point)), 1, "after the power loss")
}

// TestSyncAfterAKill verifies that the first Sync after a restart persists directory entries that a killed process left
// unsynced.
func TestSyncAfterAKill(t *testing.T) {
	w := newTestEnv(t)
	dir := "data/fresh-0"
	if err := w.mem.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	open := func(point int64) *Log {
		o := w.options()
		o.RecoveryPoint = point
		l, err := Open(dir, o)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	l := open(0)
	w.append(l, 1, records(3, 10, w.nowMs))
	if err := l.Close(false); err != nil {
		t.Fatal(err)
	}
	l = open(0)
	w.sync(l)
	if l.RecoveryPoint() != 3 {
		t.Fatalf("the recovery point is %d", l.RecoveryPoint())
	}
	w.losePower()
	if l = open(3); l.EndOffset() != 3 {
		t.Fatalf("log end offset is %d", l.EndOffset())
	}
}

// TestEpochsOfRestoredRecords verifies that when a crash loses the new log start offset, the deleted records
// reappear together with their leader epochs.
func TestEpochsOfRestoredRecords(t *testing.T) {
	w := newTestEnv(t)
	l := w.open(recoveryPoint(0))
	for epoch := range int32(3) {
		w.append(l, epoch+1, records(4, 10, w.nowMs))
	}
	w.sync(l)
	if err := l.AdvanceStartOffset(10); err != nil {
		t.Fatal(err)
	}
	w.append(l, 3, records(1, 10, w.nowMs))
	w.sync(l) // writes epochs that start at 10
	w.losePower()
	l = w.open(recoveryPoint(13))
	if err := l.Check(); err != nil {
		t.Fatal(err)
	}
	for offset, want := range []int32{1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 3} {
		if got := l.EpochAt(int64(offset)); got != want {
			t.Errorf("offset %d has epoch %d, want %d", offset, got, want)
		}
	}
	if epoch, end := l.EndOffsetForEpoch(1); epoch != 1 || end != 4 {
		t.Errorf("end of epoch 1: got epoch %d, offset %d", epoch, end)
	}
}

// retained returns a log with two segments, the first of which retention is about to delete.
// It contains an aborted transaction and the last batch of an idempotent producer.
func retained(t *testing.T) (*testEnv, *Log) {
	w := newTestEnv(t)
	w.cfg.RetentionBytes, w.cfg.FileDeleteDelayMs = 0, 60_000
	l := w.open(recoveryPoint(0))
	w.append(l, 1, produced(3, 0, 0, 1, w.nowMs))
	w.abortedTxn(l)
	w.roll(l)
	w.append(l, 1, records(1, 10, w.nowMs))
	w.sync(l)
	return w, l
}

// TestRetentionKeepsProducersDurably verifies that retention deletes a producer's batches only after a snapshot of its
// state is durable.
func TestRetentionKeepsProducersDurably(t *testing.T) {
	w, l := retained(t)
	if done, err := l.EnforceRetention(w.nowMs, 3); err != nil || len(done.Deleted) != 1 {
		t.Fatal(len(done.Deleted), err)
	}
	w.losePower()
	l = w.open(recoveryPoint(4))
	info, err := l.Append(1, produced(3, 0, 0, 1, w.nowMs), AppendCheck{})
	if err != nil {
		t.Fatalf("a repeated batch: %v", err)
	}
	if !info.Duplicate {
		t.Fatal("a repeated batch was not recognized as a duplicate")
	}
	if info.BaseOffset != 0 {
		t.Fatalf("the duplicate's base offset is %v, want 0", info.BaseOffset)
	}
}

// TestRestoredSegmentKeepsTxnIndex verifies that a segment restored by a power loss during retention still has
// its transaction index.
func TestRestoredSegmentKeepsTxnIndex(t *testing.T) {
	w, l := retained(t)
	checks := 0
	k := crashChecker{onCrashPoint: func(op int) {
		after := *w
		after.setFS(w.mem.CrashClone(vfstest.CrashOptions{KeepChange: func(c vfstest.Change) bool {
			return !strings.HasSuffix(c.Name, logSuffix)
		}}))
		again := after.open(recoveryPoint(4))
		if again.StartOffset() == 0 {
			checks++
			after.wantAborted(again, 1, "deleted segment reappeared")
		}
	}}
	l.env.FS = k.on(w.mem)
	if _, err := l.EnforceRetention(w.nowMs, 3); err != nil {
		t.Fatal(err)
	}
	k.point()
	if checks < 3 {
		t.Errorf("segment was observed only %d times", checks)
	}
}

// TestEmptiedLogKeepsItsStart verifies that a fully truncated log always has a segment. Without one, all flushed data
// would appear to be lost.
func TestEmptiedLogKeepsItsStart(t *testing.T) {
	for _, to := range []int64{4, 6, 100} { // the base offset of a segment, an offset inside one, and one beyond the end
		w := newTestEnv(t)
		l := w.open(recoveryPoint(0))
		for range 3 {
			w.append(l, 1, records(4, 10, w.nowMs))
			w.roll(l)
		}
		if err := l.AdvanceStartOffset(4); err != nil {
			t.Fatal(err)
		}
		w.cfg.RetentionBytes = -1
		if _, err := l.EnforceRetention(w.nowMs, 4); err != nil {
			t.Fatal(err)
		}
		point := l.RecoveryPoint()
		l.env.LowerRecoveryPoint = func(_ string, offset int64) error { point = offset; return nil }
		k := crashChecker{onCrashPoint: func(op int) {
			for what, disk := range disksAfter(op, 3) {
				after := *w
				after.setFS(w.mem.CrashClone(disk))
				after.env.LowerRecoveryPoint = nil
				again, err := after.tryOpen(recoveryPoint(point))
				if err == nil {
					err = again.Check()
				}
				if err != nil || again.StartOffset() < 4 {
					t.Fatalf("to %d, %s: the log starts at %d: %v", to, what, again.StartOffset(), err)
				}
			}
		}}
		l.env.FS = k.on(w.mem)
		if err := l.TruncateFullyAndStartAt(to); err != nil {
			t.Fatal(err)
		}
		k.point()
		if l.StartOffset() != to || l.EndOffset() != to {
			t.Errorf("log range is %d to %d", l.StartOffset(), l.EndOffset())
		}
	}
}

// TestFailedSyncIsFinal verifies that after a failed fsync the recovery point stops advancing and appends are rejected,
// even if a later fsync would succeed.
func TestFailedSyncIsFinal(t *testing.T) {
	w := newTestEnv(t)
	isLog := func(name string) bool { return strings.HasSuffix(name, logSuffix) }
	w.env.FS = vfstest.NewErrorFS(w.mem, vfstest.FailNth(vfstest.OpSync, 2, isLog, errPowerLoss))
	l := w.open(recoveryPoint(0))
	w.append(l, 1, records(1, 10, w.nowMs))
	w.sync(l)
	w.append(l, 1, records(1, 10, w.nowMs))
	for i := range 2 {
		if err := l.Sync(); !errors.Is(err, ErrStorage) {
			t.Errorf("sync %d: %v", i, err)
		}
	}
	if point, _ := l.Checkpoints(); point != 1 {
		t.Errorf("the recovery point is %d", point)
	}
	if _, err := l.Append(1, records(1, 10, w.nowMs), AppendCheck{}); !errors.Is(err, ErrStorage) {
		t.Errorf("append: %v", err)
	}
}
