// Package simulator runs the state machines of a whole cluster deterministically in one goroutine. Logs and their
// recovery, data directories, replication, the controller, shards, coordinators and the Raft core are production code.
// Files, the network, the clock and clients are simulated. The seed determines everything, so a failed run can be
// reproduced.
//
// # Invariants
//
// The same seed and code produce the same run, event by event; a hash over all events verifies this. Nothing may depend
// on a clock, a random number or map iteration order unless the seed determines it. Package history checks what the
// clients observed and what the logs contain.
//
// # Concurrency
//
// Only one thing runs at a time. A call into production code that would block, such as a request to the controller or a
// coordinator, runs as a coroutine and is resumed when its response arrives. Time comes from a testing/synctest bubble
// and advances only between events.
//
// # Running
//
// go test runs 20 seeds and the pinned runs. With BROLGA_TEST_FULL=1, it runs 200 seeds and checks that every kind of
// fault took effect. BROLGA_SIM_SEEDS and BROLGA_SIM_FIRST_SEED select other seeds, and `make simulate` runs a large
// number.
//
// TestTieredSeeds runs the same workload with tiered topics, a faulty object store and garbage collection. Its additional
// invariants are listed in tiered_logs.go.
//
// TestBackupSeeds takes backups of a transactional application and compares each with the committed logs. It then restores one
// into a new cluster, in which the application continues. Its invariants are listed in backup.go.
//
// TestMirrorSeeds moves that application to a second cluster through a mirror, with faults in both. Its invariants are listed in
// mirror_checks.go.
//
// # Scope
//
// The simulator does not detect data races, deadlocks or incorrect socket timeouts; packages testcluster and
// test/cluster cover those. It does not include package api, real connections or the storage beneath the Raft core.
package simulator
