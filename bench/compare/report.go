package compare

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/bench/figures"
)

// result holds the samples of a row, by broker.
type result struct {
	row
	samples map[string][]sample
}

// values returns a broker's value from each run, or none if it has not run or the row lacks the metric.
func (r result) values(broker string, m metric) (values []float64) {
	for _, s := range r.samples[broker] {
		if value, ok := s[m]; ok {
			values = append(values, value)
		}
	}
	return values
}

// ratio divides the median of one broker by that of another. It is NaN if either has no values.
func (r result) ratio(of, to string, m metric) float64 {
	dividends, divisors := r.values(of, m), r.values(to, m)
	if len(dividends) == 0 || len(divisors) == 0 {
		return math.NaN()
	}
	return figures.Median(dividends) / figures.Median(divisors)
}

func (r result) lacks(t target) bool { return math.IsNaN(r.ratio(t.subject(), t.to, t.metric)) }

func (r result) misses(t target) bool {
	ratio := r.ratio(t.subject(), t.to, t.metric)
	if t.atMost > 0 {
		return ratio > t.atMost
	}
	return ratio < t.atLeast
}

// ratioCell formats a ratio with its target, if it has one.
func (r result) ratioCell(of, to string, m metric) string {
	text := figures.Format(r.ratio(of, to, m))
	i := slices.IndexFunc(r.targets, func(t target) bool { return t.metric == m && t.subject() == of && t.to == to })
	if i < 0 {
		return text
	}

	t, outcome := r.targets[i], "met"
	if r.misses(t) {
		outcome = "**missed**"
	}
	if t.atMost > 0 {
		return fmt.Sprintf("%s (≤ %g, %s)", text, t.atMost, outcome)
	}
	return fmt.Sprintf("%s (≥ %g, %s)", text, t.atLeast, outcome)
}

// ratioTable returns a Markdown table of the ratios for which both brokers have run.
func ratioTable(results []result) string {
	pairs := [][2]string{{brolgaFsync, kafka}, {brolgaFsync, kafkaFlush}, {brolgaFsync, brolgaOS}, {brolgaOS, kafka},
		{brolgaFsync, earlierFsync}, {brolgaOS, earlierOS}}
	t := newTable(results, comparedMetrics)
	for _, r := range results {
		for _, pair := range pairs {
			if of, to := pair[0], pair[1]; len(r.samples[of]) > 0 && len(r.samples[to]) > 0 {
				t.add(r.name, of+" ÷ "+to, func(m metric) string { return r.ratioCell(of, to, m) })
			}
		}
	}
	return t.String()
}

// valueTable returns a Markdown table of the medians and ranges.
func valueTable(results []result) string {
	t := newTable(results, allMetrics)
	for _, r := range results {
		for _, broker := range r.brokers {
			if len(r.samples[broker]) > 0 {
				t.add(r.name, broker, func(m metric) string { return figures.MedianAndRange(r.values(broker, m)) })
			}
		}
	}
	return t.String()
}

// table is a Markdown table with a column for each metric.
type table struct {
	strings.Builder
	columns []metric
}

// newTable starts a table of those metrics that any of the results has.
func newTable(results []result, metrics []metric) *table {
	t := &table{}
	for _, m := range metrics {
		measured := func(r result) bool {
			return slices.ContainsFunc(r.brokers, func(broker string) bool { return len(r.values(broker, m)) > 0 })
		}
		if slices.ContainsFunc(results, measured) {
			t.columns = append(t.columns, m)
		}
	}

	t.add("Row", "Broker", func(m metric) string { return string(m) })
	t.WriteString("|" + strings.Repeat("---|", 2+len(t.columns)) + "\n")
	return t
}

func (t *table) add(row, broker string, cell func(metric) string) {
	cells := []string{row, broker}
	for _, m := range t.columns {
		cells = append(cells, cell(m))
	}
	t.WriteString("| " + strings.Join(cells, " | ") + " |\n")
}

// printRun prints the values of one run to standard error.
func printRun(row, broker string, s sample) {
	var parts []string
	for _, m := range allMetrics {
		if value, ok := s[m]; ok {
			parts = append(parts, fmt.Sprintf("%s: %s", m, figures.Rounded(value)))
		}
	}
	fmt.Fprintf(os.Stderr, "%-12s %-13s %s\n", row, broker, strings.Join(parts, "; "))
}
