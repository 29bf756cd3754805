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
}
