// Package damage corrupts the data directory of a stopped broker, one kind of damage at a time. It can truncate or
// extend logs; delete, empty, zero or corrupt auxiliary files and checkpoints; flip bits in replicated batches; wipe a
// directory or roll it back to an earlier state; and damage the node's identity and quorum files.
//
// The package depends on Kafka's directory layout and batch format, but not on the broker code that reads them. The
// broker's reaction is checked externally.
//
// # Invariants
//
// The damage is deterministic, given the same files and random source. Every kind declares the expected broker behavior
// (Promise), and Apply returns a description of what it changed. If there is nothing to damage, Apply returns
// ErrNothing instead of succeeding silently. Apply changes nothing outside the directory.
//
// # Concurrency
//
// The broker must be stopped, and the caller must have exclusive access to the directory.
package damage
