package perftools

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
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
	durability            string // of brolga
	kafkaVersion, storage string
	records               int
	warm                  time.Duration
	noise                 machine.Noise

	results               []result
	brolgaIdle, kafkaIdle float64 // fractions of a core
}

// String returns the report as Markdown.
func (r *report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "brolga (log.durability=%s) and Apache Kafka %s on %s, with the data %s.\n",
		r.durability, r.kafkaVersion, machine.Describe(), r.storage)
	fmt.Fprintf(&b, "The broker has one core to itself, and Kafka warmed up for at least %v.\n", r.warm)
	fmt.Fprintf(&b, "Each run has %s JSON records of 1 KB in %d partitions, with acks=all.\n",
		figures.Rounded(float64(r.records)), brokers.Partitions)
	fmt.Fprintf(&b, "Medians and ranges of alternating runs; %s.\n\n", &r.noise)

	b.WriteString(r.table())

	b.WriteString("\nCPU time is the broker's. That of Kafka's JIT compiler threads is not included, and has its own column.\n")
	fmt.Fprintf(&b, "Without clients, brolga used %.2f%% of its core and Kafka %.2f%%, which is included.\n",
		100*r.brolgaIdle, 100*r.kafkaIdle)
	b.WriteString("The consumer's rate excludes the time to join its group.\n")
	return b.String()
}

func (r *report) table() string {
	var b strings.Builder
	b.WriteString("| Tool | Compression | brolga, CPU µs/record | Kafka, CPU µs/record | brolga ÷ Kafka | Kafka's JIT, µs/record |" +
		" Records/s, brolga and Kafka | Cores used by the tool, brolga and Kafka |\n|---|---|---|---|---|---|---|---|\n")

	for _, row := range r.rows() {
		brolga, kafka := r.series(row, "brolga"), r.series(row, "kafka")
		cells := []string{
			row.operation, row.compression,
			figures.MedianAndRange(brolga.cpu), figures.MedianAndRange(kafka.cpu),
			fmt.Sprintf("%.2f", figures.Median(brolga.cpu)/figures.Median(kafka.cpu)),
			fmt.Sprintf("%.2f", figures.Median(kafka.jit)),
			figures.Rounded(figures.Median(brolga.rate)) + " and " + figures.Rounded(figures.Median(kafka.rate)),
			fmt.Sprintf("%.2f and %.2f", figures.Median(brolga.utilization), figures.Median(kafka.utilization)),
		}
		fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | "))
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
type series struct{ cpu, jit, rate, utilization []float64 }

func (r *report) series(row row, broker string) series {
	var s series
	for _, run := range r.results {
		if run.row == row && run.broker == broker {
			s.cpu = append(s.cpu, run.cpuMicros)
			s.jit = append(s.jit, run.jitMicros)
			s.rate = append(s.rate, run.rate)
			s.utilization = append(s.utilization, run.utilization)
		}
	}
	return s
}
