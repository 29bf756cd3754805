package commitlog

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"pgregory.net/rapid"
)

const (
	futureDir = "other/t-0.0123456789abcdef0123456789abcdef-future"
	movedDir  = "other/t-0"
)

func (w *testEnv) future(l *Log) *Future {
	w.t.Helper()
	if err := w.mem.MkdirAll(futureDir, 0o755); err != nil {
		w.t.Fatal(err)
	}
	return NewFuture(l, futureDir, func(int) error { return nil })
}

// takeOver copies the log and switches to the copy, as the log's owner would.
func (w *testEnv) takeOver(f *Future) error {
	for {
		if err := f.Copy(); err != nil {
			return err
		}
		err := f.TakeOver(movedDir, func() (bool, error) {
			return true, w.mem.Rename(futureDir, movedDir)
		})
		if !errors.Is(err, ErrBehind) {
			if err == nil {
				err = w.mem.RemoveAll(testDir)
			}
			return err
		}
	}
}

// TestFutureLogReplacesCurrentLog verifies that a log is unchanged after moving to a new directory, including after a clean or
// unclean restart.
func TestFutureLogReplacesCurrentLog(t *testing.T) {
	for _, clean := range []bool{true, false} {
		t.Run(fmt.Sprint("clean ", clean), func(t *testing.T) {
			w := newTestEnv(t)
			w.cfg.SegmentBytes = 4000
			l := w.open()
			for i := range 40 {
				w.append(l, int32(i/10), produced(7, 0, int32(i*3), 3, w.nowMs+int64(i)))
			}
			want := readAll(t, l, 0, 1000)
			f := w.future(l)
			if err := w.takeOver(f); err != nil {
				t.Fatal(err)
			}
			if l.Dir() != movedDir {
				t.Fatalf("directory is %v, want %v", l.Dir(), movedDir)
			}
			if l.RecoveryPoint() != 120 {
				t.Fatalf("recovery point is %v, want 120", l.RecoveryPoint())
			}
			if f.End() != 120 {
				t.Fatalf("the end of the copy is %v, want 120", f.End())
			}
			if f.Bytes() != l.Size() {
				t.Fatalf("got %d copied bytes, want %d", f.Bytes(), l.Size())
			}
			// The producer state moved with the log.
			again, err := l.Append(4, produced(7, 0, 39*3, 3, w.nowMs), AppendCheck{Origin: Client})
			if err != nil || !again.Duplicate {
				t.Fatalf("%+v %v", again, err)
			}
			w.append(l, 4, produced(7, 0, 120, 3, w.nowMs))
			check := func(l *Log) {
				t.Helper()
				if got := readAll(t, l, 0, 1000); !bytes.HasPrefix(got, want) || l.EndOffset() != 123 {
					t.Fatalf("%d bytes of %d, end %d", len(got), len(want), l.EndOffset())
				}
				if epoch, end := l.EndOffsetForEpoch(1); epoch != 1 || end != 60 {
					t.Fatalf("epoch %d ends at %d", epoch, end)
				}
				if err := l.Check(); err != nil {
					t.Fatal(err)
				}
			}
			check(l)
			if err := l.Close(clean); err != nil {
				t.Fatal(err)
			}
			o := w.options()
			o.RecoveryPoint, o.CleanShutdown = 120, clean
			if clean {
				o.RecoveryPoint = 123
			}
			l, err = Open(movedDir, o)
			if err != nil {
				t.Fatal(err)
			}
			check(l)
		})
	}
}

// TestFutureIsDurable verifies that a power loss immediately after the move loses no data.
func TestFutureIsDurable(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.SegmentBytes = 4000
	l := w.open()
	for range 40 {
		w.append(l, 0, records(3, 100, w.nowMs))
	}
	f := w.future(l)
	for _, dir := range []string{"", "other"} {
		if err := w.mem.SyncDir(dir); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.takeOver(f); err != nil {
		t.Fatal(err)
	}
	if err := w.mem.SyncDir("other"); err != nil {
		t.Fatal(err)
	}
	w.mem = w.mem.CrashClone(crashNothingKept)
	w.env.FS = w.mem
	o := w.options()
	o.RecoveryPoint = 120
	l, err := Open(movedDir, o)
	if err != nil || l.EndOffset() != 120 {
		t.Fatal(l, err)
	}
	if err := l.Check(); err != nil {
		t.Fatal(err)
	}
}

// TestFutureFollowsTheLog verifies that the final copy is identical to the log, regardless of how the log changes
// between copy rounds.
func TestFutureFollowsTheLog(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		w := newTestEnv(t)
		w.cfg.SegmentBytes, w.cfg.RetentionBytes = 3000, 6000
		l := w.open()
		w.append(l, 0, records(3, 100, w.nowMs))
		f := w.future(l)
		compacted := false // after a compaction, a truncation may land in a gap
		for range rapid.IntRange(1, 12).Draw(r, "steps") {
			switch rapid.IntRange(0, 5).Draw(r, "step") {
			case 0:
				for range rapid.IntRange(1, 20).Draw(r, "batches") {
					w.append(l, 0, records(rapid.IntRange(1, 5).Draw(r, "n"), 100, w.nowMs))
				}
			case 1:
				if compacted {
					continue
				}
				to := rapid.Int64Range(l.StartOffset(), l.EndOffset()).Draw(r, "to")
				if err := l.TruncateTo(to); err != nil {
					r.Fatal(err)
				}
			case 2:
				if _, err := l.EnforceRetention(w.nowMs, l.EndOffset()); err != nil {
					r.Fatal(err)
				}
			case 3:
				if err := l.Sync(); err != nil {
					r.Fatal(err)
				}
				cfg := w.cfg
				cfg.Compact, compacted = true, true
				l.SetConfig(&cfg)
				d, err := l.CleanableRange(Unknown, l.EndOffset(), w.nowMs)
				if err != nil {
					r.Fatal(err)
				}
				if d.DirtyBytes > 0 {
					c := NewCompactor(CompactorOptions{MapBytes: 1 << 20, MapLoad: 0.9, Pace: func(int) error { return nil }})
					if _, err := c.Compact(l, d, w.nowMs); err != nil {
						r.Fatal(err)
					}
				}
			default:
				if err := f.Copy(); err != nil {
					r.Fatal(err)
				}
			}
		}
		start, end := l.StartOffset(), l.EndOffset()
		want := contents(r, l)
		if err := w.takeOver(f); err != nil {
			r.Fatal(err)
		}
		if got := contents(r, l); !bytes.Equal(got, want) {
			r.Fatalf("the contents changed in the move: %d bytes, before %d", len(got), len(want))
		}
		if l.StartOffset() != start {
			r.Fatalf("start offset is %v, want %v", l.StartOffset(), start)
		}
		if l.EndOffset() != end {
			r.Fatalf("end offset is %v, want %v", l.EndOffset(), end)
		}
		if err := l.Check(); err != nil {
			r.Fatal(err)
		}
		entries, err := w.mem.ReadDir(movedDir)
		if err != nil {
			r.Fatal(err)
		}
		logs := 0
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), logSuffix) {
				logs++
			}
		}
		if logs != l.Overview().Segments {
			r.Fatalf("%d files for %d segments", logs, l.Overview().Segments)
		}
		if err := l.Close(true); err != nil {
			r.Fatal(err)
		}
		o := w.options()
		o.LogStartOffset = start
		l, err = Open(movedDir, o)
		if err != nil {
			r.Fatal(err)
		}
		if got := contents(r, l); !bytes.Equal(got, want) {
			r.Fatalf("%d bytes after a recovery, %d before", len(got), len(want))
		}
	})
}

func contents(r *rapid.T, l *Log) (all []byte) {
	for next := l.StartOffset(); next < l.EndOffset(); {
		s, err := l.Read(next, 1<<20, l.EndOffset(), true)
		if err != nil {
			r.Fatal(err)
		}
		if s.Len() == 0 {
			break
		}
		b, err := s.Bytes()
		if err != nil {
			r.Fatal(err)
		}
		s.Release()
		all, next = append(all, b...), s.NextOffset
	}
	return all
}

// TestFutureWhileInUse moves a log that is continuously written and read.
func TestFutureWhileInUse(t *testing.T) {
	w := newTestEnv(t)
	w.cfg.SegmentBytes = 20_000
	l := w.open()
	w.append(l, 0, records(1, 100, w.nowMs))
	stop := make(chan struct{})
	var users sync.WaitGroup
	fail := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	users.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
			}
			_, err := l.Append(0, records(1, 100, 1), AppendCheck{})
			fail(err)
		}
	})
	users.Go(func() {
		for next := int64(0); ; {
			select {
			case <-stop:
				return
			default:
			}
			s, err := l.Read(next, 5000, l.EndOffset(), true)
			if err != nil {
				t.Error(err)
				return
			}
			if s.Len() > 0 {
				_, err = s.Bytes()
				fail(err)
				s.Release()
			}
			if next = s.NextOffset; next >= l.EndOffset() {
				next = 0
			}
		}
	})
	users.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
				fail(l.Sync())
			}
		}
	})
	f := w.future(l)
	if err := w.takeOver(f); err != nil {
		t.Error(err)
	}
	w.append(l, 0, records(1, 100, w.nowMs))
	close(stop)
	users.Wait()
	if err := l.Check(); err != nil {
		t.Fatal(err)
	}
}

// TestFutureFails verifies that an error in the target directory does not affect the log.
func TestFutureFails(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 0, records(3, 100, w.nowMs))
	broken := errors.New("input/output error")
	w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpSync && strings.HasPrefix(name, "other/") {
			return broken
		}
		return nil
	})
	f := w.future(l)
	if err := f.Copy(); !errors.Is(err, ErrTarget) || !errors.Is(err, broken) {
		t.Fatal(err)
	}
	w.append(l, 0, records(3, 100, w.nowMs))
	if l.Dir() != testDir {
		t.Fatalf("directory is %v, want %v", l.Dir(), testDir)
	}
	if err := l.Err(); err != nil {
		t.Fatalf("the log failed with the target: %v", err)
	}
	if l.EndOffset() != 6 {
		t.Fatalf("end offset is %v, want 6", l.EndOffset())
	}
}
