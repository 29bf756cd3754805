package logdir

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func oneBatch() []byte {
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(1_795_400_000_000, []byte("k"), make([]byte, 1000))
	return b.Build(nil)
}

// TestBackground verifies that within the flush interval, all appended records are synced and the recovery points, high
// watermarks and start offsets are checkpointed.
func TestBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		w.cfg.NewTicker = nil
		begin := time.Now()
		d, err := Open(w.cfg, w.fs, func() int64 { return w.now() + time.Since(begin).Milliseconds() })
		if err != nil {
			t.Fatal(err)
		}
		l := w.create(d, tp("a", 0), id(1))
		w.create(d, tp("idle", 0), id(2))
		d.SetHighWatermarks(func(p commitlog.TopicPartition) (int64, bool) { return 4, p.Topic == "a" })
		w.fill(l, 10)
		time.Sleep(7 * time.Second)
		synctest.Wait()
		if got := readRows(t, w.mem, "data/recovery-point-offset-checkpoint"); !strings.Contains(got, "a 0 10\n") {
			t.Errorf("recovery points %q", got)
		}
		if got := readRows(t, w.mem, "data/replication-offset-checkpoint"); got != "0\n1\na 0 4\n" {
			t.Errorf("high watermarks %q", got)
		}
		if got := readRows(t, w.mem, "data/log-start-offset-checkpoint"); got != "0\n0\n" {
			t.Errorf("start offsets %q", got)
		}
		if err := l.AdvanceStartOffset(3); err != nil {
			t.Fatal(err)
		}
		time.Sleep(6 * time.Second)
		synctest.Wait()
		if got := readRows(t, w.mem, "data/log-start-offset-checkpoint"); got != "0\n1\na 0 3\n" {
			t.Errorf("start offsets %q", got)
		}
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if n := d.env.FDs.Len(); n != 0 {
			t.Errorf("%d descriptors of idle logs are open", n)
		}
		w.abandon(d)
		w.loseUnsynced()
		d, err = Open(w.cfg, w.fs, w.now)
		if err != nil {
			t.Fatal(err)
		}
		w.end(d, tp("a", 0), 10)
		if s := w.get(d, tp("a", 0)).StartOffset(); s != 3 {
			t.Errorf("start %d", s)
		}
		w.close(d, true)
	})
}

// TestFlusherIsIdleWhenClean verifies that the flusher's ticker runs only while a log is dirty.
func TestFlusherIsIdleWhenClean(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		var ticking atomic.Int32
		w.cfg.NewTicker = func(d time.Duration) (<-chan time.Time, func()) {
			if d != flushTick {
				return nil, func() {}
			}
			ticking.Add(1)
			tick := time.NewTicker(d)
			return tick.C, func() { tick.Stop(); ticking.Add(-1) }
		}
		begin := time.Now()
		d, err := Open(w.cfg, w.fs, func() int64 { return w.now() + time.Since(begin).Milliseconds() })
		if err != nil {
			t.Fatal(err)
		}
		l := w.create(d, tp("a", 0), id(1))
		for end := int64(1); end < 4; end++ {
			synctest.Wait()
			if n := ticking.Load(); n != 0 {
				t.Errorf("%d tickers while idle", n)
			}
			w.fill(l, 1)
			synctest.Wait()
			if n := ticking.Load(); n != 1 {
				t.Errorf("%d tickers with records to sync", n)
			}
			time.Sleep(time.Minute)
			if l.RecoveryPoint() != end {
				t.Errorf("recovery point %d, want %d", l.RecoveryPoint(), end)
			}
		}
		w.close(d, true)
	})
}

// TestFlushAtUnflushedBytesLimit verifies that logs with a lot of unsynced data, or with flush.ms, are synced before the flush
// interval ends.
func TestFlushAtUnflushedBytesLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t)
		w.cfg.NewTicker = nil
		w.cfg.FlushInterval = time.Hour
		begin := time.Now()
		d, err := Open(w.cfg, w.fs, func() int64 { return w.now() + time.Since(begin).Milliseconds() })
		if err != nil {
			t.Fatal(err)
		}
		little, much := w.create(d, tp("little", 0), id(1)), w.create(d, tp("much", 0), id(2))
		soon := commitlog.DefaultConfig()
		soon.FlushMs = 500
		timed, err := d.Create(tp("timed", 0), id(3), DirAssignment{}, &soon)
		if err != nil {
			t.Fatal(err)
		}
		w.fill(little, 1)
		w.fill(timed, 1)
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(w.now(), nil, make([]byte, 1<<20-200))
		big := b.Build(nil)
		for range 65 {
			batch.SetBaseOffset(big, 0)
			if _, err := much.Append(0, big, commitlog.AppendCheck{}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(3 * time.Second)
		synctest.Wait()
		if got := little.RecoveryPoint(); got != 0 {
			t.Errorf("the log with little data is synced up to %d, want 0", got)
		}
		if got := much.RecoveryPoint(); got != 65 {
			t.Errorf("the log with much data is synced up to %d, want 65", got)
		}
		if got := timed.RecoveryPoint(); got != 1 {
			t.Errorf("the log with a flush interval is synced up to %d, want 1", got)
		}
		w.close(d, true)
	})
}

// TestRetention verifies that the housekeeper enforces retention and never deletes records above the high watermark.
func TestRetention(t *testing.T) {
	w := newTestEnv(t)
	lc := commitlog.DefaultConfig()
	lc.SegmentBytes, lc.RetentionBytes, lc.FileDeleteDelayMs = 1000, 2000, 1000
	w.cfg.LogConfig = func(p commitlog.TopicPartition) *commitlog.Config {
		if p.Topic == "small" {
			return &lc
		}
		return nil
	}
	d := w.open()
	l := w.create(d, tp("small", 0), id(1))
	w.fill(l, 100)
	size := l.Size()
	d.EnforceRetention(w.now())
	if l.Size() != size {
		t.Error("retention without a high watermark")
	}
	hw := int64(20)
	d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { return hw, true })
	d.EnforceRetention(w.now())
	if s := l.StartOffset(); s == 0 || s > 20 {
		t.Errorf("start %d", s)
	}
	hw = 100
	d.EnforceRetention(w.now())
	if l.Size() > 3000 {
		t.Errorf("%d bytes left", l.Size())
	}
	w.nowMs.Add(1001)
	d.EnforceRetention(w.now())
	entries, _ := w.mem.ReadDir("data/small-0")
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".deleted") {
			t.Errorf("%s is left", e.Name())
		}
	}
	w.end(d, tp("small", 0), 100)
	w.close(d, true)
}

// TestTruncationBelowTheCheckpoint verifies that the checkpoint is lowered before a truncation, so that a crash right
// after it does not look like corruption.
func TestTruncationBelowTheCheckpoint(t *testing.T) {
	for _, power := range []bool{false, true} {
		w := newTestEnv(t)
		d := w.open()
		l := w.create(d, tp("a", 0), id(1))
		w.fill(w.create(d, tp("b", 0), id(2)), 5)
		w.fill(l, 10)
		d.Flush()
		if err := l.TruncateTo(4); err != nil {
			t.Fatal(err)
		}
		if got := readRows(t, w.mem, "data/recovery-point-offset-checkpoint"); got != "0\n2\na 0 4\nb 0 5\n" {
			t.Errorf("%q", got)
		}
		w.fill(l, 1)
		w.abandon(d)
		if power {
			w.loseUnsynced()
		}
		d = w.open()
		if power {
			w.end(d, tp("a", 0), 4)
		} else {
			w.end(d, tp("a", 0), 5)
		}
		w.close(d, true)
	}
}
