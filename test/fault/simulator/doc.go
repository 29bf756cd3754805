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
// go test runs a few seeds of each variant, and the pinned runs. With BROLGA_TEST_FULL=1, it runs up to 200 seeds of each and
// checks that every kind of fault took effect. BROLGA_SIM_SEEDS and BROLGA_SIM_FIRST_SEED select other seeds, as
// `make simulate` does.
//
// # Variants
//
// The function variants in simulator_test.go lists the kinds of runs, which are the subtests of TestSeeds and TestReplay:
//
//   - plain runs producers, consumers, groups and transactions under process, network and disk faults.
//   - tiered adds tiered topics, a faulty object store and garbage collection. Its invariants are listed in tiered_logs.go.
//   - backup takes backups of a transactional application and compares each with the committed logs. It then restores one into
//     a new cluster, in which the application continues. Its invariants are listed in backup.go.
//   - mirror moves that application to a second cluster through a mirror, with faults in both. Its invariants are listed in
//     mirror_checks.go.
//   - handover adds the faults that make a leader hand over.
//   - paced gives the share group a delivery delay, and a retry backoff that soon reaches its maximum.
//   - ordered makes the share group keep each key in order, also in a compacted topic and in one whose records are deleted.
//   - ordered-tiered combines ordered and tiered.
//   - outage cuts all or some brokers off from the controllers, alone and together with other faults.
//
// # Scope
//
// The simulator does not detect data races, deadlocks or incorrect socket timeouts; packages inprocess and
// test/e2e/cluster cover those. It does not include package api, real connections or the storage beneath the Raft core.
package simulator
