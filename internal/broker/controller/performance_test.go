package controller

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Slow operations are logged immediately, and a summary is logged for each period.
func TestPerformance(t *testing.T) {
	static, err := config.Load(config.Standalone(), []string{
		"controller.performance.always.log.threshold.ms=100", "controller.performance.sample.period.ms=1000"})
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	p := newPerformance(static, slog.New(slog.NewTextHandler(&out, nil)))
	const ms = time.Millisecond
	p.observe(eventOf[*wire.CreateTopicsResponse](), 0, 100*ms)
	p.observe(eventOf[struct{}](), 200*ms, 301*ms)
	p.observe("late", 1000*ms, 1100*ms)
	want := []string{
		"Exceptionally slow controller event AlterPartition took 101 ms.",
		"In the last 1100 ms period, 2 controller events were completed, which took an average of 100.50 ms each. " +
			"The slowest event was AlterPartition, which took 101.00 ms.",
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	for i, w := range want {
		if len(lines) != len(want) || !strings.Contains(lines[i], w) {
			t.Fatalf("logged %q, want %q", lines, want)
		}
	}
	if eventOf[*wire.CreateTopicsResponse]() != "CreateTopics" {
		t.Error(eventOf[*wire.CreateTopicsResponse]())
	}
}

// NoOpRecords are written only if metadata.max.idle.interval.ms is configured.
func TestNoOps(t *testing.T) {
	for setting, want := range map[string]int64{"": 0, "metadata.max.idle.interval.ms=0": 0, "metadata.max.idle.interval.ms=500": 20} {
		synctest.Test(t, func(t *testing.T) {
			var settings []string
			if setting != "" {
				settings = []string{setting}
			}
			f := newFixture(t, settings...)
			before := f.log.Committed(1)
			time.Sleep(10*time.Second + time.Millisecond)
			synctest.Wait()
			if got := f.log.Committed(1) - before; got != want {
				t.Errorf("%q: %d records in ten seconds, want %d", setting, got, want)
			}
			f.check()
			f.c.Close()
			f.rt.Close()
		})
	}
}
