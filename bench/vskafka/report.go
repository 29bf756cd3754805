package vskafka

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/figures"
	"github.com/brolga-io/brolga/bench/machine"
)

// comparison holds the results of `bench kafka`.
type comparison struct {
	version  string
	begin    time.Time
	repeats  int
	warm     time.Duration
	noise    machine.Noise
	outcomes []outcome
	report   string // report file path, or ""
}

// String returns the results as a Markdown table, followed by a text chart of the ratios.
func (t *comparison) String() string {
	if len(t.outcomes) == 0 {
		return ""
	}
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("%s, brolga (log.durability=os) versus Apache Kafka %s (default JVM options: 1 GB heap, G1; %v warm-up) on %s; %s, total time %v.",
		t.begin.UTC().Format("2006-01-02 15:04 UTC"), t.version, t.warm, machine.Describe(), runtime.Version(),
		time.Since(t.begin).Round(time.Minute))
	line("Command: `%s`. Medians of up to %d interleaved repetitions. %s.", strings.Join(os.Args, " "), t.repeats, &t.noise)
	line("")
	line("| benchmark | description | unit | brolga | Kafka | baseline | " +
		"Kafka ÷ brolga | target | brolga ÷ baseline | target | ± | steady | |")
	line("|---|---|---|---|---|---|---|---|---|---|---|---|---|")
	for _, o := range t.outcomes {
		for i, r := range o.rows {
			line("%s", o.line(i, r))
		}
	}
	line("")
	for _, o := range t.outcomes {
		for _, name := range []string{"brolga", "kafka", "baseline"} {
			if err := o.failed[name]; err != nil {
				line("- %s: %s could not be measured: %s", o.rows[0].name, name, strings.ReplaceAll(err.Error(), "\n", " "))
			}
		}
	}
	t.chart(line)
	return b.String()
}

// line formats row i of the table.
func (o *outcome) line(i int, r benchmarkRow) string {
	brolgas, steady := o.values(i, brolgaValues)
	kafkas, _ := o.values(i, kafkaValues)
	baselines, _ := o.values(i, baselineValues)
	b, k, f := medianOrNaN(brolgas), medianOrNaN(kafkas), medianOrNaN(baselines)
	speedup, limit := "–", "–"
	if r.minSpeedup > 0 {
		speedup = fmt.Sprintf("≥ %.3g×", r.minSpeedup)
	}
	baselineRatio := "–"
	switch {
	case r.limit == 0:
	case r.absolute:
		limit = fmt.Sprintf("≤ %.3g %s", r.limit, r.unit)
	default:
		limit = fmt.Sprintf("≤ %.3g×", r.limit)
	}
	if !math.IsNaN(f) {
		baselineRatio = figures.Format(b/f) + "×"
	}
	machine := fmt.Sprintf("%d of %d", o.steadyRepetitions(), len(o.repetitions))
	if !steady {
		machine = "**none**"
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %.0f %% | %s | %s |", r.name, r.desc, r.unit,
		figures.Format(b), figures.Format(k), figures.Format(f), figures.Format(k/b)+"×",
		speedup, baselineRatio, limit, 100*spreadOf(brolgas), machine, r.status(b, k, f))
}

// status describes which of the row's targets were missed, if any.
func (r benchmarkRow) status(b, k, f float64) string {
	var missed []string
	if r.minSpeedup > 0 && !(k/b >= r.minSpeedup) {
		missed = append(missed, "Kafka")
	}
	if limit := r.limit; limit > 0 {
		if !r.absolute {
			limit *= f
		}
		if !math.IsNaN(limit) && !(b <= limit) {
			missed = append(missed, "baseline")
		}
	}
	switch {
	case math.IsNaN(b):
		return "**not measured**"
	case len(missed) > 0:
		return "**missed: " + strings.Join(missed, ", ") + "**"
	case r.minSpeedup == 0 && r.limit == 0:
		return ""
	}
	return "met"
}

// spreadOf returns half the range of the values, relative to their median.
func spreadOf(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	return (slices.Max(values) - slices.Min(values)) / 2 / figures.Median(values)
}

// chart draws the ratio of Kafka's value to brolga's for each row, with four characters per doubling.
func (t *comparison) chart(line func(string, ...any)) {
	line("Ratio of Kafka's value to brolga's, on a log2 scale (`|` marks the target):")
	line("")
	line("```")
	family := ""
	for _, o := range t.outcomes {
		for i, r := range o.rows {
			b, _ := o.values(i, brolgaValues)
			k, _ := o.values(i, kafkaValues)
			ratio := medianOrNaN(k) / medianOrNaN(b)
			if math.IsNaN(ratio) || math.IsInf(ratio, 0) || ratio <= 0 {
				continue
			}
			if family != "" && familyOf(r.name) != family {
				line("")
			}
			family = familyOf(r.name)
			line("%-31s %8s× %s", r.name, figures.Format(ratio), bar(ratio, r.minSpeedup))
		}
	}
	line("```")
}

// bar draws a bar for a ratio greater than one, with a mark at the target.
func bar(ratio, target float64) string {
	const perDoubling = 4
	cells := []rune(strings.Repeat("█", max(0, int(math.Round(perDoubling*math.Log2(ratio))))))
	if ratio < 1 {
		return "(less than 1×)"
	}
	if target > 1 {
		at := int(math.Round(perDoubling * math.Log2(target)))
		for len(cells) <= at {
			cells = append(cells, ' ')
		}
		cells[at] = '|'
	}
	return string(cells)
}
