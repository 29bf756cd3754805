package commitlog

import (
	"errors"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// hourly returns a log with six segments, one per hour.
func hourly(t testing.TB) (*testEnv, *Log) {
	w := newTestEnv(t)
	w.cfg.SegmentMs, w.cfg.RetentionMs, w.cfg.FileDeleteDelayMs = 1000, -1, 0
	l := w.open()
	for i := range 6 {
		w.append(l, int32(i), records(10, 100, w.nowMs+int64(i)*3600_000))
	}
	if n := len(l.segmentList()); n != 6 {
		t.Fatalf("%d segments", n)
	}
	return w, l
}

func TestRetention(t *testing.T) {
	one := int64(len(records(10, 100, 0)))
	for name, c := range map[string]struct {
		change    func(*Config)
		highWater int64
		start     int64
	}{
		"none":                     {func(c *Config) {}, 60, 0},
		"time":                     {func(c *Config) { c.RetentionMs = 2*3600_000 - 1 }, 60, 40},
		"time, all":                {func(c *Config) { c.RetentionMs = 1 }, 60, 50},
		"not above high watermark": {func(c *Config) { c.RetentionMs = 1 }, 29, 20},
		"size":                     {func(c *Config) { c.RetentionBytes = 2 * one }, 60, 40},
		"size, rounded up":         {func(c *Config) { c.RetentionBytes = 2*one + 1 }, 60, 30},
		"size 0":                   {func(c *Config) { c.RetentionBytes = 0 }, 60, 60},
		"compact only":             {func(c *Config) { c.RetentionMs, c.Delete, c.Compact = 1, false, true }, 60, 0},
		"compact and delete":       {func(c *Config) { c.RetentionMs, c.Compact = 1, true }, 60, 50},
	} {
		t.Run(name, func(t *testing.T) {
			w, l := hourly(t)
			cfg := w.cfg
			c.change(&cfg)
			l.SetConfig(&cfg)
			now := w.nowMs + 5*3600_000
			if _, err := l.EnforceRetention(now, c.highWater); err != nil {
				t.Fatal(err)
			}
			if l.StartOffset() != c.start || l.EndOffset() != 60 {
				t.Errorf("[%d, %d), want start %d", l.StartOffset(), l.EndOffset(), c.start)
			}
			if err := l.RemoveDeleted(now); err != nil {
				t.Fatal(err)
			}
			w.append(l, 9, records(1, 1, now))
			w.checked(l)
			again := w.open(recoveryPoint(0))
			if again.StartOffset() != c.start || again.EndOffset() != 61 {
				t.Errorf("after restart: [%d, %d)", again.StartOffset(), again.EndOffset())
			}
			w.checked(again)
		})
	}
}

// TestRetentionWithoutTimestamps verifies that retention falls back to the file's modification time.
func TestRetentionWithoutTimestamps(t *testing.T) {
	w := newTestEnv(t)
	w.mem.SetNow(func() time.Time { return time.UnixMilli(w.nowMs) })
	w.cfg.RetentionMs = 1000
	l := w.open()
	w.append(l, 0, records(1, 1, batch.NoTimestamp))
	for _, c := range []struct {
		after int64
		want  int
	}{{1000, 0}, {1001, 1}} {
		if done, err := l.EnforceRetention(w.nowMs+c.after, 1); err != nil || len(done.Deleted) != c.want {
			t.Errorf("after %d ms: %d deleted, %v", c.after, len(done.Deleted), err)
		}
	}
}

// TestDeleteRecords verifies that the start offset changes immediately and that segments are deleted later. A start
// offset inside a batch must survive restarts through the checkpoint.
func TestDeleteRecords(t *testing.T) {
	w, l := hourly(t)
	if err := l.AdvanceStartOffset(61); !errors.Is(err, ErrOffsetOutOfRange) {
		t.Error(err)
	}
	if err := l.AdvanceStartOffset(25); err != nil || l.StartOffset() != 25 {
		t.Fatal(l.StartOffset(), err)
	}
	if err := l.AdvanceStartOffset(3); err != nil || l.StartOffset() != 25 {
		t.Fatal(l.StartOffset(), err)
	}
	if _, err := l.Read(24, 1, 60, true); !errors.Is(err, ErrOffsetOutOfRange) {
		t.Error(err)
	}
	if s, err := l.Read(25, 1, 60, true); err != nil || s.FirstOffset != 20 {
		t.Errorf("%+v %v", s, err)
	} else {
		s.Release()
	}
	if found, ok, err := l.OffsetForTime(0); err != nil || !ok {
		t.Errorf("lookup by time: found %v, error %v; want a record", ok, err)
	} else if found.Offset != 25 {
		t.Errorf("the found offset is %v, want 25", found.Offset)
	} else if found.LeaderEpoch != 2 {
		t.Errorf("the found leader epoch is %v, want 2", found.LeaderEpoch)
	}
	if done, err := l.EnforceRetention(w.nowMs, 60); err != nil || len(done.Deleted) != 2 {
		t.Errorf("%d deleted, %v", len(done.Deleted), err)
	}
	_, start := l.Checkpoints()
	if start != 25 {
		t.Error(start)
	}
	l = w.open(func(o *Options) { o.RecoveryPoint, o.LogStartOffset = 0, start })
	if l.StartOffset() != 25 {
		t.Errorf("after reopening: start offset is %v, want 25", l.StartOffset())
	}
	if got := l.EpochAt(25); got != 2 {
		t.Errorf("after reopening: the epoch at offset 25 is %v, want 2", got)
	}
	if got := l.EpochAt(24); got != -1 {
		t.Errorf("after reopening: the epoch at offset 24 is %v, want -1", got)
	}
	if err := l.AdvanceStartOffset(60); err != nil {
		t.Fatal(err)
	}
	if done, err := l.EnforceRetention(w.nowMs, 60); err != nil {
		t.Errorf("retention: %v", err)
	} else if len(done.Deleted) != 4 {
		t.Errorf("got %d deleted segments, want 4", len(done.Deleted))
	}
	if l.Size() != 0 {
		t.Errorf("got %d remaining bytes, want 0", l.Size())
	}
	w.checked(l)
}

// TestStartBeyondTheEnd verifies recovery when a power loss leaves the log end below the checkpointed start offset.
func TestStartBeyondTheEnd(t *testing.T) {
	w, l := hourly(t)
	l.Close(false)
	l = w.open(func(o *Options) { o.RecoveryPoint, o.LogStartOffset = 10, 100 })
	if l.StartOffset() != 100 || l.EndOffset() != 100 {
		t.Errorf("the log is [%d, %d), want [100, 100)", l.StartOffset(), l.EndOffset())
	}
	if l.Size() != 0 {
		t.Errorf("got %d bytes, want 0", l.Size())
	}
	if info := w.append(l, 9, records(1, 1, w.nowMs)); info.BaseOffset != 100 {
		t.Errorf("%+v", info)
	}
	w.checked(l)
}

// TestTruncateFully verifies that a log can be emptied and restarted at any offset.
func TestTruncateFully(t *testing.T) {
	for _, offset := range []int64{0, 5, 60, 1000} {
		w, l := hourly(t)
		if err := l.TruncateFullyAndStartAt(offset); err != nil {
			t.Fatal(err)
		}
		if l.StartOffset() != offset || l.EndOffset() != offset {
			t.Errorf("restarted at %d: the log is [%d, %d), want it empty at that offset", offset, l.StartOffset(), l.EndOffset())
		}
		if l.Size() != 0 {
			t.Errorf("restarted at %d: got %d bytes, want 0", offset, l.Size())
		}
		if _, ok := l.LatestEpoch(); ok {
			t.Error("an epoch entry remains")
		}
		l = w.open(recoveryPoint(min(offset, 60)))
		if l.StartOffset() != offset || l.EndOffset() != offset {
			t.Errorf("after restart: [%d, %d)", l.StartOffset(), l.EndOffset())
		}
		w.append(l, 0, records(1, 1, w.nowMs))
		w.checked(l)
	}
}
