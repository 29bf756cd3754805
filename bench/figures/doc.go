// Package figures has the statistics, the number formats and the chart style that the benchmarks' reports share.
package figures
