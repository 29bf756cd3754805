// Package recovery implements `brolga quorum recover`, which makes one stopped controller the only voter of a quorum
// that has lost its majority. It does not read or modify partition data.
//
// # Invariants
//
//   - Nothing is written until the operator has confirmed that the other voters are stopped, and the old metadata log
//     is backed up first.
//   - The recovered metadata reuses no producer ID, leader epoch, partition epoch or broker epoch that the lost voters
//     may have assigned.
//   - The surviving ISRs may be outdated, so all partitions are recovered without a leader. A replica can be elected
//     without comparing logs only if it was in sync and is the only survivor.
//
// # Concurrency
//
// The command runs on the caller's goroutine and holds the lock on the metadata directory.
package recovery
