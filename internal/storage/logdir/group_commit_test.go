package logdir

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// synced is a Waiter that delivers the result of SyncSoon on a channel.
type synced chan error

func (s synced) Synced(err error) { s <- err }

// TestGroupCommit verifies that requests that arrive during a sync are served together by the next one.
func TestGroupCommit(t *testing.T) {
	w := newTestEnv(t)
	var syncs atomic.Int32
	entered, proceed := make(chan struct{}, 100), make(chan struct{})
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpSync && parentOf(name) == "data/t-0" {
			syncs.Add(1)
			entered <- struct{}{}
			<-proceed
		}
		return nil
	})
	d := w.open()
	l := w.create(d, tp("t", 0), id(1))
	w.fill(l, 1)
	first := make(synced, 1)
	d.SyncSoon(l, first)
	<-entered
	later := make(synced, 10)
	w.fill(l, 5)
	for range 10 {
		d.SyncSoon(l, later)
	}
	close(proceed)
	if err := <-first; err != nil {
		t.Fatal(err)
	}
	for range 10 {
		if err := <-later; err != nil {
			t.Fatal(err)
		}
	}
	if got := l.RecoveryPoint(); got != 6 {
		t.Errorf("durable up to %d", got)
	}
	// The first sync may include more than the log itself.
	if n := syncs.Load(); n > 4 {
		t.Errorf("%d syncs for two rounds", n)
	}
	w.close(d, false)
	w.loseUnsynced()
	d = w.open()
	w.end(d, tp("t", 0), 6)
	w.close(d, true)
}

func parentOf(name string) string {
	for i := len(name) - 1; i >= 0; i-- {
		if name[i] == '/' {
			return name[:i]
		}
	}
	return ""
}

// TestGroupCommitFails verifies that a failed sync is reported, takes the directory offline, and fails all later
// requests.
func TestGroupCommitFails(t *testing.T) {
	w := newTestEnv(t)
	armed := false
	w.failUnder("data/t-0", vfstest.OpSync, &armed)
	d := w.open()
	l := w.create(d, tp("t", 0), id(1))
	w.fill(l, 1)
	armed = true
	notified := make(synced, 1)
	d.SyncSoon(l, notified)
	if err := <-notified; !errors.Is(err, commitlog.ErrStorage) {
		t.Errorf("told %v", err)
	}
	if len(w.fails) != 1 {
		t.Errorf("failures %+v", w.fails)
	}
	d.SyncSoon(l, notified)
	if err := <-notified; !errors.Is(err, ErrOffline) {
		t.Errorf("then %v", err)
	}
	w.close(d, false)
	d.SyncSoon(l, notified)
	if err := <-notified; err == nil {
		t.Error("synced after close")
	}
}
