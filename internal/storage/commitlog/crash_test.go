package commitlog

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// crashRun tracks one run of a script and the durability guarantees given so far.
type crashRun struct {
	*testEnv
	crashChecker
	l          *Log
	live       []modelBatch      // the expected log, if nothing is lost
	allBatches map[string][]byte // every batch ever appended, by offset and epoch
	durable    int64             // recovery point in the checkpoint file
	epoch      int32
}

func newCrashRun(t testing.TB) *crashRun {
	f := &crashRun{testEnv: newTestEnv(t), allBatches: map[string][]byte{}, epoch: 1}
	f.cfg.SegmentBytes, f.cfg.IndexIntervalBytes, f.cfg.RetentionMs, f.cfg.RetentionBytes = 600, 100, -1, -1
	f.cfg.FileDeleteDelayMs = 0
	f.env.FS = f.on(f.mem)
	f.onCrashPoint = f.losePower
	f.env.LowerRecoveryPoint = func(_ string, offset int64) error {
		f.durable = min(f.durable, offset)
		return nil
	}
	return f
}

func batchKey(base int64, epoch int32) string { return fmt.Sprint(base, "/", epoch) }

func (f *crashRun) appendOne(raw []byte) error {
	before := f.l.EndOffset()
	h, _ := batch.ParseHeader(raw)
	// Even if the append is reported as failed, the batch may survive.
	batch.SetBaseOffset(raw, before)
	batch.SetLeaderEpoch(raw, f.epoch)
	f.allBatches[batchKey(before, f.epoch)] = bytes.Clone(raw)
	batch.SetBaseOffset(raw, 0)
	if _, err := f.l.Append(f.epoch, raw, AppendCheck{Origin: Coordinator}); err != nil {
		return err
	}
	f.live = append(f.live, modelBatch{base: before, next: before + int64(h.Count), epoch: f.epoch})
	return nil
}

func (f *crashRun) sync() error {
	if err := f.l.Flush(); err != nil {
		return err
	}
	f.durable = f.l.RecoveryPoint()
	return nil
}

func (f *crashRun) truncate(to int64) error {
	if err := f.l.TruncateTo(to); err != nil {
		return err
	}
	for len(f.live) > 0 && f.live[len(f.live)-1].next > to {
		f.live = f.live[:len(f.live)-1]
	}
	f.epoch++
	return nil
}

func (f *crashRun) retain(bytes int64) error {
	cfg := f.cfg
	cfg.RetentionBytes = bytes
	f.l.SetConfig(&cfg)
	if _, err := f.l.EnforceRetention(f.nowMs, f.l.EndOffset()); err != nil {
		return err
	}
	for len(f.live) > 0 && f.live[0].next <= f.l.StartOffset() {
		f.live = f.live[1:]
	}
	return f.l.RemoveDeleted(f.nowMs)
}

// script uses every operation that modifies files. It stops at the first error.
func (f *crashRun) script() error {
	var err error
	if f.l, err = f.tryOpen(recoveryPoint(0)); err != nil {
		return err
	}
	some := func(n int) error {
		for i := range n {
			if err := f.appendOne(records(i%3+1, 40, f.nowMs+int64(i))); err != nil {
				return err
			}
		}
		return nil
	}
	txn := func(commit bool) error {
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 9, 0, 0, true
		b := batch.NewBuilder(o)
		b.Append(f.nowMs, nil, []byte("in a transaction"))
		if err := f.appendOne(b.Build(nil)); err != nil {
			return err
		}
		return f.appendOne(batch.BuildMarker(9, 0, batch.EndTxnMarker{Commit: commit, CoordinatorEpoch: 1}, f.nowMs))
	}
	for _, step := range []func() error{
		func() error { return some(4) },
		f.sync,
		func() error { return some(7) },
		func() error { return txn(false) },
		f.sync,
		func() error { return some(3) },
		func() error { return f.truncate(f.live[len(f.live)-5].next) },
		func() error { return some(5) },
		func() error { return txn(true) },
		func() error { return f.l.Quiesce() },
		func() error { return f.retain(1200) },
		f.sync,
		func() error { return some(6) },
		func() error { return f.truncate(f.live[2].next) },
		func() error { return some(2) },
		f.sync,
		func() error { return f.retain(0) },
		func() error { return some(3) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// verify opens the log after a power failure and checks every durability guarantee.
func (f *crashRun) verify(mem *vfstest.Mem, what string) {
	f.t.Helper()
	w := *f.testEnv
	w.mem = mem
	w.env = &Env{VerifyFiles: true, FS: mem, Now: f.env.Now, FDs: NewFDCache(16)}
	l, err := w.tryOpen(recoveryPoint(f.durable))
	if err != nil {
		f.t.Fatalf("%s: open: %v", what, err)
	}
	if end := l.EndOffset(); end < f.durable {
		f.t.Fatalf("%s: log end offset is %d, but %d was durable", what, end, f.durable)
	}
	if err := l.Check(); err != nil {
		f.t.Fatalf("%s: %v", what, err)
	}
	have := map[int64]bool{}
	next := int64(-1)
	err = batch.ForEach(readAll(f.t, l, l.StartOffset(), 1<<20), func(h batch.Header, raw []byte) error {
		if next >= 0 && h.BaseOffset != next {
			return fmt.Errorf("hole before %d", h.BaseOffset)
		}
		next = h.NextOffset()
		if want := f.allBatches[batchKey(h.BaseOffset, h.PartitionLeaderEpoch)]; !bytes.Equal(raw, want) {
			return fmt.Errorf("batch at %d of epoch %d was never appended", h.BaseOffset, h.PartitionLeaderEpoch)
		}
		have[h.BaseOffset] = true
		return nil
	})
	if err != nil {
		f.t.Fatalf("%s: %v", what, err)
	}
	for _, b := range f.live {
		if b.next <= f.durable && b.base >= l.StartOffset() && !have[b.base] {
			f.t.Fatalf("%s: durable batch at %d was lost", what, b.base)
		}
	}
	f.checkUsable(&w, l, what)
}

// checkUsable uses the recovered log, closes it cleanly and opens it again.
func (f *crashRun) checkUsable(w *testEnv, l *Log, what string) {
	f.t.Helper()
	for range 5 {
		if _, err := l.Append(100, records(2, 100, w.nowMs), AppendCheck{}); err != nil {
			f.t.Fatalf("%s: append after recovery: %v", what, err)
		}
	}
	end := l.EndOffset()
	if err := l.Close(true); err != nil {
		f.t.Fatalf("%s: close: %v", what, err)
	}
	again, err := w.tryOpen(cleanAt(end))
	if err == nil {
		err = again.Check()
	}
	if err != nil || again.EndOffset() != end {
		f.t.Fatalf("%s: log end offset after second open is %d, want %d: %v", what, again.EndOffset(), end, err)
	}
}

// TestPowerLossAtEveryOperation simulates a power loss at each mutating file operation of the script, and checks
// several possible disk states.
func TestPowerLossAtEveryOperation(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	f := newCrashRun(t)
	if err := f.script(); err != nil {
		t.Fatal(err)
	}
	f.point()
	t.Logf("%d operations", f.ops)
}

func (f *crashRun) losePower(op int) {
	f.t.Helper()
	for what, disk := range disksAfter(op, 4) {
		f.verify(f.mem.CrashClone(disk), what)
	}
}
