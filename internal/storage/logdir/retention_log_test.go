package logdir

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func TestRetentionIsLogged(t *testing.T) {
	for name, c := range map[string]struct {
		set   func(*commitlog.Config)
		start int64
		after int64
		want  []string
	}{
		"time": {func(c *commitlog.Config) {
			c.RetentionMs = 1000
		}, 0, 1001, []string{"LogSegment(baseOffset=0, size=",
			"due to log retention time 1000ms breach based on the largest record timestamp in the segment"}},
		"size": {func(c *commitlog.Config) {
			c.RetentionBytes = 0
		}, 0, 0, []string{"due to log retention size 0 breach. Log size after deletion will be 0."}},
		"start": {func(c *commitlog.Config) {}, 2, 0, []string{"due to log start offset 2 breach"}},
		"future": {func(c *commitlog.Config) {
			c.RetentionMs = 1000
		}, 0, -60_000, []string{"contains future timestamp(s), making it ineligible to be deleted", "largest timestamp (2026-"}},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			w := newTestEnv(t)
			w.cfg.Logger = slog.New(slog.NewTextHandler(&out, nil))
			d := w.open()
			defer d.Close(true)
			l := w.create(d, tp("orders", 0), id(1))
			w.fill(l, 2)
			cfg := *l.Config()
			c.set(&cfg)
			l.SetConfig(&cfg)
			if err := l.AdvanceStartOffset(c.start); err != nil {
				t.Fatal(err)
			}
			d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { return 2, true })
			w.nowMs.Add(c.after)
			for range 3 {
				d.EnforceRetention(w.now())
			}
			if n := strings.Count(out.String(), "[UnifiedLog partition=orders-0, dir=data]"); n != 1 {
				t.Errorf("%d lines", n)
			}
			for _, part := range c.want {
				if !strings.Contains(out.String(), part) {
					t.Errorf("no %q in %s", part, out.String())
				}
			}
		})
	}
}

// TestHangingTransactionIsLogged verifies that a hanging transaction is counted, and logged once with instructions for
// confirming and then aborting it.
func TestHangingTransactionIsLogged(t *testing.T) {
	var out bytes.Buffer
	w := newTestEnv(t)
	w.cfg.Logger = slog.New(slog.NewTextHandler(&out, nil))
	w.cfg.LateTransactionMs = 1000
	d := w.open()
	defer d.Close(true)
	l := w.create(d, tp("orders", 0), id(1))
	w.fill(l, 1)
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 7, 0, 0, true
	b := batch.NewBuilder(o)
	b.Append(w.now(), nil, []byte("v"))
	if _, err := l.Append(0, b.Build(nil), commitlog.AppendCheck{}); err != nil {
		t.Fatal(err)
	}
	const line = "Only if kafka-transactions find-hanging --topic orders --partition 0 lists it for a super user, run " +
		"kafka-transactions abort --topic orders --partition 0 --start-offset 1"
	for _, step := range []struct {
		after       int64
		late, lines int
	}{{1000, 0, 0}, {1001, 1, 1}, {5000, 1, 1}} {
		d.EnforceRetention(w.now() + step.after)
		if n, lines := d.LateTransactions(), strings.Count(out.String(), line); n != step.late || lines != step.lines {
			t.Errorf("after %d ms: %d partitions, %d lines, want %d and %d", step.after, n, lines, step.late, step.lines)
		}
	}
	marker := batch.BuildMarker(7, 0, batch.EndTxnMarker{}, w.now())
	if _, err := l.Append(0, marker, commitlog.AppendCheck{Origin: commitlog.Coordinator}); err != nil {
		t.Fatal(err)
	}
	if d.EnforceRetention(w.now() + 5000); d.LateTransactions() != 0 {
		t.Error("transaction is still counted as late after it ended")
	}
}

func TestNoFutureTimestampWarningForCurrentRecords(t *testing.T) {
	for name, c := range map[string]struct{ clockMs, checkMs int64 }{
		"appended during the check": {0, -60_000},
		"producer clock skew":       {-1000, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			w := newTestEnv(t)
			w.cfg.Logger = slog.New(slog.NewTextHandler(&out, nil))
			w.cfg.Log.RetentionMs = 1000
			d := w.open()
			defer d.Close(true)
			w.fill(w.create(d, tp("orders", 0), id(1)), 2)
			d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { return 2, true })
			w.nowMs.Add(c.clockMs)
			d.EnforceRetention(w.now() + c.checkMs)
			if strings.Contains(out.String(), "future timestamp") {
				t.Errorf("log = %s", out.String())
			}
		})
	}
}
