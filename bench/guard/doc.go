// Package guard detects performance regressions (make bench NAME=guard). It compares selected rows of package operation, and the
// CPU time of log.durability=fsync relative to os, with the ratios in baseline.json. It fails if a row is significantly worse in two
// of three rounds, or if fsync multiplies the p99 latency of a topic with few partitions.
package guard
