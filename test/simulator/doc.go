// Package simulator runs the state machines of a whole cluster in one goroutine. Logs and
// their recovery, data directories, replication, the controller, shards, groups and raft's
// core are real. Files, network, clock and clients are simulated. The seed determines
// everything, so that a failed run can be repeated.
//
// Invariants. The same seed and the same code result in the same run, event by event; a hash
// over all events verifies this. Nothing depends on a clock, a random number or the order of a
// map unless the seed determines it. Package history checks what clients saw and what the logs
// contain.
//
// Concurrency. There is none. A product call that would block, such as a request to the
// controller or a group, runs as a coroutine that is resumed when the response arrives. Only
// one coroutine runs at a time. Time is that of a testing/synctest bubble and only advances
// between events.
//
// go test runs 20 seeds and the pinned runs; with BROLGA_TEST_FULL=1 it runs 200 seeds and checks
// that every kind of fault took effect. BROLGA_SIM_SEEDS and BROLGA_SIM_FIRST_SEED select others,
// and make simulate runs many. The package deliberately does not look for races, deadlocks or
// wrong socket timeouts, because packages testcluster and test/cluster run the real code for
// these. Package api, connections and the storage below raft's core are not included.
package simulator
