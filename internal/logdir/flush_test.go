package logdir

import (
	"testing"

	"github.com/brolga-io/brolga/internal/commitlog"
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
