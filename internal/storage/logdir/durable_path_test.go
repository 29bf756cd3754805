package logdir

import (
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// slowDisk delays each sync by a latency, and by the time that the file's new bytes need on a link that all files share. It counts the
// syncs.
type slowDisk struct {
	vfs.FS
	latency        time.Duration
	bytesPerSecond int64 // 0 means no limit

	journalSyncs, otherSyncs atomic.Int64

	mu       sync.Mutex
	unsynced map[string]int64
	busyTo   time.Time
}

func (d *slowDisk) Open(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.Open(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return slowFile{f, d}, nil
}

func (d *slowDisk) SyncDir(dir string) error {
	d.await(dir)
	return d.FS.SyncDir(dir)
}

func (d *slowDisk) await(name string) {
	if strings.Contains(name, ".brolga_journal") {
		d.journalSyncs.Add(1)
	} else {
		d.otherSyncs.Add(1)
	}

	d.mu.Lock()
	d.busyTo = time.Now().Add(max(time.Until(d.busyTo), 0))
	if d.bytesPerSecond > 0 {
		d.busyTo = d.busyTo.Add(time.Duration(d.unsynced[name]) * time.Second / time.Duration(d.bytesPerSecond))
	}
	delete(d.unsynced, name)
	wait := time.Until(d.busyTo) + d.latency
	d.mu.Unlock()
	time.Sleep(wait)
}

type slowFile struct {
	vfs.File
	disk *slowDisk
}

func (f slowFile) WriteAt(p []byte, off int64) (int, error) {
	f.disk.mu.Lock()
	f.disk.unsynced[f.Name()] += int64(len(p))
	f.disk.mu.Unlock()
	return f.File.WriteAt(p, off)
}

func (f slowFile) Datasync() error {
	f.disk.await(f.Name())
	return f.File.Datasync()
}

// onSlowDisk runs a test with a journal and real goroutines, but without background work.
func onSlowDisk(t *testing.T, disk *slowDisk, test func(*testEnv, *Dirs)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		disk.FS, disk.unsynced = w.mem, map[string]int64{}
		w.fs = disk
		w.cfg.JournalBytes = func(string) int64 { return 256 << 20 }
		w.cfg.Log.MaxMessageBytes = 2 * maxJournaledBytes
		d := w.open()
		defer w.close(d, false)
		d.SetJournal(true)
		time.Sleep(time.Minute)
		test(w, d)
	})
}

// appendZeros appends a record whose value has the given size.
func (w *testEnv) appendZeros(l *commitlog.Log, size int) {
	w.t.Helper()
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(w.now(), nil, make([]byte, size))
	_, err := l.Append(0, b.Build(nil), commitlog.AppendCheck{})
	w.must(err)
}

// write appends a record of the given size to each log, and returns how long it takes until all are durable.
func (w *testEnv) write(d *Dirs, size int, logs ...*commitlog.Log) time.Duration {
	w.t.Helper()
	for _, l := range logs {
		w.appendZeros(l, size)
	}

	began, done := time.Now(), make(synced, len(logs))
	for _, l := range logs {
		d.SyncSoon(l, done)
	}
	for range logs {
		w.must(<-done)
	}
	return time.Since(began)
}

func (w *testEnv) createMany(d *Dirs, topic string, count int32) (logs []*commitlog.Log) {
	for i := range count {
		logs = append(logs, w.create(d, tp(topic, i), id(topic[0])))
	}
	return logs
}

func TestFirstWriteWaitsForTwoSyncs(t *testing.T) {
	t.Parallel()
	const latency = 20 * time.Millisecond
	onSlowDisk(t, &slowDisk{latency: latency}, func(w *testEnv, d *Dirs) {
		l := w.create(d, tp("t", 0), id(1))
		if took := w.write(d, 100, l); took != 2*latency {
			w.t.Errorf("the first write took %v", took)
		}
		if took := w.write(d, 100, l); took != latency {
			w.t.Errorf("the second write took %v", took)
		}

		after, err := Open(w.cfg, w.mem.CrashClone(vfstest.CrashOptions{}), w.now)
		w.must(err)
		defer w.close(after, false)
		w.end(after, tp("t", 0), 2)
		if got, err := after.TopicID(tp("t", 0)); got != id(1) {
			w.t.Errorf("the topic ID is %v, %v", got, err)
		}
	})
}

func TestFirstWritesDoNotDelayOtherLogs(t *testing.T) {
	t.Parallel()
	const latency = 20 * time.Millisecond
	onSlowDisk(t, &slowDisk{latency: latency}, func(w *testEnv, d *Dirs) {
		old := w.create(d, tp("old", 0), id(1))
		w.write(d, 100, old)
		w.must(old.Sync())

		var first sync.WaitGroup
		defer first.Wait()
		logs := w.createMany(d, "new", 300)
		first.Go(func() { w.write(d, 100, logs...) })
		synctest.Wait()
		for _, size := range []int{100, maxJournaledBytes} {
			if took := w.write(d, size, old); took > 2*latency {
				w.t.Errorf("a write of %d bytes took %v", size, took)
			}
		}
	})
}

func TestRoundOfBusyLogsCostsOneSync(t *testing.T) {
	t.Parallel()
	const rounds = 20
	w := newTestEnv(t)
	disk := &slowDisk{FS: w.mem, unsynced: map[string]int64{}}
	w.fs = disk
	w.cfg.JournalBytes = func(string) int64 { return 64 << 20 }
	d, _ := w.openJournaled()
	logs := w.createMany(d, "busy", 6)

	for round := range rounds + 1 {
		if round == 1 { // the logs are no longer new
			disk.journalSyncs.Store(0)
			disk.otherSyncs.Store(0)
		}
		for _, l := range logs {
			w.fill(l, 500)
		}
		w.commit(d, logs...)
	}
	if n := disk.journalSyncs.Load(); n != rounds {
		t.Errorf("%d rounds synced the journal %d times", rounds, n)
	}
	if n := disk.otherSyncs.Load(); n != 0 {
		t.Errorf("%d rounds synced other files %d times", rounds, n)
	}

	// A frame would queue behind the writes that a log saves up for its next flush.
	for _, l := range logs {
		tail, _ := l.CopyTail(nil)
		if tail.Unwritten > 2*writebackBytes {
			t.Errorf("the writeback of %d bytes of %s has not been started", tail.Unwritten, l.Dir())
		}
	}
}

func TestFramesStayWithinTheirMemory(t *testing.T) {
	t.Parallel()
	const frameBytes = 64 << 10
	w := newTestEnv(t)
	disk := &slowDisk{FS: w.mem, unsynced: map[string]int64{}}
	w.fs = disk
	w.cfg.MaxFrameBytes = frameBytes
	w.cfg.JournalBytes = func(string) int64 { return 64 << 20 }
	d, large := w.openJournaled()
	logs := w.createMany(d, "many", 40)

	var total int64
	disk.journalSyncs.Store(0)
	for _, l := range logs {
		w.fill(l, 100)
		total += l.UnflushedBytes()
	}
	w.fill(large, 1000)
	w.commit(d, append(logs, large)...)

	if frames := disk.journalSyncs.Load(); frames < total/(2*frameBytes) {
		t.Errorf("%d bytes were written in %d frames", total, frames)
	}
	if large.RecoveryPoint() != large.EndOffset() {
		t.Error("a tail that is larger than a frame was not synced directly")
	}
}

func TestOnlyALimitedBandwidthTakesStreamsOutOfTheJournal(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		disk   *slowDisk
		bypass bool
	}{
		"low bandwidth": {&slowDisk{latency: 200 * time.Microsecond, bytesPerSecond: 30 << 20}, true},
		"high latency":  {&slowDisk{latency: 20 * time.Millisecond, bytesPerSecond: 1 << 30}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onSlowDisk(t, c.disk, func(w *testEnv, d *Dirs) {
				streams, quiet := w.createMany(d, "stream", 3), w.create(d, tp("quiet", 0), id(1))
				w.write(d, 100, append(streams, quiet)...)
				for began := time.Now(); time.Since(began) < 4*streamWindow; {
					w.write(d, 80<<10, streams...)
				}
				w.write(d, 100, quiet)

				for _, l := range streams {
					if synced := l.RecoveryPoint() == l.EndOffset(); synced != c.bypass {
						w.t.Errorf("%s was synced directly: %v", l.Dir(), synced)
					}
				}
				if quiet.RecoveryPoint() != 0 {
					w.t.Error("the quiet log was synced directly")
				}

				after, err := Open(w.cfg, w.mem.CrashClone(vfstest.CrashOptions{}), w.now)
				w.must(err)
				defer w.close(after, false)
				w.end(after, tp("stream", 0), streams[0].EndOffset())
			})
		})
	}
}

func TestStreamsReturnToTheJournal(t *testing.T) {
	t.Parallel()
	const bytes = 10 << 20 // per window
	var log commitlog.Log
	saturated := func(s *streamDetector) {
		s.journaled[&log] = bytes
		s.recordFrame(time.Millisecond)
		s.recordFrame(streamWindow * 9 / 10)
		s.update(s.began + streamWindow)
	}
	for name, c := range map[string]struct {
		bytes   int64
		windows int
	}{
		"when they are slower without it": {bytes / 2, 1},
		"for another try":                 {2 * bytes, int(streamPeriod / streamWindow)},
	} {
		s := &streamDetector{journaled: map[*commitlog.Log]int{}}
		saturated(s)
		if s.isStream(&log) {
			t.Fatal("one stall has made a stream")
		}
		saturated(s)

		windows := 0
		for ; s.isStream(&log) && windows <= c.windows; windows++ {
			s.direct.Add(c.bytes)
			s.update(s.began + streamWindow)
		}
		if windows != c.windows {
			t.Errorf("%s: after %d windows, want %d", name, windows, c.windows)
		}
	}
}

func TestIdleJournalRarelyWakesUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		var ticks atomic.Int64
		w.cfg.NewTicker = nil
		w.cfg.JournalBytes = func(string) int64 {
			ticks.Add(1)
			return 1 << 20
		}
		d := w.open()
		defer w.close(d, true)
		d.SetJournal(true)
		ticksIn := func(period time.Duration) int64 {
			ticks.Store(0)
			time.Sleep(period)
			return ticks.Load()
		}

		if n := ticksIn(time.Minute); n > 15 {
			t.Errorf("%d ticks in an idle minute", n)
		}
		w.write(d, 100, w.create(d, tp("t", 0), id(1)))
		if n := ticksIn(time.Second); n < 9 {
			t.Errorf("%d ticks in the second after a write", n)
		}
		d.Flush()
		if n := ticksIn(time.Minute); n > 15 {
			t.Errorf("%d ticks in an idle minute after the flush", n)
		}
	})
}

func TestManyJournaledLogsAreFlushedOverSeveralIntervals(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	d, _ := w.openJournaled()
	for _, l := range w.createMany(d, "many", 399) {
		w.fill(l, 1)
	}
	d.selectDirty(d.dirs[0], flushBudget)
	if n := len(d.dirs[0].journal.toFlush.Load().logs); n != 100 {
		t.Errorf("one interval flushes %d of 400 logs, want 100", n)
	}
}
