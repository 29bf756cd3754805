package suite

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/figures"
	"github.com/brolga-io/brolga/bench/machine"
)

// metric names a measured value and its unit.
type metric string

const (
	p50Ms           metric = "p50, ms"
	p99Ms           metric = "p99, ms"
	cpuPerRecord    metric = "CPU, µs/record"
	writesPerSecond metric = "Disk writes/s"
	jitPercent      metric = "JIT, % of CPU"
)

// workloadRun is the result of one run.
type workloadRun struct {
	Broker     string
	Case       workloadCase
	Overloaded bool
	Values     map[metric]float64
}

func (r workloadRun) String() string {
	text := fmt.Sprint(r.Broker, " ", r.Case)
	for _, m := range slices.Sorted(maps.Keys(r.Values)) {
		text += fmt.Sprintf(" | %s: %s", m, figures.Rounded(r.Values[m]))
	}
	if r.Overloaded {
		text += " | overloaded"
	}
	return text
}

// workloadReport holds the results of `bench workload`. Its exported fields are saved as the raw results.
type workloadReport struct {
	o *workloadOptions

	Setup                      string // everything that must be equal for runs to be comparable
	Date, Commit, KafkaVersion string
	Runs                       []workloadRun
}

const rawResultsName = "results.json"

// openWorkloadReport returns a report with the results that the report directory already has.
func openWorkloadReport(o *workloadOptions, kafkaVersion string) (*workloadReport, error) {
	commit, _ := exec.Command("git", "describe", "--always", "--abbrev=8", "--exclude=*").Output() // empty outside a checkout
	r := &workloadReport{o: o, Setup: o.describe(), Date: time.Now().UTC().Format(time.DateOnly),
		Commit: cmp.Or(strings.TrimSpace(string(commit)), "unknown")}
	if o.report != "" {
		b, err := os.ReadFile(filepath.Join(o.report, rawResultsName))
		if err == nil {
			fmt.Fprintf(os.Stderr, "Keeping the results in %s; use an empty directory to measure everything again.\n", o.report)
			err = json.Unmarshal(b, r)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	if r.Setup != o.describe() {
		return nil, fmt.Errorf("%s has results for other settings or another machine; use an empty directory", o.report)
	}
	r.KafkaVersion = cmp.Or(r.KafkaVersion, kafkaVersion)
	return r, r.save()
}

func (o *workloadOptions) describe() string {
	text := fmt.Sprintf("Brokers: %d, on the same machine as the clients. Kafka's warm-up: %g s.", o.nodes, o.warm.Seconds())
	if o.bootstrap != "" {
		text = fmt.Sprintf("Cluster: %s, with up to three replicas.", o.bootstrap)
	}
	text += fmt.Sprintf("\nMachine: %s.\nRuns last %g s, with %s compression and a linger time of %d ms, "+
		"and are overloaded if p99 exceeds %d ms.",
		machine.Describe(), o.duration.Seconds(), o.compression, o.linger.Milliseconds(), o.maxP99.Milliseconds())
	if o.tls {
		text += "\nThe clients use TLS."
	}
	if o.syncDelay > 0 {
		text += fmt.Sprintf("\nEach sync is delayed by %v.", o.syncDelay)
	}
	if len(o.overrides) > 0 {
		text += "\nOverrides: " + strings.Join(o.overrides, ", ") + "."
	}
	return text
}

// add stores and prints a result, and saves the report.
func (r *workloadReport) add(run workloadRun) error {
	fmt.Fprintln(os.Stderr, run)
	r.Runs = append(r.Runs, run)
	return r.save()
}

// save writes the report directory, if one was requested.
func (r *workloadReport) save() error {
	if r.o.report == "" {
		return nil
	}
	raw, err := json.Marshal(r)
	if err != nil {
		return err
	}
	err = os.MkdirAll(r.o.report, 0o755)
	for name, text := range map[string]string{rawResultsName: string(raw) + "\n", "report.md": r.String(), "latency.svg": r.chart()} {
		err = errors.Join(err, os.WriteFile(filepath.Join(r.o.report, name), []byte(text), 0o644))
	}
	return err
}

// values returns a metric of each run of a case, in ascending order. It returns none if any run was overloaded: such a broker
// receives fewer and larger requests, so neither its latency nor its cost can be compared.
func (r *workloadReport) values(broker string, c workloadCase, m metric) (values []float64, overloaded bool) {
	for _, run := range r.Runs {
		if run.Broker != broker || run.Case != c {
			continue
		}
		if run.Overloaded {
			return nil, true
		}
		if v, ok := run.Values[m]; ok {
			values = append(values, v)
		}
	}
	slices.Sort(values)
	return values, false
}

// complete reports whether a case needs no more runs.
func (r *workloadReport) complete(broker string, c workloadCase) bool {
	values, overloaded := r.values(broker, c, p99Ms)
	return overloaded || len(values) >= r.o.runs
}

func (r *workloadReport) title(broker string) string {
	titles := map[string]string{"kafka": "Kafka " + r.KafkaVersion, "brolga-os": "brolga with os", "brolga-fsync": "brolga with fsync"}
	return cmp.Or(titles[broker], broker)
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

// String returns the report as Markdown.
func (r *workloadReport) String() string {
	m := &markdown{}
	fmt.Fprintf(m, "Measured on %s at commit %s.\n%s\n", r.Date, r.Commit, r.Setup)
	m.paragraph("Each cell has the median of the runs, and their range in parentheses.")
	headings := []string{"Partitions", "Records/s", "Broker", "Runs", string(p50Ms), string(p99Ms), string(cpuPerRecord),
		string(writesPerSecond)}
	compared := slices.Contains(r.o.brokers, "kafka")
	if compared {
		headings = append(headings, "p99 ÷ Kafka", "CPU ÷ Kafka")
	}
	m.table(headings...)
	var jit []float64
	for _, c := range r.o.cases {
		for _, broker := range r.o.brokers {
			values, overloaded := r.values(broker, c, p99Ms)
			runs := strconv.Itoa(len(values))
			if overloaded {
				runs = "Overloaded"
			}
			cells := []string{figures.Rounded(float64(c.Partitions)), figures.Rounded(float64(c.Rate)), r.title(broker), runs}
			for _, of := range []metric{p50Ms, p99Ms, cpuPerRecord, writesPerSecond} {
				cells = append(cells, r.cell(broker, c, of))
			}
			if compared {
				cells = append(cells, r.ratio(broker, c, p99Ms), r.ratio(broker, c, cpuPerRecord))
			}
			m.row(cells...)
		}
		values, _ := r.values("kafka", c, jitPercent)
		jit = append(jit, values...)
	}
	if len(jit) > 0 {
		m.paragraph("Kafka's JIT compiler threads used another %.0f%% to %.0f%% of CPU time, which is not included.",
			slices.Min(jit), slices.Max(jit))
	}
	return m.String()
}

func (r *workloadReport) cell(broker string, c workloadCase, m metric) string {
	values, _ := r.values(broker, c, m)
	return figures.MedianAndRange(values)
}

func (r *workloadReport) ratio(broker string, c workloadCase, m metric) string {
	own, _ := r.values(broker, c, m)
	kafka, _ := r.values("kafka", c, m)
	if broker == "kafka" || len(own) == 0 || len(kafka) == 0 {
		return "–"
	}
	return fmt.Sprintf("%.2f", figures.Median(own)/figures.Median(kafka))
}
