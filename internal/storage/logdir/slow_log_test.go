package logdir

import (
	"errors"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// blockLog holds the locks of a log, as the last step of a move does, until release is called.
func (w *testEnv) blockLog(l *commitlog.Log) (release func()) {
	w.t.Helper()
	w.must(w.mem.MkdirAll("copy", 0o750))
	future := commitlog.NewFuture(l, "copy", func(int) error { return nil })
	w.must(future.Copy())

	blocked, released, ended := make(chan struct{}), make(chan struct{}), make(chan error)
	go func() {
		ended <- future.TakeOver("moved", func() (bool, error) {
			close(blocked)
			<-released
			return false, nil
		})
	}()
	<-blocked
	return func() {
		close(released)
		w.must(<-ended)
	}
}

// awaitSync fails the test unless a sync succeeds without hanging.
func (w *testEnv) awaitSync(what string, done synced) {
	w.t.Helper()
	select {
	case err := <-done:
		w.must(err)
	case <-time.After(waittest.Timeout):
		w.t.Errorf("%s waits for the blocked log", what)
	}
}

func TestRoundDoesNotWaitForASlowLog(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.cfg.JournalBytes = func(string) int64 { return 64 << 20 }
	d, other := w.openJournaled()
	defer w.close(d, false)
	slow := w.create(d, tp("slow", 0), id(2))
	w.fill(slow, 1)
	w.commit(d, slow)
	w.appendZeros(slow, writebackBytes) // the round starts its writeback too
	w.fill(other, 1)

	defer w.blockLog(slow)()
	results, ended := make(synced, 2), make(synced, 1)
	d.SyncSoon(slow, results)
	d.SyncSoon(other, results)
	go func() {
		d.StepCommits()
		ended <- errors.Join(<-results, <-results)
	}()
	w.awaitSync("the round", ended)
	if durable, end := other.DurableEnd(), other.EndOffset(); durable != end {
		t.Errorf("the other log is durable up to %d of %d", durable, end)
	}
}

func TestStreamsDoNotWaitForASlowLog(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	d := w.open()
	defer w.close(d, false)
	logs := w.createMany(d, "stream", 2)
	w.write(d, 100, logs...) // starts the goroutines
	w.fill(logs[0], 1)
	w.fill(logs[1], 1)

	defer w.blockLog(logs[0])()
	commits, done := &d.dirs[0].commits, []synced{make(synced, 1), make(synced, 1)}
	for i, l := range logs {
		commits.mu.Lock()
		commits.direct[l] = []Waiter{done[i]}
		commits.mu.Unlock()
	}
	commits.streams <- logs[1]
	commits.streams <- logs[0] // the last one of a batch is synced first
	w.awaitSync("the other stream", done[1])
}
