package logdir

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// newMoveEnv creates two data directories with a partition in the first.
func newMoveEnv(t *testing.T, records int) (*testEnv, *Dirs, *commitlog.Log) {
	w := newTestEnv(t, "d1", "d2")
	lc := commitlog.DefaultConfig()
	lc.SegmentBytes = 2000
	w.cfg.Log = &lc
	d := w.open()
	watch(d)
	l := w.create(d, tp("a", 0), id(1))
	w.fill(l, records)
	return w, d, l
}

func watch(d *Dirs) {
	d.SetHighWatermarks(func(p commitlog.TopicPartition) (int64, bool) {
		l, err := d.Get(p)
		if err != nil {
			return 0, false
		}
		return l.EndOffset(), true
	})
}

func (w *testEnv) names(dir string) (names []string) {
	entries, err := w.mem.ReadDir(dir)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

func wantPlace(t *testing.T, d *Dirs, want string) {
	t.Helper()
	switch info, ok := d.Describe(tp("a", 0)); {
	case !ok:
		t.Fatalf("the partition is unknown, want it in %s", want)
	case info.Dir != want:
		t.Fatalf("the partition is in %s, want it in %s", info.Dir, want)
	case info.Err != nil:
		t.Fatalf("the partition in %s has failed: %v", want, info.Err)
	}
}

// TestMoveTo moves a partition to the other directory and back, including its files.
func TestMoveTo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, d, l := newMoveEnv(t, 50)
		if err := l.AdvanceStartOffset(7); err != nil {
			t.Fatal(err)
		}
		var notified []commitlog.TopicPartition
		d.SetOnMoved(func(p commitlog.TopicPartition) { notified = append(notified, p) })
		for i, to := range []string{"d2", "d1", "d2"} {
			if err := d.MoveTo(tp("a", 0), to); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			wantPlace(t, d, to)
			if len(notified) != i+1 || len(d.Futures()) != 0 {
				t.Fatalf("notifications %v, moves in progress %v", notified, d.Futures())
			}
			w.fill(l, 1)
		}
		w.end(d, tp("a", 0), 53)
		w.nowMs.Add(60_000)
		(&housekeeper{d: d, lastRetention: w.now()}).runOnce(w.now())
		if got := fmt.Sprint(w.names("d1"), w.names("d2")); got != "[] [a-0]" {
			t.Error(got)
		}
		if w.exists(filepath.Join("d2/a-0", movedName)) {
			t.Error("marker file was not removed")
		}
		w.abandon(d)
		d = w.open()
		wantPlace(t, d, "d2")
		w.end(d, tp("a", 0), 53)
		if s := w.get(d, tp("a", 0)).StartOffset(); s != 7 {
			t.Errorf("the log starts at %d", s)
		}
		if got, err := d.TopicID(tp("a", 0)); got != id(1) || err != nil {
			t.Error(got, err)
		}
		w.close(d, true)
	})
}

// TestMoveToErrors covers the error cases of AlterReplicaLogDirs.
func TestMoveToErrors(t *testing.T) {
	w, d, _ := newMoveEnv(t, 1)
	for _, tc := range []struct {
		tp   commitlog.TopicPartition
		path string
		want error
	}{
		{tp("a", 0), "d3", ErrUnknownDirectory},
		{tp("a", 0), "d1", nil},
		{tp("b", 0), "d2", ErrUnknownPartition},
		{tp(strings.Repeat("x", 249), 0), "d2", ErrNameTooLong},
	} {
		if err := d.MoveTo(tc.tp, tc.path); !errors.Is(err, tc.want) {
			t.Errorf("%s to %s: %v", tc.tp, tc.path, err)
		}
	}
	// A partition that does not exist yet will be created in the requested directory.
	w.create(d, tp("c", 0), id(3))
	w.create(d, tp("b", 0), id(2))
	if info, _ := d.Describe(tp("b", 0)); info.Dir != "d2" {
		t.Errorf("%+v", info)
	}
	d.fail(d.dirs[1], errDisk)
	if err := d.MoveTo(tp("a", 0), "d2"); !errors.Is(err, ErrOffline) {
		t.Error(err)
	}
	if err := d.MoveTo(tp("b", 0), "d1"); !errors.Is(err, ErrOffline) {
		t.Error(err)
	}
	w.close(d, true)
}

// TestMoveIsThrottledAndCancelled verifies that a move respects its rate limit, reports its progress, and is canceled
// by a move back to the source directory.
func TestMoveIsThrottledAndCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t, "d1", "d2")
		w.cfg.NewTicker = nil
		lc := commitlog.DefaultConfig()
		lc.SegmentBytes = 20_000
		w.cfg.Log = &lc
		begin := time.Now()
		d, err := Open(w.cfg, w.fs, func() int64 { return w.now() + time.Since(begin).Milliseconds() })
		if err != nil {
			t.Fatal(err)
		}
		l := w.create(d, tp("a", 0), id(1))
		w.fill(l, 500)
		size := l.Size()
		d.SetMoveRate(size / 10) // the move takes ten seconds
		if err := d.MoveTo(tp("a", 0), "d2"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
		f := d.Futures()
		if len(f) != 1 || f[0].Dir != "d2" {
			t.Fatalf("got the future logs %+v, want one in d2", f)
		}
		if f[0].Bytes < size*4/10 || f[0].Bytes > size*7/10 {
			t.Fatalf("%d of %d bytes were copied, want 40 to 70%%", f[0].Bytes, size)
		}
		if f[0].End < 200 || f[0].End > 350 {
			t.Fatalf("the future log ends at %d, want 200 to 350", f[0].End)
		}
		if err := d.MoveTo(tp("a", 0), "d2"); err != nil { // repeat the request
			t.Fatal(err)
		}
		if got := d.Futures(); len(got) != 1 || got[0].Bytes != f[0].Bytes {
			t.Fatalf("%+v, before %+v", got, f)
		}
		if err := d.MoveTo(tp("a", 0), "d1"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second)
		synctest.Wait()
		wantPlace(t, d, "d1")
		if got := w.names("d2"); len(got) != 1 || !strings.HasSuffix(got[0], deleteSuffix) {
			t.Fatalf("d2 has %v, want only a directory that is marked for deletion", got)
		}
		if got := d.Futures(); len(got) != 0 {
			t.Fatalf("got the future logs %+v, want none", got)
		}
		time.Sleep(66 * time.Second)
		synctest.Wait()
		if got := w.names("d2"); len(got) != 0 {
			t.Errorf("%v", got)
		}
		d.SetMoveRate(0)
		if err := d.MoveTo(tp("a", 0), "d2"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		wantPlace(t, d, "d1")
		// Deleting a partition ends its move.
		if err := d.Delete(tp("a", 0), id(1)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute + 10*time.Second)
		synctest.Wait()
		if got := append(w.names("d1"), w.names("d2")...); len(got) != 0 {
			t.Errorf("%v", got)
		}
		w.close(d, true)
	})
}

// TestMoveSurvivesCrash simulates a kill or a power loss at every mutating file operation of a move. Afterwards the
// partition must exist exactly once with all its records, and must reach its target directory.
func TestMoveSurvivesCrash(t *testing.T) {
	for _, power := range []bool{false, true} {
		for at := int64(1); ; at++ {
			if !crashDuringMove(t, power, at) {
				if at < 20 {
					t.Errorf("a move took only %d steps", at)
				}
				break
			}
		}
	}
}

// crashDuringMove crashes at mutating operation number at. It returns false if the move completed first.
func crashDuringMove(t *testing.T, power bool, at int64) (crashed bool) {
	synctest.Test(t, func(t *testing.T) {
		w, d, l := newMoveEnv(t, 30)
		if err := l.AdvanceStartOffset(3); err != nil {
			t.Fatal(err)
		}
		d.Flush()
		(&housekeeper{d: d, lastRetention: w.now()}).runOnce(w.now())
		var steps atomic.Int64
		d.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
			if !op.Changes() || steps.Add(1) < at {
				return nil
			}
			return errDisk
		})
		d.env.FS = d.fs
		_ = d.MoveTo(tp("a", 0), "d2")
		synctest.Wait()
		crashed = steps.Load() >= at
		if crashed {
			for _, dd := range d.dirs {
				dd.lock.Close()
			}
			close(d.stop)
			d.wg.Wait()
		} else {
			w.abandon(d)
		}
		if power {
			w.loseUnsynced()
		}
		d = w.open()
		watch(d)
		if n := len(d.All()); n != 1 {
			t.Fatalf("step %d: %d partitions", at, n)
		}
		w.end(d, tp("a", 0), 30)
		if s := w.get(d, tp("a", 0)).StartOffset(); s != 3 {
			t.Errorf("step %d: the log starts at %d", at, s)
		}
		w.fill(w.get(d, tp("a", 0)), 1)
		synctest.Wait()
		if len(d.Futures()) != 0 {
			t.Errorf("step %d: %+v", at, d.Futures())
		}
		if err := d.MoveTo(tp("a", 0), "d2"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		wantPlace(t, d, "d2")
		w.end(d, tp("a", 0), 31)
		w.close(d, true)
	})
	return crashed
}

// TestConcurrentMoves verifies that concurrent moves are limited, by default to one per directory, and share the configured
// rate.
func TestConcurrentMoves(t *testing.T) {
	for threads, atOnce := range map[int]int{0: 2, 1: 1, 3: 3} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestEnv(t, "d1", "d2")
			w.cfg.NewTicker, w.cfg.MoveThreads = nil, threads
			lc := commitlog.DefaultConfig()
			lc.SegmentBytes = 2000
			w.cfg.Log = &lc
			begin := time.Now()
			d, err := Open(w.cfg, w.fs, func() int64 { return w.now() + time.Since(begin).Milliseconds() })
			if err != nil {
				t.Fatal(err)
			}
			var size int64
			for i := range int32(8) { // half of them in each directory
				l := w.create(d, tp("a", i), id(1))
				w.fill(l, 500)
				size = l.Size()
			}
			d.SetMoveRate(size / 10)
			for i := range int32(8) {
				if err := d.MoveTo(tp("a", i), "d2"); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(5 * time.Second)
			synctest.Wait()
			under := 0
			for _, f := range d.Futures() {
				if f.Bytes > 0 {
					under++
				}
			}
			if under != atOnce {
				t.Errorf("%d threads: %d concurrent moves, want %d", threads, under, atOnce)
			}
			time.Sleep(31 * time.Second)
			synctest.Wait()
			if len(d.Futures()) == 0 {
				t.Errorf("%d threads: four moves of 10 s took less than 36 s", threads)
			}
			time.Sleep(10 * time.Second)
			synctest.Wait()
			if f := d.Futures(); len(f) != 0 {
				t.Errorf("%d threads: %v are left after 46 s", threads, f)
			}
			w.close(d, true)
		})
	}
}
