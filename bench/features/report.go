package features

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/brolga-io/brolga/bench/figures"
)

// report prints the table of a suite.
func report(w io.Writer, s suite, results []result) {
	fmt.Fprintf(w, "\n%d and %d %s. Times are in ms. Client and servers are CPU time.\n\n", s.small, s.small*sizeRatio, s.unit)
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "feature\tthrough\tsmall: wall\tclient\tservers\tlarge: wall\tclient\tservers\t"+
		"client MB\twritten MB\tCPU µs each\tgrowth\t÷ peer\t")
	for _, r := range results {
		line := strings.Join(cells(s, r, results), "\t")
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", r.feature, r.via, line, strings.Join(flags(r, results), ", "))
	}
	table.Flush()
}

// cells returns the figures of a row. Those that it lacks are empty.
func cells(s suite, r result, results []result) []string {
	times := func(c cost) string {
		return fmt.Sprintf("%.0f\t%.0f\t%.0f", 1000*c.wall, 1000*c.client, 1000*c.servers)
	}
	small, large, peak, written, perItem, growth, ratio := "\t\t", "\t\t", "", "", "", "", ""
	if r.measured() {
		large, written = times(r.large), fmt.Sprintf("%.1f", float64(r.large.writtenBytes)/1e6)
		if r.large.peakBytes > 0 {
			peak = figures.Format(float64(r.large.peakBytes) / 1e6)
		}
	}
	if r.measured() && !r.via.isPeer() {
		small, growth = times(r.small), fmt.Sprintf("%.0f", max(0, r.growth()))
		perItem = figures.Format(1e6 * max(0, r.large.cpu()-r.small.cpu()) / float64(s.small*(sizeRatio-1)))
		if peer, ok := peerOf(r, results); ok {
			ratio = figures.Format(r.large.cpu() / peer.large.cpu())
		}
	}
	return []string{small, large, peak, written, perItem, growth, ratio}
}
