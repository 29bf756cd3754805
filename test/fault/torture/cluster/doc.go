// Package cluster runs a small cluster of brolga processes and injects machine and network faults: kills, pauses,
// partitions and slow links.
//
// The package interacts with nodes only through the command line, files and the Kafka protocol. It does not query a
// node's internal state for anything that a client can observe.
//
// # Invariants
//
// Closing a Cluster terminates every process that it started. Kernel objects live in separate namespaces (see Enter),
// which are destroyed with their last process, however the run exits. A node keeps its data, addresses and properties
// across restarts. The effect of every fault is measurable, because a fault without an observable effect is not
// counted.
//
// # Concurrency
//
// A Cluster and its Nodes are safe for concurrent use.
package cluster
