// Package scenario defines the benchmarks that require a specific setup, such as ten thousand partitions, a thousand group members,
// gigabytes of log after kill -9, a compaction or a leader failure. One run measures several rows of a results table. They have
// their own targets and, where possible, a baseline implementation of the same work.
package scenario
