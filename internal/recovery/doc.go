// Package recovery implements `brolga quorum recover`, which makes one stopped controller the only voter of a quorum that
// has lost its majority.
//
// Invariants. Nothing is written before the operator has confirmed that the other voters are stopped, and the old metadata
// log is copied first. The recovered metadata reuses no producer id, leader epoch, partition epoch or broker epoch that the
// lost voters may have assigned. Its in-sync sets may be outdated, so no partition has a leader in it, and a replica is
// only eligible without a comparison of the logs if it was in sync and no other one survives.
//
// Concurrency. Everything runs on the caller's goroutine, under the lock of the metadata directory.
//
// It does not read or change partition data.
package recovery
