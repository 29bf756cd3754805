// Package inprocess runs several complete nodes in one process, in a testing/synctest bubble. Their connections are
// in memory and can be cut, delayed and blocked in either direction (network.go). Their files are also in memory and
// can lose unsynced data (disk.go). Real clients use the cluster while faults are injected, and package history checks
// what they observed.
//
// By default, go test runs every scenario with one seed, a fixed sample of the kinds of damage, and clients at a fifth
// of their request rate. BROLGA_TEST_FULL=1 runs every kind at the full rate. BROLGA_CLUSTER_SEEDS=20 uses twenty
// seeds, and BROLGA_CLUSTER_FIRST_SEED=7 starts with the seventh.
//
// # Invariants
//
// Nothing sleeps in real time, and no real socket or file is used. A run prints its seed and the effect of each fault.
// If the faults had no effect, the run is inconclusive and fails. The checks rely on client observations and file
// contents, not on what a node reports about itself.
//
// # Concurrency
//
// A Cluster belongs to its test's goroutine. The network, the disks and the history are safe for concurrent use. All
// goroutines are in the bubble, so time advances only when all of them are blocked on channels or timers. Product code
// that waits for a mutex held during I/O stops the clock, which is a bug in the product.
//
// # Limitations
//
// Runs are not deterministic: the seed determines the faults and their timing, but the scheduler determines the rest.
// Goroutines cannot be frozen, so a paused node has blocked connections and a disk that does not sync, but its timers
// keep running.
package inprocess
