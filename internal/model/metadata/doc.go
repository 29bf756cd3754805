// Package metadata builds the in-memory view of the cluster from the records of the metadata log.
//
// An Editor applies records and publishes an immutable Image, together with a Delta that lists the changed keys. An
// Image can be converted back to records, which form a snapshot. The package makes no decisions and performs no I/O.
//
// # Invariants
//
//   - The same records in the same order produce equal images, whether they are applied individually, in batches or
//     with a snapshot in between.
//   - A published Image never changes.
//   - The time and allocations for an update are proportional to the changed keys, not to the size of the cluster.
//
// # Concurrency
//
// An Image, and everything reachable from it, is safe for concurrent reads. An Editor must be used by one goroutine at
// a time. Nothing in this package locks, blocks, logs or reads a clock.
package metadata
