// Package guard detects performance regressions (make bench NAME=guard). It compares selected rows of package operation with the
// ratios in baseline.json. It fails if a row is significantly worse in two of three rounds, or if log.durability=fsync multiplies
// the p99 latency of a topic with few partitions.
package guard
