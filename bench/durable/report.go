package durable

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/bench/figures"
)

// result holds the samples of a row, by broker.
type result struct {
	row
	samples map[string][]sample
}

// ratioTable returns a Markdown table of the ratios for which both brokers have run.
func ratioTable(results []result) string {
	var b strings.Builder
	b.WriteString("| Row | Figure | Brokers | Ratio | Target |\n|---|---|---|---|---|\n")
	for _, res := range results {
		for _, r := range res.ratios {
			of, to := valuesOf(res.samples[r.of], r.metric), valuesOf(res.samples[r.to], r.metric)
			if len(of) == 0 || len(to) == 0 {
				continue
			}
			value := figures.Median(of) / figures.Median(to)
			fmt.Fprintf(&b, "| %s | %s | %s ÷ %s | %s | %s |\n", res.name, r.metric, r.of, r.to, figures.Format(value), r.verdict(value))
		}
	}
	return b.String()
}

func (r ratio) verdict(value float64) string {
	outcome := map[bool]string{true: "met", false: "**missed**"}
	switch {
	case r.atLeast > 0:
		return fmt.Sprintf("≥ %g, %s", r.atLeast, outcome[value >= r.atLeast])
	case r.atMost > 0:
		return fmt.Sprintf("≤ %g, %s", r.atMost, outcome[value <= r.atMost])
	}
	return "–"
}

// valueTable returns a Markdown table of the values behind the ratios.
func valueTable(results []result) string {
	var b strings.Builder
	b.WriteString("| Row | Broker | Median and range |\n|---|---|---|\n")
	for _, res := range results {
		for _, broker := range res.brokers {
			if samples := res.samples[broker]; len(samples) > 0 {
				fmt.Fprintf(&b, "| %s | %s | %s |\n", res.name, broker, summarize(samples))
			}
		}
	}
	return b.String()
}

// summarize formats each metric of the samples, of which there must be at least one.
func summarize(samples []sample) string {
	var parts []string
	for _, m := range slices.Sorted(maps.Keys(samples[0])) {
		parts = append(parts, fmt.Sprintf("%s: %s", m, figures.MedianAndRange(valuesOf(samples, m))))
	}
	return strings.Join(parts, "; ")
}

func valuesOf(samples []sample, m metric) []float64 {
	var values []float64
	for _, s := range samples {
		values = append(values, s[m])
	}
	return values
}
