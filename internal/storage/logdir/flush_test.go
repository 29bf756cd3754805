package logdir

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func TestFlushBudget(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.Stepped = true
	d := w.open()
	d.SetReplicas(&fakeReplicas{})
	explicit := *w.cfg.Log
	explicit.FlushMs = 1000
	logs := []*commitlog.Log{w.create(d, tp("solo", 0), id(1)), w.create(d, tp("explicit", 0), id(2))}
	logs[1].SetConfig(&explicit)
	const passes = 3
	for i := range int32(passes * (flushBudget - 1)) {
		logs = append(logs, w.create(d, tp("replicated", i), id(3)))
	}
	for pass := range int64(2 * passes) {
		for _, l := range logs {
			w.fill(l, 1)
		}
		w.nowMs.Add(5000)
		d.StepFlusher()
		flushed := 0
		for i, l := range logs {
			behind := l.EndOffset() - l.RecoveryPoint()
			if behind == 0 {
				flushed++
			} else if i < 2 || behind >= passes {
				t.Fatalf("pass %d: %s has not been flushed for %d passes", pass, l.Dir(), behind)
			}
		}
		if flushed != flushBudget+1 {
			t.Fatalf("pass %d flushed %d logs, want %d", pass, flushed, flushBudget+1)
		}
	}
	// The index entries of these records are not written.
	w.fill(logs[1], 100)
	d.StepFlusher()
	if w.exists("data/explicit-0/00000000000000000000.index") {
		t.Error("the flush wrote the index")
	}
	w.loseUnsynced()
	w.end(w.open(), tp("explicit", 0), 2*passes+100)
}

func TestFlushIsPacedWithAJournal(t *testing.T) {
	w := newTestEnv(t)
	d, l := w.openJournaled()
	w.nowMs.Add(5000)
	d.StepFlusher()
	before := l.RecoveryPoint()
	d.StepJournals()
	if after := l.RecoveryPoint(); before != 1 || after != 6 {
		t.Errorf("the recovery point went from %d to %d, want 1 to 6", before, after)
	}
}

// openWithRealTickers opens directories whose background work follows the clock of the synctest bubble.
func (w *testEnv) openWithRealTickers() *Dirs {
	w.t.Helper()
	w.cfg.NewTicker = nil
	begin := time.Now()
	d, err := Open(w.cfg, w.fs, func() int64 { return w.now() + time.Since(begin).Milliseconds() })
	if err != nil {
		w.t.Fatal(err)
	}
	return d
}

func TestSlowDiskDoesNotDelayTheFlushOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t, "d1", "d2")
		var stalled atomic.Bool
		resume := make(chan struct{})
		w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
			if op == vfstest.OpSync && stalled.Load() && strings.HasPrefix(name, "d1/") && strings.HasSuffix(name, ".log") {
				<-resume
			}
			return nil
		})
		d := w.openWithRealTickers()
		slow, fast := w.create(d, tp("a", 0), id(1)), w.create(d, tp("b", 0), id(2))
		stalled.Store(true)
		w.fill(slow, 1)
		for end := int64(1); end <= 3; end++ {
			w.fill(fast, 1)
			time.Sleep(d.cfg.FlushInterval + 2*flushTick)
			if slow.RecoveryPoint() != 0 || fast.RecoveryPoint() != end {
				t.Errorf("synced %s up to %d and %s up to %d, want 0 and %d", slow.Dir(), slow.RecoveryPoint(), fast.Dir(), fast.RecoveryPoint(), end)
			}
		}
		if got := readRows(t, w.mem, "d2/recovery-point-offset-checkpoint"); !strings.Contains(got, "b 0 3\n") {
			t.Errorf("recovery points %q", got)
		}
		close(resume)
		w.close(d, true)
	})
}

// TestMovedLogIsFlushed moves a dirty log to a directory whose flusher is idle.
func TestMovedLogIsFlushed(t *testing.T) {
	for _, journaled := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestEnv(t, "d1", "d2")
			d := w.openWithRealTickers()
			d.SetJournal(journaled)
			watch(d)
			l := w.create(d, tp("a", 0), id(1))
			for _, to := range []string{"d2", "d1"} {
				w.fill(l, 1)
				if err := d.MoveTo(tp("a", 0), to); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				wantPlace(t, d, to)
				w.fill(l, 1)
				time.Sleep(3 * d.cfg.FlushInterval)
				synctest.Wait()
				if l.RecoveryPoint() != l.EndOffset() {
					t.Errorf("in %s with journal=%t: synced up to %d, want %d", to, journaled, l.RecoveryPoint(), l.EndOffset())
				}
				for i := range 2 {
					if d.dirs[i].flusher.anyDirty() {
						t.Errorf("in %s with journal=%t: directory %d still has dirty logs", to, journaled, i)
					}
				}
			}
			w.close(d, true)
		})
	}
}
