// Package schedule derives a fault schedule from a seed. It injects and clears each fault and records whether the fault
// took effect. It does not validate the history; that is the job of the checkers.
//
// # Invariants
//
// Every fault is cleared before the run ends, even after an error. Concurrent faults never exceed the failures that the
// cluster is guaranteed to tolerate (docs/explanation/guarantees.md). Faults that destroy a node's unsynced data, or all of its
// data, start only when all replicas are in sync. A fault counts as effective only with external evidence, such as
// dropped packets, a suspended process or a response.
//
// # Concurrency
//
// Faults are divided into lanes that run in parallel, each with its own goroutine and random source. A node is subject
// to at most one fault at a time.
package schedule
