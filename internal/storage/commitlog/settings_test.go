package commitlog

import "testing"

// TestSegmentSettingsAtRunTime verifies that a change to any segment limit takes effect at the next append.
func TestSegmentSettingsAtRunTime(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*Config)
		laterS int64
		rolls  bool
	}{
		{"nothing", func(*Config) {}, 1, false},
		{"segment.bytes", func(c *Config) { c.SegmentBytes = 200 }, 1, true},
		{"segment.ms", func(c *Config) { c.SegmentMs = 500 }, 1, true},
		{"segment.ms not reached", func(c *Config) { c.SegmentMs = 5000 }, 1, false},
		{"segment.jitter.ms", func(c *Config) { c.SegmentMs, c.SegmentJitterMs = 8_000, 8_000 }, 8, true},
		{"segment.index.bytes", func(c *Config) { c.SegmentIndexBytes = 24 }, 1, true},
		{"max.compaction.lag.ms", func(c *Config) { c.Compact, c.MaxCompactionLagMs = true, 500 }, 1, true},
		{"max.compaction.lag.ms, not compacted", func(c *Config) { c.MaxCompactionLagMs = 500 }, 1, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newTestEnv(t)
			w.cfg.IndexIntervalBytes = 50
			l := w.open()
			for range 5 {
				w.append(l, 1, records(1, 100, w.nowMs))
			}
			cfg := w.cfg
			tc.change(&cfg)
			l.SetConfig(&cfg)
			w.nowMs += tc.laterS * 1000
			w.append(l, 1, records(1, 100, w.nowMs))
			if n := len(l.segmentList()); (n == 2) != tc.rolls {
				t.Fatalf("%d segments", n)
			}
			w.append(l, 1, records(1, 10, w.nowMs))
			if err := l.Check(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestIndexIntervalAtRunTime verifies that lowering index.interval.bytes adds more index entries for subsequent
// batches.
func TestIndexIntervalAtRunTime(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	entries := func(n int) int {
		before := l.segmentList()[0].index.Load().offsets.len()
		for range n {
			w.append(l, 1, records(1, 100, w.nowMs))
		}
		return l.segmentList()[0].index.Load().offsets.len() - before
	}
	w.append(l, 1, records(1, 100, w.nowMs))
	if n := entries(20); n != 0 {
		t.Fatalf("%d entries in 4 KiB", n)
	}
	cfg := w.cfg
	cfg.IndexIntervalBytes = 100
	l.SetConfig(&cfg)
	if n := entries(20); n < 9 {
		t.Fatalf("%d entries", n)
	}
	if err := l.Check(); err != nil {
		t.Fatal(err)
	}
}

// TestCompactAndDelete verifies that with both cleanup policies, old segments are deleted even if they hold the latest
// record for a key, and the rest is compacted.
func TestCompactAndDelete(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.Delete, w.cfg.RetentionMs = true, 10_000
	w.cfg.SegmentBytes = 100 // segments are not merged
	l := w.open()
	w.append(l, 1, keyed(w.nowMs, put("old", "1")))
	w.roll(l)
	w.nowMs += 6000
	w.append(l, 1, keyed(w.nowMs, put("a", "1")))
	w.roll(l)
	w.append(l, 1, keyed(w.nowMs, put("a", "2")))
	w.roll(l)
	done := w.compact(l, Unknown)
	wantContent(t, l, "0 old=1", "2 a=2")
	w.nowMs += 6000
	if done, err := l.EnforceRetention(w.nowMs, l.EndOffset()); len(done.Deleted) != 1 || err != nil {
		t.Fatal(len(done.Deleted), err)
	}
	wantContent(t, l, "2 a=2")
	w.append(l, 1, keyed(w.nowMs, put("a", "3")))
	w.roll(l)
	w.compact(l, done.Next)
	wantContent(t, l, "3 a=3")
	// Without the delete policy, time-based retention does not apply.
	cfg := w.cfg
	cfg.Delete = false
	l.SetConfig(&cfg)
	w.nowMs += 100_000
	if done, err := l.EnforceRetention(w.nowMs, l.EndOffset()); len(done.Deleted) != 0 || err != nil {
		t.Fatal(len(done.Deleted), err)
	}
}

// TestActiveSegmentIsNeverCompacted verifies that no configuration causes the active segment to be compacted.
func TestActiveSegmentIsNeverCompacted(t *testing.T) {
	w := newCompactEnv(t)
	w.cfg.MinCleanableDirtyRatio, w.cfg.MaxCompactionLagMs, w.cfg.SegmentBytes = 0, 1, 1<<20
	l := w.open()
	for range 10 {
		w.append(l, 1, keyed(w.nowMs, put("a", "1")))
	}
	if err := l.Sync(); err != nil {
		t.Fatal(err)
	}
	w.nowMs += 1_000_000
	if done := w.compact(l, Unknown); done.Records != 0 || len(content(t, l)) != 10 {
		t.Fatalf("%+v", done)
	}
}
