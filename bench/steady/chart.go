package steady

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/bench/figures"
)

// steadyChart draws latency, memory and descriptors over time as SVG. All axes are linear and start at zero.
func steadyChart(series []steadySeries) string {
	const top, panelHeight, plotHeight, gridLines = 60, 180, 120, 4
	panels := []struct {
		title  string
		values func(steadySeries) []float64
	}{
		{"End-to-end p99 latency in ms", func(s steadySeries) []float64 { return s.P99Ms }},
		{"Resident memory in MiB", func(s steadySeries) []float64 { return s.ResidentMiB }},
		{"Open file descriptors", func(s steadySeries) []float64 { return s.Descriptors }},
	}
	samples, height := max(1, len(series[0].P99Ms)), top+len(panels)*panelHeight
	x := func(sample int) int {
		return figures.ChartLeft + (figures.ChartRight-figures.ChartLeft)*sample/samples
	}
	class := func(i int) string { return []string{"s0", "s2"}[i] } // the colors of the latency chart

	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line(`<svg xmlns="http://www.w3.org/2000/svg" width="760" height="%d" viewBox="0 0 760 %[1]d" role="img" aria-label="%s">`,
		height, "Latency, memory and descriptors under a steady load")
	line(`%s<rect width="760" height="%d" fill="#fff"/>`, figures.ChartStyle, height)
	for i, s := range series {
		left := figures.ChartLeft + 190*i
		line(`<g class="%s"><path d="M%d 18h26"/><text x="%d" y="22">%s</text></g>`, class(i), left, left+32, s.Broker)
	}
	for n, panel := range panels {
		bottom, highest := top+n*panelHeight+plotHeight, 1.0
		for _, s := range series {
			highest = slices.Max(append([]float64{highest}, panel.values(s)...))
		}
		unit := math.Pow(10, math.Floor(math.Log10(highest/gridLines)))
		step := math.Ceil(highest/gridLines/unit) * unit
		y := func(value float64) float64 { return float64(bottom) - plotHeight*value/(step*gridLines) }
		line(`<text x="%d" y="%d">%s</text>`, figures.ChartLeft, bottom-plotHeight-10, panel.title)
		for i := range gridLines + 1 {
			value := step * float64(i)
			line(`<path class="grid" d="M%d %.1fH%d"/><text x="%d" y="%.1f" text-anchor="end">%s</text>`,
				figures.ChartLeft, y(value), figures.ChartRight, figures.ChartLeft-8, y(value)+4, figures.Rounded(value))
		}
		for sample := 0; sample <= samples; sample += max(1, samples/6) {
			line(`<text x="%d" y="%d" text-anchor="middle">%.3g min</text>`, x(sample), bottom+18, float64(sample)*steadySample.Minutes())
		}
		for i, s := range series {
			var points []string
			for sample, value := range panel.values(s) {
				points = append(points, fmt.Sprintf("%d %.1f", x(sample+1), y(value)))
			}
			line(`<g class="%s"><path d="M%s"/></g>`, class(i), strings.Join(points, "L"))
		}
	}
	line("</svg>")
	return b.String()
}
