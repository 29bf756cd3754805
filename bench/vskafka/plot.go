package vskafka

import (
	"errors"
	"fmt"
	"html"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/bench/figures"
)

// plot is a bar chart of one family of rows, whose names start with the same word. Each row has one bar
// per broker, on a log2 scale that starts below the family's shortest bar. Bar lengths are relative to brolga's value,
// so that rows with different units are comparable, and each bar is labeled with its absolute value.
type plot struct {
	family string
	rows   []plotRow
}

// plotRow holds the median for each broker, or NaN if it was not measured.
type plotRow struct {
	benchmarkRow
	brolga, kafka, baseline float64
}

// Plot dimensions, in pixels.
const (
	plotWidth  = 920
	plotLabels = 330 // x coordinate at which the bars start
	plotValues = 110 // space for the label after the longest bar
	barHeight  = 11
	rowHeight  = 3*barHeight + 14
	plotHead   = 34
)

// plots returns a plot for each family that has a row with values for brolga and at least one other broker.
func (t *comparison) plots() (plots []plot) {
	for _, o := range t.outcomes {
		for i, r := range o.rows {
			b, _ := o.values(i, brolgaValues)
			k, _ := o.values(i, kafkaValues)
			f, _ := o.values(i, baselineValues)
			row := plotRow{r, medianOrNaN(b), medianOrNaN(k), medianOrNaN(f)}
			if !drawable(row.brolga) || (!drawable(row.kafka) && !drawable(row.baseline)) {
				continue
			}
			// Three-broker rows follow all single-broker rows, so the family may already exist.
			at := slices.IndexFunc(plots, func(p plot) bool { return p.family == familyOf(r.name) })
			if at < 0 {
				at, plots = len(plots), append(plots, plot{family: familyOf(r.name)})
			}
			plots[at].rows = append(plots[at].rows, row)
		}
	}
	return plots
}

func drawable(value float64) bool { return value > 0 && !math.IsInf(value, 0) }

// SVG renders the plot, with styles for light and dark color schemes.
func (p plot) SVG() string {
	var b strings.Builder
	height := plotHead + len(p.rows)*rowHeight
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" `+
		`role="img" aria-label="%[3]s benchmarks: brolga, Kafka and the baseline; shorter is better">`+"\n", plotWidth, height, p.family)
	b.WriteString(
		`<style>text{font:12px system-ui,` +
			`sans-serif;fill:#1b2330}.small{font-size:10px;fill:#5b6678}.brolga{fill:#1d6fd1}.kafka{fill:#9aa5b5}` +
			`.baseline{fill:#d7dde6}.target{stroke:#c2410c;stroke-width:2}.grid{stroke:#e4e8ee}` +
			`@media(prefers-color-scheme:dark){text{fill:#e6ebf2}.small{fill:#9aa5b5}.brolga{fill:#62a8ff}.kafka{fill:#6b7686}` +
			`.baseline{fill:#3a4351}.target{stroke:#fb923c}.grid{stroke:#2a313c}}</style>` + "\n")
	x := 0.0
	for _, side := range []string{"brolga", "kafka", "baseline"} {
		fmt.Fprintf(&b, `<rect class="%s" x="%.0f" y="10" width="11" height="11"/><text x="%.0f" y="20">%[1]s</text>`+"\n", side, x, x+16)
		x += 80
	}
	fmt.Fprintf(&b,
		`<line class="target" x1="%.0f" x2="%[1]f" y1="9" y2="22"/><text x="%.0f" y="20">target for Kafka's bar</text>`+"\n", x+4, x+12)
	fmt.Fprintf(&b, `<text class="small" x="%d" y="20">shorter is better; log2 scale</text>`+"\n", plotLabels+170)
	origin, doubling := p.scale()
	for x := plotLabels + doubling*-math.Mod(origin, 1); x < plotWidth-plotValues/2; x += doubling {
		fmt.Fprintf(&b, `<line class="grid" x1="%.1f" x2="%[1]f" y1="%d" y2="%d"/>`+"\n", x, plotHead, height)
	}
	for i, r := range p.rows {
		r.draw(&b, float64(plotHead+i*rowHeight), origin, doubling)
	}
	b.WriteString("</svg>\n")
	return b.String()
}

// scale returns the origin of the axis, as the log2 of a ratio to brolga's value, and the number of pixels per
// doubling.
func (p plot) scale() (origin, doubling float64) {
	end := 1.0
	for _, r := range p.rows {
		for _, v := range []float64{r.kafka / r.brolga, r.baseline / r.brolga, r.minSpeedup} {
			if drawable(v) {
				origin, end = min(origin, math.Log2(v)), max(end, math.Log2(v))
			}
		}
	}
	origin--
	return origin, (plotWidth - plotLabels - plotValues) / (end - origin)
}

func (r plotRow) draw(b *strings.Builder, top, origin, doubling float64) {
	fmt.Fprintf(b, `<text x="0" y="%.0f">%s</text><text class="small" x="0" y="%.0f">%s</text>`+"\n", top+14, r.name,
		top+28, html.EscapeString(r.desc+", "+r.unit))
	at := func(ratio float64) float64 { return plotLabels + doubling*(math.Log2(ratio)-origin) }
	for i, side := range []struct {
		name  string
		value float64
	}{{"brolga", r.brolga}, {"kafka", r.kafka}, {"baseline", r.baseline}} {
		if !drawable(side.value) {
			continue
		}
		y, end := top+4+float64(i*barHeight), at(side.value/r.brolga)
		fmt.Fprintf(b, `<rect class="%s" x="%d" y="%.0f" width="%.1f" height="%d"/><text class="small" x="%.1f" y="%.0f">%s</text>`+"\n",
			side.name, plotLabels, y, end-plotLabels, barHeight-1, end+4, y+9, figures.Format(side.value))
	}
	if r.minSpeedup > 0 {
		x, y := at(r.minSpeedup), top+4
		fmt.Fprintf(b, `<line class="target" x1="%.1f" x2="%[1]f" y1="%.0f" y2="%.0f"/>`+"\n", x, y, y+2*barHeight)
	}
}

// write writes the report file, if one was requested, and puts the plots in a sibling directory with the same base
// name.
func (t *comparison) write() error {
	report := t.report
	if report == "" {
		return nil
	}
	dir := strings.TrimSuffix(report, filepath.Ext(report))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	text := t.String() + "\n"
	var errs []error
	for _, p := range t.plots() {
		name := filepath.Join(dir, p.family+".svg")
		errs = append(errs, os.WriteFile(name, []byte(p.SVG()), 0o644))
		text += fmt.Sprintf("![%s benchmarks](%s)\n\n", p.family, filepath.Join(filepath.Base(dir), filepath.Base(name)))
	}
	return errors.Join(append(errs, os.WriteFile(report, []byte(text), 0o644))...)
}
