package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/bench/workload"
)

// metric names a measured value and its unit.
type metric string

const (
	startupMs         metric = "ms to the first record"
	memoryMiB         metric = "MiB"
	cpuPerGB          metric = "CPU s/GB"
	cpuPerRecord      metric = "CPU µs/record"
	cores             metric = "cores"
	jitPercent        metric = "% more for JIT"
	p99Ms             metric = "ms p99"
	requestsPerSecond metric = "requests/s"
	highestRate       metric = "records/s sustained" // 0 if no rate was sustained
	failedRate        metric = "records/s failed"    // the lowest failed rate above highestRate, or +Inf
)

type metrics map[metric]float64

// Targets for brolga's CPU time.
const (
	plaintextTarget = 0.2 // of Kafka's
	tlsTarget       = 0.5 // of Kafka's
	tlsFetchTarget  = 0.6 // of Kafka's
	scalingTarget   = 1.3 // with the most partitions, relative to the fewest
)

// workloadReport holds the results of `bench workload`. It is safe for concurrent use.
type workloadReport struct {
	*workloadOptions
	kafkaVersion, commit, machine string
	begin                         time.Time

	mu       sync.Mutex
	values   map[resultKey]float64
	failures []error
	noise    noise
}

type resultKey struct {
	broker, benchmark string
	metric            metric
}

func newWorkloadReport(o *workloadOptions, kafkaVersion string) *workloadReport {
	commit, _ := exec.Command("git", "describe", "--always", "--dirty", "--abbrev=8", "--exclude=*").Output() // empty outside a checkout
	return &workloadReport{workloadOptions: o, kafkaVersion: kafkaVersion, commit: cmp.Or(strings.TrimSpace(string(commit)), "unknown"),
		machine: machine(), begin: time.Now(), values: map[resultKey]float64{}}
}

func (r *workloadReport) progress(broker, benchmark, text string) {
	fmt.Fprintf(os.Stderr, "%4.0fs %-6s %-27s %s\n", time.Since(r.begin).Seconds(), broker, benchmark, text)
}

func (r *workloadReport) set(broker, benchmark string, m metrics) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, value := range m {
		r.values[resultKey{broker, benchmark, name}] = value
	}
}

// add stores and prints results, and saves the report.
func (r *workloadReport) add(broker, benchmark string, m metrics) {
	r.set(broker, benchmark, m)
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(m)) {
		parts = append(parts, formatValue(m[name])+" "+string(name))
	}
	r.progress(broker, benchmark, "RESULT "+strings.Join(parts, ", "))
	if err := r.save(); err != nil {
		r.progress(broker, benchmark, err.Error())
	}
}

func (r *workloadReport) fail(broker, benchmark string, err error) {
	r.progress(broker, benchmark, "FAILED: "+err.Error())
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failures = append(r.failures, fmt.Errorf("%s, %s: %w", broker, benchmark, err))
}

func (r *workloadReport) err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(r.failures...)
}

// calibrate records the machine's current speed.
func (r *workloadReport) calibrate() {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.noise.sample() // the report is useful without it
}

// save writes the report file, if one was requested.
func (r *workloadReport) save() error {
	if r.report == "" {
		return nil
	}
	return os.WriteFile(r.report, []byte(r.String()), 0o644)
}

// get returns a value, or NaN if it has not been measured. The caller must hold mu.
func (r *workloadReport) get(broker, benchmark string, m metric) float64 {
	if v, ok := r.values[resultKey{broker, benchmark, m}]; ok {
		return v
	}
	return math.NaN()
}

func (r *workloadReport) both(benchmark string, m metric) (brolga, kafka float64) {
	return r.get("brolga", benchmark, m), r.get("kafka", benchmark, m)
}

// markdown builds a Markdown document.
type markdown struct{ strings.Builder }

func (m *markdown) paragraph(format string, args ...any) { fmt.Fprintf(m, "\n"+format+"\n", args...) }
func (m *markdown) row(cells ...string)                  { fmt.Fprintf(m, "| %s |\n", strings.Join(cells, " | ")) }

func (m *markdown) table(headings ...string) {
	m.WriteString("\n")
	m.row(headings...)
	m.WriteString(strings.Repeat("|---", len(headings)) + "|\n")
}

// String returns the results sections of README.md and docs/benchmarks.md.
func (r *workloadReport) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &markdown{}
	m.WriteString("<!-- For README.md -->\n")
	r.headlines(m)
	m.paragraph("<!-- For docs/benchmarks.md -->")
	m.paragraph("Measured on %s at commit %s against Apache Kafka %s, on %s.\nKafka was warmed up for %s. Each CPU measurement lasted %s, "+
		"and each rate had to be sustained for %s.", r.date(), r.commit, cmp.Or(r.kafkaVersion, "(not run)"), r.machine,
		seconds(r.warm), seconds(r.measure), seconds(r.trial))
	if len(r.noise.calibrations) > 0 {
		fmt.Fprintf(m, "Machine %s.\n", &r.noise)
	}
	r.cpuTable(m)
	r.rateTable(m)
	r.scalingTable(m)
	r.singleBrokerTable(m)
	for _, err := range r.failures {
		m.paragraph("**Failed:** %s", strings.ReplaceAll(err.Error(), "\n", " "))
	}
	return m.String()
}

func (r *workloadReport) date() string { return r.begin.UTC().Format(time.DateOnly) }

func (r *workloadReport) headlines(m *markdown) {
	n := r.partitions[0] // with more partitions, a small machine overloads Kafka, which would exaggerate the difference
	m.table("Benchmark", "brolga", "Kafka "+r.kafkaVersion)
	row := func(title, benchmark string, of metric, unit string) {
		b, k := r.both(benchmark, of)
		m.row(title, withUnit(b, unit), withUnit(k, unit))
	}
	m.row("Highest sustained rate with p99 under 100 ms, records/s", r.rateCell("brolga", caseName(n, false)),
		r.rateCell("kafka", caseName(n, false)))
	row(fmt.Sprintf("Broker CPU time per record at %s records/s", rounded(r.rate)), caseName(n, false), cpuPerRecord, "µs")
	row("Broker CPU time per record with TLS", caseName(n, true), cpuPerRecord, "µs")
	row("Startup to the first acknowledged record", "startup", startupMs, "ms")
	row("Memory of an idle broker", "startup", memoryMiB, "MiB")
	m.paragraph("The first three rows use three brokers, %s partitions, `acks=all` and keyed 1 KB JSON records. Measured on %s at commit\n"+
		"%s, with the brokers and clients on one machine: %s.", rounded(float64(n)), r.date(), r.commit, r.machine)
}

// eachCase calls f with the name of each workload case and the cells that identify it.
func (r *workloadReport) eachCase(f func(name string, tls bool, partitions, security string)) {
	for _, n := range r.partitions {
		f(caseName(n, false), false, rounded(float64(n)), "No")
		f(caseName(n, true), true, rounded(float64(n)), "Yes")
	}
}

func (r *workloadReport) cpuTable(m *markdown) {
	m.paragraph("### CPU time per record")
	m.paragraph("The total of all three brokers at %s records/s, with %s compression and a linger time of %d ms.",
		rounded(r.rate), r.compression, r.linger.Milliseconds())
	m.table("Partitions", "TLS", "brolga", "Kafka", "brolga ÷ Kafka", "Target", "brolga p99", "Kafka p99")
	var jit []float64
	r.eachCase(func(name string, tls bool, partitions, security string) {
		target := plaintextTarget
		if tls {
			target = tlsTarget
		}
		b, k := r.both(name, cpuPerRecord)
		bp99, kp99 := r.both(name, p99Ms)
		m.row(partitions, security, withUnit(b, "µs"), withUnit(k, "µs"), ratio(b/k), verdict(b/k, target),
			withUnit(bp99, "ms"), withUnit(kp99, "ms"))
		if v := r.get("kafka", name, jitPercent); !math.IsNaN(v) {
			jit = append(jit, v)
		}
	})
	if len(jit) > 0 {
		m.paragraph("Kafka's JIT compiler threads used another %.0f%% to %.0f%%, which is not included.", slices.Min(jit), slices.Max(jit))
	}
}

func (r *workloadReport) rateTable(m *markdown) {
	m.paragraph("### Highest sustained rate")
	m.paragraph("Records per second with an end-to-end p99 under 100 ms. The next higher rate that was tried and failed is in parentheses.")
	m.table("Partitions", "TLS", "brolga", "Kafka", "brolga ÷ Kafka")
	r.eachCase(func(name string, _ bool, partitions, security string) {
		cell := func(broker string) string {
			if failed := r.get(broker, name, failedRate); r.get(broker, name, highestRate) > 0 && !math.IsInf(failed, 1) {
				return fmt.Sprintf("%s (%s)", r.rateCell(broker, name), rounded(failed))
			}
			return r.rateCell(broker, name)
		}
		b, k := r.both(name, highestRate)
		m.row(partitions, security, cell("brolga"), cell("kafka"), ratio(b/k))
	})
}

// rateCell formats the outcome of a search, including one that found only a bound.
func (r *workloadReport) rateCell(broker, benchmark string) string {
	best, failed := r.get(broker, benchmark, highestRate), r.get(broker, benchmark, failedRate)
	switch {
	case best == 0 && failed <= workload.MinRate:
		return "None"
	case best == 0:
		return "Below " + rounded(failed)
	case math.IsInf(failed, 1):
		return "At least " + rounded(best)
	}
	return rounded(best)
}

func (r *workloadReport) scalingTable(m *markdown) {
	few, many := r.partitions[0], r.partitions[len(r.partitions)-1]
	m.paragraph("### Partition count at the same request rate")
	m.paragraph("CPU time per record at %s records/s without lingering or TLS.\n"+
		"The measured Produce requests per second are in parentheses.",
		rounded(r.requestRate))
	m.table("Broker", rounded(float64(few))+" partitions", rounded(float64(many))+" partitions", "Ratio", "Target")
	for _, broker := range []string{"brolga", "kafka"} {
		cell := func(n int) string {
			return fmt.Sprintf("%s (%s)", withUnit(r.get(broker, scalingName(n), cpuPerRecord), "µs"),
				rounded(r.get(broker, scalingName(n), requestsPerSecond)))
		}
		growth := r.get(broker, scalingName(many), cpuPerRecord) / r.get(broker, scalingName(few), cpuPerRecord)
		// A producer combines records into fewer requests if the brokers cannot keep up.
		requests := r.get(broker, scalingName(many), requestsPerSecond) / r.get(broker, scalingName(few), requestsPerSecond)
		text := ratio(growth)
		if math.Abs(requests-1) > 0.1 {
			growth, text = math.NaN(), "Request rates differ"
		}
		if broker == "brolga" {
			m.row("brolga", cell(few), cell(many), text, verdict(growth, scalingTarget))
		} else {
			m.row("Kafka", cell(few), cell(many), text, "None")
		}
	}
}

func (r *workloadReport) singleBrokerTable(m *markdown) {
	m.paragraph("### One broker")
	m.table("Benchmark", "brolga", "Kafka", "brolga ÷ Kafka", "Target")
	b, k := r.both("tls-fetch", cpuPerGB)
	m.row("CPU time to fetch over TLS", withUnit(b, "s/GB"), withUnit(k, "s/GB"), ratio(b/k), verdict(b/k, tlsFetchTarget))
	b, k = r.both("startup", startupMs)
	m.row("Startup to the first acknowledged record", withUnit(b, "ms"), withUnit(k, "ms"), ratio(b/k),
		verdict(b/k, 1/speedupTargets()["startup"]))
	b, k = r.both("startup", memoryMiB)
	m.row("Resident memory one second later", withUnit(b, "MiB"), withUnit(k, "MiB"), ratio(b/k),
		verdict(b/k, 1/speedupTargets()["idle-memory"]))
}

// verdict states a target maximum and whether the value meets it.
func verdict(value, target float64) string {
	switch {
	case math.IsNaN(value):
		return fmt.Sprintf("≤ %g", target)
	case value <= target:
		return fmt.Sprintf("≤ %g, met", target)
	}
	return fmt.Sprintf("≤ %g, **missed**", target)
}

func ratio(f float64) string {
	switch {
	case math.IsNaN(f) || math.IsInf(f, 0) || f == 0:
		return "–"
	case f < 0.1:
		return fmt.Sprintf("%.3f", f)
	}
	return fmt.Sprintf("%.2f", f)
}

func seconds(d time.Duration) string { return fmt.Sprintf("%g s", d.Seconds()) }

func withUnit(f float64, unit string) string {
	if math.IsNaN(f) {
		return "–"
	}
	return rounded(f) + " " + unit
}

// rounded formats a number with three significant digits and thousands separators.
func rounded(f float64) string {
	if !(f >= 999.5) || math.IsInf(f, 0) {
		return formatValue(f)
	}
	unit := math.Pow(10, math.Floor(math.Log10(f))-2)
	text := strconv.Itoa(int(math.Round(f/unit) * unit))
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
