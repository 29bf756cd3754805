package logdir

import (
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestCloseSyncsEveryLog verifies that a slow disk does not end a clean shutdown, and that the progress is reported.
func TestCloseSyncsEveryLog(t *testing.T) {
	const partitions = 20
	w := newTestEnv(t)
	var uptime, progress atomic.Int64
	var text strings.Builder
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
		if op == vfstest.OpSync {
			uptime.Add(int64(time.Second))
		}
		return nil
	})
	w.cfg.Uptime = func() time.Duration { return time.Duration(uptime.Load()) }
	w.cfg.Logger = slog.New(slog.NewTextHandler(&text, nil))
	w.cfg.OnProgress = func() { progress.Add(1) }
	d := w.open()
	for i := range int32(partitions) {
		w.fill(w.create(d, tp("a", i), id(1)), 3)
	}
	w.close(d, true)
	if progress.Load() != partitions || !strings.Contains(text.String(), "Syncing and closing logs") {
		t.Errorf("progress was reported %d times, and the log is %q", progress.Load(), &text)
	}
	w.loseUnsynced()
	d = w.open()
	if !d.Dirs()[0].Clean {
		t.Error("the shutdown was not clean")
	}
	for i := range int32(partitions) {
		w.end(d, tp("a", i), 3)
	}
	w.close(d, true)
}

func TestRecoveryReportsItsProgress(t *testing.T) {
	const partitions = 20
	w := newTestEnv(t)
	d := w.open()
	for i := range int32(partitions) {
		w.fill(w.create(d, tp("a", i), id(1)), 3)
	}
	w.abandon(d)
	var progress atomic.Int64
	var text strings.Builder
	w.cfg.Stepped = true
	w.cfg.OnProgress = func() { progress.Add(1) }
	w.cfg.Uptime = func() time.Duration { return time.Duration(progress.Load()) * time.Second }
	w.cfg.Logger = slog.New(slog.NewTextHandler(&text, nil))
	w.must(w.open().SyncAll())
	for _, step := range []string{"Recovering logs after an unclean shutdown", "Syncing recovered logs"} {
		if !strings.Contains(text.String(), step+`" dir=data done=15 total=20`) || strings.Contains(text.String(), "done=16") {
			t.Errorf("the log is %s", &text)
		}
	}
}

func TestCloseReportsUnsyncedLogs(t *testing.T) {
	for _, file := range []string{highWatermarkName, ".log"} {
		w := newTestEnv(t)
		w.fs = vfstest.NewErrorFS(w.mem, vfstest.FailNth(vfstest.OpSync, 1,
			func(name string) bool { return strings.Contains(name, file) }, errDisk))
		d := w.open()
		w.fill(w.create(d, tp("a", 0), id(1)), 3)
		if err := d.Close(true); !errors.Is(err, errDisk) || w.exists("data/"+cleanShutdownName) {
			t.Errorf("after a failed sync of %s: %v", file, err)
		}
	}
}

// TestFlusherStopsOnClose verifies that the flusher stops on shutdown and that Close syncs the remaining logs.
func TestFlusherStopsOnClose(t *testing.T) {
	w := newTestEnv(t)
	var syncs atomic.Int64
	var d *Dirs
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpSync && strings.HasPrefix(name, "data/a-") && strings.HasSuffix(name, ".log") && syncs.Add(1) == 1 {
			close(d.stop)
		}
		return nil
	})
	w.cfg.Stepped = true // disables background goroutines
	d = w.open()
	for i := range int32(3) {
		w.fill(w.create(d, tp("a", i), id(1)), 3)
	}
	d.Flush()
	if n := syncs.Load(); n != 1 {
		t.Errorf("%d logs were synced", n)
	}
	d.stop = make(chan struct{})
	w.close(d, true)
	if n := syncs.Load(); n < 3 {
		t.Errorf("%d logs were eventually synced", n)
	}
	w.loseUnsynced()
	d = w.open()
	for i := range int32(3) {
		w.end(d, tp("a", i), 3)
	}
	w.close(d, true)
}
