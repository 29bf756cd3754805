package vskafka

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/bench/machine"
)

func TestBenchmarkNames(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range benchmarks("python") {
		if c.nodes == 0 || (c.on == nil) == (c.cold == nil) {
			t.Errorf("%s: %d nodes, on %t, cold %t", c.rows[0].name, c.nodes, c.on != nil, c.cold != nil)
		}
		for _, r := range c.rows {
			if seen[r.name] {
				t.Errorf("duplicate row %s", r.name)
			}
			seen[r.name] = true
		}
	}
	for name := range speedupTargets() {
		if !seen[name] {
			t.Errorf("target for unknown row %s", name)
		}
	}
}

func TestBenchmarkSelection(t *testing.T) {
	c := latencyBenchmark()
	if !c.selected(nil) {
		t.Error("an empty list does not select the benchmark")
	}
	if !c.selected([]string{"zz", "latency-tcp-echo-p99"}) {
		t.Error("a list with one of its rows does not select the benchmark")
	}
	if c.selected([]string{"zz"}) {
		t.Error("a list with none of its rows selects the benchmark")
	}
}

func TestOutcomeValues(t *testing.T) {
	o := outcome{repetitions: []repetition{
		{brolga: []float64{1, 10}, kafka: []float64{5, 50}, steady: true},
		{brolga: []float64{9, 90}, steady: false},
		{brolga: []float64{3, 30}, kafka: nil, steady: true},
	}}
	for _, test := range []struct {
		row    int
		of     func(repetition) []float64
		want   []float64
		steady bool
	}{
		{0, brolgaValues, []float64{1, 3}, true},
		{1, brolgaValues, []float64{10, 30}, true},
		{1, kafkaValues, []float64{50}, true},
		{0, baselineValues, nil, false},
		{2, brolgaValues, nil, false},
	} {
		if got, steady := o.values(test.row, test.of); !slices.Equal(got, test.want) || steady != test.steady {
			t.Errorf("row %d: %v, steady %t", test.row, got, steady)
		}
	}
	o.repetitions = o.repetitions[1:2]
	if got, steady := o.values(0, brolgaValues); len(got) != 1 || steady {
		t.Errorf("without a steady repetition: %v, %t", got, steady)
	}
}

func TestTargetStatus(t *testing.T) {
	nan := math.NaN()
	for name, test := range map[string]struct {
		r       benchmarkRow
		b, k, f float64
		want    string
	}{
		"both":                    {benchmarkRow{minSpeedup: 3, limit: 1.5}, 1, 4, 1, "met"},
		"speedup too small":       {benchmarkRow{minSpeedup: 3, limit: 1.5}, 1, 2.9, 1, "**missed: Kafka**"},
		"above the baseline":      {benchmarkRow{minSpeedup: 3, limit: 1.5}, 1.6, 9, 1, "**missed: baseline**"},
		"neither":                 {benchmarkRow{minSpeedup: 3, limit: 1.5}, 1.6, 3, 1, "**missed: Kafka, baseline**"},
		"absolute":                {benchmarkRow{limit: 60, absolute: true}, 61, nan, nan, "**missed: baseline**"},
		"absolute, met":           {benchmarkRow{limit: 60, absolute: true}, 59, nan, nan, "met"},
		"no target":               {benchmarkRow{}, 1, 2, 3, ""},
		"Kafka was not measured":  {benchmarkRow{minSpeedup: 3}, 1, nan, nan, "**missed: Kafka**"},
		"brolga was not measured": {benchmarkRow{minSpeedup: 3}, nan, 1, nan, "**not measured**"},
		"baseline not measured":   {benchmarkRow{minSpeedup: 3, limit: 1.5}, 1, 4, nan, "met"},
		"no baseline target":      {benchmarkRow{minSpeedup: 3}, 1, 4, 0.1, "met"},
	} {
		if got := test.r.status(test.b, test.k, test.f); got != test.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestBar(t *testing.T) {
	for _, test := range []struct {
		ratio, target float64
		want          string
	}{
		{4, 2, "████|███"}, {2, 4, "████    |"}, {1, 0, ""}, {0.5, 3, "(less than 1×)"}, {16, 0, strings.Repeat("█", 16)},
	} {
		if got := bar(test.ratio, test.target); got != test.want {
			t.Errorf("%v, target %v: %q", test.ratio, test.target, got)
		}
	}
}

// TestFailedMeasurementIsNotRetried verifies that a failed measurement is recorded and not retried.
func TestFailedMeasurementIsNotRetried(t *testing.T) {
	o := outcome{benchmark: benchmark{rows: []benchmarkRow{{name: "x"}}}, failed: map[string]error{}}
	tries := 0
	for range 3 {
		o.measure("kafka", func() ([]float64, error) { tries++; return nil, errors.New("unsupported") })
	}
	if tries != 1 || o.failed["kafka"] == nil {
		t.Errorf("%d tries, %v", tries, o.failed)
	}
}

func TestComparisonReport(t *testing.T) {
	row := benchmarkRow{name: "produce-100b", desc: "produce", unit: "CPU s/GB", minSpeedup: 3, limit: 1.5}
	table := comparison{version: "4.4.0", begin: time.Now(), repeats: 2, outcomes: []outcome{{
		benchmark: benchmark{rows: []benchmarkRow{row}},
		repetitions: []repetition{
			{brolga: []float64{1}, kafka: []float64{8}, baseline: []float64{0.8}, steady: true},
			{brolga: []float64{1.2}, kafka: []float64{8}, baseline: []float64{0.8}},
		},
		failed: map[string]error{"baseline": errors.New("first\nsecond")},
	}}}
	table.noise.Calibrations = []machine.Calibration{{EchoMicros: 10, CRCGBs: 30}, {EchoMicros: 12, CRCGBs: 29}}
	text := table.String()
	for _, want := range []string{
		"| produce-100b | produce | CPU s/GB | 1 | 8 | 0.8 | 8× | ≥ 3× | 1.25× | ≤ 1.5× | 0 % | 1 of 2 | met |",
		"TCP echo 10.0 to 12.0 µs, CRC-32C 29.0 to 30.0 GB/s",
		"- produce-100b: baseline could not be measured: first second",
		"produce-100b                           8× ██████|█████",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
}
