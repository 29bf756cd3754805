package main

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestWorkloadOptions(t *testing.T) {
	o, err := parseWorkloadOptions([]string{"-trial", "7s", "-thorough", "-partitions", "300,6,300"})
	if err != nil || o.trial != 7*time.Second || o.measure != time.Minute || len(o.partitions) != 2 || o.partitions[0] != 6 {
		t.Errorf("got %+v, %v", o, err)
	}
	for _, args := range []string{"-partitions 2", "-partitions six", "-compression zip", "-rate 0", "startup"} {
		if _, err := parseWorkloadOptions(strings.Fields(args)); err == nil {
			t.Errorf("%q was accepted", args)
		}
	}
}

func newTestReport(t *testing.T) *workloadReport {
	t.Helper()
	o, err := parseWorkloadOptions([]string{"-report", filepath.Join(t.TempDir(), "report.md")})
	if err != nil {
		t.Fatal(err)
	}
	return newWorkloadReport(o, "4.4.0")
}

// The report file must be complete after every result, because the run may end at any time.
func TestWorkloadReportWithPartialResults(t *testing.T) {
	r := newTestReport(t)
	r.fail("kafka", "workload-3000", errors.New("timed\nout"))
	r.add("brolga", "workload-300", metrics{cpuPerRecord: 100, p99Ms: 12, highestRate: 45_678, failedRate: 50_000})
	r.add("kafka", "workload-300", metrics{cpuPerRecord: 400, p99Ms: 30, highestRate: 9000, failedRate: math.Inf(1), jitPercent: 8})
	r.add("brolga", "workload-300-tls", metrics{cpuPerRecord: 100, highestRate: 0, failedRate: 100})
	r.add("kafka", "workload-300-tls", metrics{cpuPerRecord: 1234, highestRate: 0, failedRate: 700})
	r.add("brolga", "workload-6-tls", metrics{cpuPerRecord: 90, highestRate: 0, failedRate: 100})
	r.add("kafka", "workload-6-tls", metrics{cpuPerRecord: 1111, highestRate: 0, failedRate: 700})
	r.add("brolga", scalingName(6), metrics{cpuPerRecord: 500, requestsPerSecond: 300})
	r.add("brolga", scalingName(3000), metrics{cpuPerRecord: 700, requestsPerSecond: 299})
	r.add("kafka", scalingName(6), metrics{cpuPerRecord: 900, requestsPerSecond: 300})
	r.add("kafka", scalingName(3000), metrics{cpuPerRecord: 950, requestsPerSecond: 100})
	text, err := os.ReadFile(r.report)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"| Broker CPU time per record with TLS | 90 µs | 1,110 µs |",
		"| 300 | No | 100 µs | 400 µs | 0.25 | ≤ 0.2, **missed** | 12 ms | 30 ms |",
		"| 300 | Yes | 100 µs | 1,230 µs | 0.081 | ≤ 0.5, met | – | – |",
		"| 3,000 | No | – | – | – | ≤ 0.2 | – | – |",
		"| 300 | No | 45,700 (50,000) | At least 9,000 | 5.08 |",
		"| 300 | Yes | None | Below 700 | – |",
		"| brolga | 500 µs (300) | 700 µs (299) | 1.40 | ≤ 1.3, **missed** |",
		"| Kafka | 900 µs (300) | 950 µs (100) | Request rates differ | None |",
		"**Failed:** kafka, workload-3000: timed out",
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
}

func TestHungMeasurementEndsWithItsContext(t *testing.T) {
	s := &suite{kind: kind{name: "kafka"}, report: newTestReport(t)}
	ctx, cancel := context.WithCancel(t.Context())
	hung := func(context.Context) error { cancel(); <-t.Context().Done(); return nil }
	if s.step(ctx, "hung", hung) || !errors.Is(s.report.err(), context.Canceled) {
		t.Errorf("got %v, want the step to be canceled", s.report.err())
	}
}

func TestCompilerSeconds(t *testing.T) {
	const rest = " S 1 2 3 0 -1 4194368 100 0 0 0 1234 66 0 0 20 0 70 0"
	if got, ok := compilerSeconds("42 (C2 CompilerThre)" + rest); !ok || got != 13 {
		t.Errorf("got %v, %t; want 13 s", got, ok)
	}
	for _, stat := range []string{"42 (data-plane-kafk)" + rest, "42 (C1 CompilerThre) S 1", ""} {
		if _, ok := compilerSeconds(stat); ok {
			t.Errorf("%q was counted", stat)
		}
	}
}
