// Package testcluster runs several complete nodes in one process, in a bubble of
// testing/synctest. Their connections are in memory and can be cut, delayed and blocked in
// either direction (network.go). Their files are in memory too and lose unsynced data
// (disk.go). Real clients use the cluster while faults occur, and package history checks what
// everybody has seen.
//
// Invariants. Nothing sleeps in real time, and no real socket or file is used. A run prints
// its seed and the effect of each fault. If the faults had no effect, the run is inconclusive
// and fails. The checks use what clients and the files say, not what a node says about itself.
//
// Concurrency. A Cluster belongs to its test's goroutine. The network, the disks and the
// history are safe for concurrent use. All goroutines are in the bubble, so time only advances
// when each of them waits for another or for a timer. Product code that waits for a mutex
// which is held during I/O stops the clock; that is a bug in the product.
//
// By default, go test runs every scenario with one seed, a fixed sample of the kinds of damage,
// and clients at a fifth of their request rate. BROLGA_TEST_FULL=1 runs every kind at the full
// rate. BROLGA_CLUSTER_SEEDS=20 uses twenty seeds, BROLGA_CLUSTER_FIRST_SEED=7 starts with the
// seventh.
//
// It deliberately does not make runs repeatable: the seed determines the faults and their
// times, but the scheduler determines the rest. A goroutine cannot be frozen either. A paused
// node has blocked connections and a disk that does not sync, but its timers continue. Only
// tests import this package.
package testcluster
