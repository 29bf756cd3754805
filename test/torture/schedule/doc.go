// Package schedule decides, based on a seed, which faults happen to a cluster and when. It
// causes and ends them, and records whether they had an effect.
//
// Invariants: every fault ends before the run does, whatever goes wrong. Simultaneous faults
// never exceed what the cluster promises to survive (docs/guarantees.md). Faults that
// cost a node its unsynced data, or all data, only start when all replicas are in sync. A
// fault only counts if something outside this package confirms it, such as dropped packets, a
// suspended process or a response.
//
// Concurrency: faults are divided into lanes that run in parallel. Each has its own goroutine
// and random source. A node is only affected by one fault at a time.
//
// It deliberately does not check the results; the checkers do that with the history.
package schedule
