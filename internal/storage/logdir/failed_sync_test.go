package logdir

import (
	"errors"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// failWritebacks makes the syncs of the files with a suffix fail as on Linux, while the result is set.
func (w *testEnv) failWritebacks(suffix string) *atomic.Bool {
	armed := new(atomic.Bool)
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if armed.Load() && op == vfstest.OpSync && strings.HasSuffix(name, suffix) {
			return vfstest.ErrWriteback
		}
		return nil
	})
	return armed
}

// failSync syncs a log, which must fail, and ends the process as the failure of its only directory would.
func (w *testEnv) failSync(d *Dirs, l *commitlog.Log) {
	w.t.Helper()
	err := l.Sync()
	if !errors.Is(err, vfstest.ErrWriteback) {
		w.t.Fatalf("the sync returned %v, want the injected error", err)
	}
	d.Report(l, err)
	w.close(d, false)
}

func TestRestartAfterAFailedSyncKeepsAcknowledgedRecords(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	failing := w.failWritebacks(".log")
	d, l := w.openJournaled()
	failing.Store(true)
	w.failSync(d, l)

	if _, err := Open(w.cfg, w.fs, w.now); !errors.Is(err, vfstest.ErrWriteback) {
		t.Fatalf("a start on the failing disk returned %v, want the injected error", err)
	}
	if !journal.Exists(w.mem, "data") {
		t.Fatal("the journal was removed, although its records could not be synced")
	}

	failing.Store(false)
	w.close(w.open(), true)
	w.loseUnsynced()
	w.end(w.open(), tp("t", 0), 6)
}

func TestRestartAfterAFailedSyncWritesEveryFileAgain(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		synced int // records before the failure
	}{
		{"00000000000000000000.log", 0},
		{"00000000000000000000.log", 5},
		{"00000000000000000000.index", 5},
		{"00000000000000000000.timeindex", 5},
		{"partition.metadata", 0},
	} {
		w := newTestEnv(t)
		w.cfg.Log.SegmentBytes, w.cfg.Log.IndexIntervalBytes = 2000, 100
		failing := w.failWritebacks(c.name)
		d := w.open()
		l := w.create(d, tp("t", 0), id(1))
		w.fill(l, c.synced)
		d.Flush()
		w.fill(l, 30)
		failing.Store(true)
		w.failSync(d, l)

		failing.Store(false)
		w.close(w.open(), true)
		path := filepath.Join("data/t-0", c.name)
		want := w.readFile(path)
		w.loseUnsynced()
		if got := w.readFile(path); got != want {
			t.Errorf("%s with %d synced records: the disk has %q, want %q", c.name, c.synced, got, want)
		}
	}
}

func TestOnlyAStartThatMayFollowAFailedSyncRewritesRecords(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name     string
		machine  string
		clean    bool
		rewrites bool
	}{
		{name: "same boot", machine: "first 8:1", rewrites: true},
		{name: "another container", machine: "first 9:1", rewrites: true},
		{name: "unknown boot", rewrites: true},
		{name: "reboot", machine: "second 8:1"},
		{name: "clean stop", machine: "first 8:1", clean: true},
	} {
		w := newTestEnv(t)
		w.cfg.Machine = func(string) string { return "first 8:1" }
		d, _ := w.openJournaled()
		w.must(d.Registered(1, true))
		w.close(d, c.clean)

		var wrote atomic.Bool
		w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
			if op == vfstest.OpWrite && strings.HasSuffix(name, ".log") {
				wrote.Store(true)
			}
			return nil
		})
		w.cfg.Machine = func(string) string { return c.machine }
		w.end(w.open(), tp("t", 0), 6)
		if wrote.Load() != c.rewrites {
			t.Errorf("%s: rewrote the segment: %v, want %v", c.name, wrote.Load(), c.rewrites)
		}
	}
}

func TestRebootProvesNothingAfterAStartThatEndedBeforeItRegistered(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.cfg.Machine = func(string) string { return "first 8:1" }
	d, _ := w.openJournaled()
	w.must(d.Registered(1, true))
	w.close(d, false)
	w.loseUnsynced()

	// The first start after the reboot fails to sync what it has replayed, and is killed before it can react.
	w.cfg.Machine = func(string) string { return "second 8:1" }
	var killed atomic.Bool
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if killed.Load() {
			return syscall.EIO
		}
		if op == vfstest.OpSync && strings.HasSuffix(name, ".log") {
			killed.Store(true)
			return vfstest.ErrWriteback
		}
		return nil
	})
	if _, err := Open(w.cfg, w.fs, w.now); !errors.Is(err, vfstest.ErrWriteback) {
		t.Fatalf("a start on the failing disk returned %v, want the injected error", err)
	}

	w.fs = vfstest.NewErrorFS(w.mem, func(vfstest.Op, string) error { return nil })
	d = w.open()
	if epoch := d.PreviousBrokerEpoch(); epoch != 1 {
		t.Errorf("the previous broker epoch is %d, want 1", epoch)
	}
	w.close(d, true)
	w.loseUnsynced()
	w.end(w.open(), tp("t", 0), 6)
}

func TestFullCopyOnWriteDiskStillRecovers(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	d, _ := w.openJournaled()
	w.close(d, false)

	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpWrite && strings.HasSuffix(name, ".log") {
			return syscall.ENOSPC
		}
		return nil
	})
	w.end(w.open(), tp("t", 0), 6)
}
