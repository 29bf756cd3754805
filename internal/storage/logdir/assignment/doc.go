// Package assignment reconciles a broker's data directories with the cluster metadata. It reports the directory of
// each replica to the controller (KIP-858), deletes or renames stray logs, and has the broker fenced while a disk is
// unresponsive.
//
// # Invariants
//
// A log is deleted only if a committed record assigns its partition to other brokers. If the partition is not in the
// metadata, the log is only renamed.
//
// # Concurrency
//
// The publisher steps run on the goroutine that publishes metadata. Requests to the controller and disk checks run on
// their own goroutines until they are closed.
//
// # Scope
//
// Package logdir manages the logs themselves, and package replica controls the logs of assigned replicas.
package assignment
