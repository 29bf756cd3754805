package perftest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/figures"
	"github.com/brolga-io/brolga/bench/machine"
)

// row identifies a line of the report.
type row struct{ operation, compression string }

// result is the measurement of one run of a tool against one broker.
type result struct {
	row
	toolRun
	broker string

	// The broker's CPU time per record. That of its JIT compiler threads is not part of cpuMicros.
	cpuMicros, jitMicros float64
}

func (r result) String() string {
	return fmt.Sprintf("  %-6s %s %-6s %s µs/record (JIT: %s), %s records/s, client CPU %.0f%%", r.broker, r.operation, r.compression,
		figures.Format(r.cpuMicros), figures.Format(r.jitMicros), figures.Rounded(r.rate), 100*r.utilization)
}

// report holds the results of `bench perf-test` and the conditions under which they were measured.
type report struct {
	kafkaVersion, storage string
	records               int
	warm                  time.Duration
	noise                 machine.Noise

	results []result
}

// String returns the report as Markdown.
func (r *report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "brolga and Apache Kafka %s on %s, with the data %s.\n", r.kafkaVersion, machine.Describe(), r.storage)
	fmt.Fprintf(&b, "Each run has %s records of 1 KB. Kafka warmed up for at least %v.\n", figures.Rounded(float64(r.records)), r.warm)
	fmt.Fprintf(&b, "Medians and ranges of alternating runs; %s.\n\n", &r.noise)

	b.WriteString(r.table())

	var kafkaCPU, kafkaJIT float64
	for _, run := range r.results {
		if run.broker == "kafka" {
			kafkaCPU += run.cpuMicros
			kafkaJIT += run.jitMicros
		}
	}
	fmt.Fprintf(&b, "\nKafka's JIT compiler threads used another %.0f%% of CPU time, which is not included.\n", 100*kafkaJIT/kafkaCPU)
	return b.String()
}

func (r *report) table() string {
	var b strings.Builder
	b.WriteString("| Tool | Compression | brolga, CPU µs/record | Kafka, CPU µs/record | brolga ÷ Kafka |" +
		" brolga, records/s | Kafka, records/s | Tool's CPU, cores |\n|---|---|---|---|---|---|---|---|\n")

	for _, row := range r.rows() {
		brolga, kafka := r.series(row, "brolga"), r.series(row, "kafka")
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %.2f | %s | %s | %.2f |\n", row.operation, row.compression,
			figures.MedianAndRange(brolga.cpu), figures.MedianAndRange(kafka.cpu), figures.Median(brolga.cpu)/figures.Median(kafka.cpu),
			figures.Rounded(figures.Median(brolga.rate)), figures.Rounded(figures.Median(kafka.rate)),
			figures.Median(slices.Concat(brolga.utilization, kafka.utilization)))
	}
	return b.String()
}

// rows returns the rows that have results: first the producer's, then the consumer's.
func (r *report) rows() []row {
	var rows []row
	for _, operation := range []string{"produce", "consume"} {
		for _, run := range r.results {
			if run.operation == operation && !slices.Contains(rows, run.row) {
				rows = append(rows, run.row)
			}
		}
	}
	return rows
}

// series holds one value for each run.
type series struct{ cpu, rate, utilization []float64 }

func (r *report) series(row row, broker string) series {
	var s series
	for _, run := range r.results {
		if run.row == row && run.broker == broker {
			s.cpu = append(s.cpu, run.cpuMicros)
			s.rate = append(s.rate, run.rate)
			s.utilization = append(s.utilization, run.utilization)
		}
	}
	return s
}
