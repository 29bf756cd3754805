package logdir

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func TestCompactionWithoutSpaceIsPostponed(t *testing.T) {
	w := newCleanerEnv(t)
	w.log.SegmentBytes = 20_000
	var full atomic.Bool
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if full.Load() && op == vfstest.OpWrite && commitlog.IsCompactionOutput(name) && strings.Contains(name, "large") {
			return syscall.ENOSPC
		}
		return nil
	})
	w.open()
	defer w.d.Close(false)
	large, small := w.create("large"), w.create("small")
	w.fill(large, 200_000)
	w.fill(small, 100_000)
	full.Store(true)
	w.clean()
	if dir := w.d.Dirs()[0]; dir.Offline {
		t.Fatalf("the full directory is offline: %+v", dir)
	}
	if large.Size() < 200_000 {
		t.Fatalf("the large log has %d bytes, want it to keep at least 200000", large.Size())
	}
	if small.Size() > 50_000 {
		t.Fatalf("the small log has %d bytes, want it compacted to at most 50000", small.Size())
	}
	full.Store(false)
	w.nowMs.Add(noSpaceDelayMs)
	w.clean()
	if large.Size() > 50_000 {
		t.Errorf("%d bytes are left", large.Size())
	}
}

func TestFullDirectoryGetsNoPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t, "d1", "d2")
		var full atomic.Bool
		full.Store(true)
		w.cfg.Admit = func(dir string, _ int) bool { return dir != "d2" || !full.Load() }
		w.cfg.NewTicker = nil
		d := w.open()
		watch(d)
		w.create(d, tp("b", 0), id(2))
		w.fill(w.create(d, tp("a", 0), id(1)), 50)
		wantPlace(t, d, "d1")
		if err := d.MoveTo(tp("a", 0), "d2"); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Minute)
		wantPlace(t, d, "d1")
		full.Store(false)
		<-time.After(time.Minute)
		wantPlace(t, d, "d2")
		w.close(d, true)
	})
}
