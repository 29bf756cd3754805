package suite

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/bench/figures"
)

// The plot area of the latency chart, in pixels.
const (
	chartTop, chartBottom = 64, 320
	chartGridLines        = 5
)

// chartCases returns the cases of the partition count with the most rates.
func (r *workloadReport) chartCases() (longest []workloadCase) {
	byCount := map[int][]workloadCase{}
	for _, c := range r.o.cases {
		byCount[c.Partitions] = append(byCount[c.Partitions], c)
		if len(byCount[c.Partitions]) > len(longest) {
			longest = byCount[c.Partitions]
		}
	}
	return longest
}

// chart draws p99 latency against throughput as SVG. Both axes are linear and start at zero. Overloaded cases have no point.
func (r *workloadReport) chart() string {
	cases := r.chartCases()
	highest := 1.0
	for _, run := range r.Runs {
		if !run.Overloaded && slices.Contains(cases, run.Case) {
			highest = max(highest, run.Values[p99Ms])
		}
	}
	unit := math.Pow(10, math.Floor(math.Log10(highest/chartGridLines)))
	step := math.Ceil(highest/chartGridLines/unit) * unit
	x := func(rate int) int {
		return figures.ChartLeft + (figures.ChartRight-figures.ChartLeft)*rate/cases[len(cases)-1].Rate
	}
	y := func(ms float64) float64 { return chartBottom - (chartBottom-chartTop)*ms/(step*chartGridLines) }

	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	title := fmt.Sprintf("End-to-end p99 latency in ms with %s partitions: median and range of the runs",
		figures.Rounded(float64(cases[0].Partitions)))
	line(`<svg xmlns="http://www.w3.org/2000/svg" width="760" height="372" viewBox="0 0 760 372" role="img" aria-label="%s">`, title)
	line(`%s<rect width="760" height="372" fill="#fff"/><text x="%d" y="22">%s</text>`, figures.ChartStyle, figures.ChartLeft, title)
	for i := range chartGridLines + 1 {
		ms := step * float64(i)
		line(`<path class="grid" d="M%d %.1fH%d"/><text x="%d" y="%.1f" text-anchor="end">%.4g</text>`,
			figures.ChartLeft, y(ms), figures.ChartRight, figures.ChartLeft-8, y(ms)+4, ms)
	}
	for _, c := range cases {
		line(`<text x="%d" y="%d" text-anchor="middle">%s</text>`, x(c.Rate), chartBottom+20, figures.Rounded(float64(c.Rate)))
	}
	line(`<text x="%d" y="%d" text-anchor="middle">1 KB records per second</text>`, (figures.ChartLeft+figures.ChartRight)/2, chartBottom+42)
	for i, broker := range r.o.brokers {
		legend := figures.ChartLeft + 190*i
		line(`<g class="s%d"><path class="line" d="M%d 42h26"/><text x="%d" y="46">%s</text>`, i, legend, legend+32, r.title(broker))
		var points []string
		for _, c := range cases {
			values, _ := r.values(broker, c, p99Ms)
			if len(values) == 0 {
				continue
			}
			points = append(points, fmt.Sprintf("%d %.1f", x(c.Rate), y(figures.Median(values))))
			line(`<circle cx="%d" cy="%.1f" r="4"/><path d="M%d %.1fV%.1f"/>`,
				x(c.Rate), y(figures.Median(values)), x(c.Rate), y(values[0]), y(values[len(values)-1]))
		}
		if len(points) > 1 {
			line(`<path class="line" d="M%s"/>`, strings.Join(points, "L"))
		}
		line("</g>")
	}
	line("</svg>")
	return b.String()
}
