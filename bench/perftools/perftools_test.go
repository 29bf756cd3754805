package perftools

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	progressLine = "120000 records sent, 24000.0 records/sec (2.29 MB/sec), 1.5 ms avg latency, 900.0 ms max latency.\n"
	producerLine = "1000000 records sent, 312500.0 records/sec (29.80 MB/sec), 55.17 ms avg latency, 417.00 ms max latency, " +
		"2 ms 50th, 371 ms 95th, 403 ms 99th, 416 ms 99.9th.\n"
	consumerLine = "2026-11-23 08:00:00:000, 2026-11-23 08:00:02:000, 95.3674, 47.6837, 1000000, 500000.0000, " +
		"400, 1600, 59.6046, 625000.0000\n"
)

// printingTools returns tools that print the output and succeed. It replaces taskset, which is the program that starts them.
func printingTools(t *testing.T, output string, records int) Tools {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "taskset"), []byte("#!/bin/sh\nprintf %s '"+output+"'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return Tools{Records: records}
}

// TestOnlyCompleteRunsCount matters because a tool that gives up early would make its broker look cheap.
func TestOnlyCompleteRunsCount(t *testing.T) {
	produce := func(tools Tools) (toolRun, error) { return tools.produce(t.Context(), "localhost:9092", "none") }
	consume := func(tools Tools) (toolRun, error) { return tools.consume(t.Context(), "localhost:9092") }

	for name, test := range map[string]struct {
		run      func(Tools) (toolRun, error)
		output   string
		records  int
		wantRate float64 // 0 if the run must fail
	}{
		"producer":                 {produce, progressLine + producerLine, 1_000_000, 312_500},
		"producer lost records":    {produce, producerLine, 1_000_001, 0},
		"producer without summary": {produce, progressLine, 1000, 0},
		"consumer":                 {consume, consumerLine, 1_000_000, 625_000},
		"consumer read more":       {consume, consumerLine, 999_999, 625_000},
		"consumer timed out":       {consume, "WARNING: Exiting before consuming the expected number\n" + consumerLine, 1_000_001, 0},
		"no output":                {consume, "", 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			run, err := test.run(printingTools(t, test.output, test.records))
			if run.rate != test.wantRate || (err != nil) != (test.wantRate == 0) {
				t.Errorf("got a rate of %v and the error %v, want a rate of %v", run.rate, err, test.wantRate)
			}
		})
	}
}

func TestTable(t *testing.T) {
	var r report
	add := func(operation string, brolgaCPU, kafkaCPU float64) {
		row := row{operation, "lz4"}
		r.results = append(r.results,
			result{row: row, broker: "brolga", cpuMicros: brolgaCPU, toolRun: toolRun{rate: 120_000, utilization: 0.98}},
			result{row: row, broker: "kafka", cpuMicros: kafkaCPU, jitMicros: 0.5, toolRun: toolRun{rate: 110_000, utilization: 0.9}})
	}
	add("consume", 0.1, 1)
	add("produce", 1, 8)
	add("produce", 9, 36)
	add("produce", 2, 4)

	const want = "| produce | lz4 | 2 (1–9) | 8 (4–36) | 0.25 | 0.50 | 120,000 and 110,000 | 0.98 and 0.90 |\n" +
		"| consume | lz4 | 0.1 | 1 | 0.10 | 0.50 | 120,000 and 110,000 | 0.98 and 0.90 |\n"
	if got := r.table(); !strings.HasSuffix(got, "---|\n"+want) {
		t.Errorf("got:\n%s\nwant these rows:\n%s", got, want)
	}
}
