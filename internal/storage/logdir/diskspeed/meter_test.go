package diskspeed

import (
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// discardFS has files whose writes cost nothing.
type discardFS struct{ vfs.FS }

type discardFile struct{ vfs.File }

func (d discardFS) Open(name string, flag int, perm os.FileMode) (vfs.File, error) {
	f, err := d.FS.Open(name, flag, perm)
	return discardFile{f}, err
}

func (discardFile) WriteAt(p []byte, _ int64) (int, error) { return len(p), nil }

// load is a writer that syncs one file in a loop for two minutes.
type load struct {
	file  string
	sync  func(n int, elapsed time.Duration) time.Duration // the time of the nth sync
	pause time.Duration                                    // between syncs
	bytes int                                              // before each sync
	late  time.Duration                                    // of every poll
}

func always(d time.Duration) func(int, time.Duration) time.Duration {
	return func(int, time.Duration) time.Duration { return d }
}

// between returns syncs that take d in a period, and otherwise a millisecond.
func between(from, to, d time.Duration) func(int, time.Duration) time.Duration {
	return func(_ int, elapsed time.Duration) time.Duration {
		if elapsed >= from && elapsed < to {
			return d
		}
		return time.Millisecond
	}
}

// outcome has the last reading, and the first time at which the disk was slow.
type outcome struct {
	Reading
	slowAfter, mostBlocked time.Duration
}

func (l load) run(t *testing.T) (result outcome) {
	const length = 2 * time.Minute
	begin, count := time.Now(), 0
	disk := vfstest.NewErrorFS(vfstest.NewMem(), func(op vfstest.Op, _ string) error {
		if op == vfstest.OpSync {
			count++
			time.Sleep(l.sync(count, time.Since(begin)))
		}
		return nil
	})
	meter := New(discardFS{disk}, "/data")
	for _, dir := range []string{"/data", "/data2"} {
		if err := meter.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	f, err := meter.Open(l.file, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		t.Fatal(err)
	}

	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		time.Sleep(time.Microsecond) // so that no sync begins or ends at the instant of a poll
		for data := make([]byte, l.bytes); time.Since(begin) < length; time.Sleep(l.pause) {
			f.WriteAt(data, 0)
			f.Datasync()
		}
	})

	for time.Since(begin) < length {
		time.Sleep(Interval)
		result.Reading = meter.Poll(time.Now().Add(-l.late), true)
		result.mostBlocked = max(result.mostBlocked, result.Blocked)
		if result.Slow && result.slowAfter == 0 {
			result.slowAfter = time.Since(begin)
		}
	}
	return result
}

func TestSlowDiskIsReportedWithinAMinute(t *testing.T) {
	t.Parallel()
	const onset = time.Minute
	for name, l := range map[string]load{
		"300 ms":               {sync: between(onset, time.Hour, 300*time.Millisecond), pause: 50 * time.Millisecond},
		"1.5 seconds":          {sync: between(onset, time.Hour, 1500*time.Millisecond), pause: 200 * time.Millisecond},
		"12 seconds":           {sync: between(onset, time.Hour, 12*time.Second), pause: 200 * time.Millisecond},
		"a write now and then": {sync: between(onset, time.Hour, time.Second), pause: 10 * time.Second},
		"every tenth sync": {pause: 20 * time.Millisecond, sync: func(n int, elapsed time.Duration) time.Duration {
			if elapsed > onset && n%10 == 0 {
				return 2 * time.Second
			}
			return time.Millisecond
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			l.file = "/data/log"
			if got := l.run(t).slowAfter; got <= onset || got > onset+55*time.Second {
				t.Errorf("%s: slow after %v, want within 55s after %v", name, got, onset)
			}
		})
	}
}

func TestHealthyDiskIsNotSlow(t *testing.T) {
	t.Parallel()
	const file = "/data/log"
	for name, l := range map[string]load{
		"a laptop":                {file: file, sync: always(20 * time.Millisecond)},
		"a short spike":           {file: file, sync: between(time.Minute, 80*time.Second, 2*time.Second), pause: 50 * time.Millisecond},
		"a single long sync":      {file: file, sync: between(time.Minute, 61*time.Second, 50*time.Second), pause: 50 * time.Millisecond},
		"an almost idle node":     {file: file, sync: always(time.Second), pause: 45 * time.Second},
		"a busy disk":             {file: file, sync: always(time.Second), bytes: 30 << 20},
		"a process without a CPU": {file: file, sync: always(time.Second), late: 300 * time.Millisecond},
		"another directory":       {file: "/data2/log", sync: always(time.Second)},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := l.run(t)
			if got.slowAfter != 0 {
				t.Errorf("%s: slow after %v", name, got.slowAfter)
			}
			if got.Stalls > 1 {
				t.Errorf("%s: %d stalls", name, got.Stalls)
			}
		})
	}
}

func TestReadingHasTheSyncTimeAndTheStalls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		if got := (load{file: "/data/log", sync: always(20 * time.Millisecond)}).run(t).Sync; got != 20*time.Millisecond {
			t.Errorf("got the sync time %v, want 20ms", got)
		}

		got := load{file: "/data/log", sync: always(5 * time.Second), pause: 25 * time.Second}.run(t)
		if got.Stalls != 4 {
			t.Errorf("got %d stalls, want 4", got.Stalls)
		}
		if got.mostBlocked != 4500*time.Millisecond {
			t.Errorf("blocked for at most %v, want 4.5s", got.mostBlocked)
		}
	})
}
