// Package commitlog implements the log of one partition in Kafka's on-disk format: segments with offset, time and
// transaction indexes, the leader epoch checkpoint, and producer state snapshots. It provides appends, reads, recovery,
// truncation, retention and compaction. It can open directories written by Kafka, and Kafka can open the directories it
// writes.
//
// # Writing and reading
//
// An append has two steps. [Log.Stage] validates a batch and assigns its offsets. [Log.Commit] writes all staged
// batches with one vectored write and makes them readable. [Log.Sync] makes committed batches durable and advances the
// recovery point. [Log.Read] returns a [Slice], a range of a segment file that can be sent with sendfile.
//
// # Invariants
//
//   - Offsets increase strictly from batch to batch. Only compaction leaves gaps.
//   - A record becomes visible to readers only after it has been written to the segment file.
//   - Data below the recovery point has been synced and is never dropped silently. Damage there is reported as
//     [ErrCorrupt]; a torn write above it is truncated.
//   - Auxiliary files (indexes, snapshots and the epoch checkpoint) never override the batches. They are rebuilt from
//     the batches when missing or invalid.
//   - In a tiered log, the log start offset is never inferred from the segments. See [Log.AttachRemote].
//   - After a failed write or fsync, the log rejects all further changes.
//
// Except in a release, checkInvariants verifies the state in memory whenever Log.mu is released.
//
// # Concurrency
//
// A [Log] is safe for concurrent use. Appends and structural changes are serialized by Log.mu. The segment list is
// copy-on-write and file descriptors are reference counted, so [Log.Read] does not hold Log.mu while it reads batches.
// Operations that remove or replace segments also hold Log.layoutMu, which is acquired before Log.mu and which
// [Log.ReadCommitted] holds for reading. A compaction runs concurrently with appends and takes Log.mu only briefly.
//
// The package starts no goroutines. Flushing, retention, compaction and the delayed removal of files run when the owner
// (logdir or quorum) calls them.
//
// # Scope
//
// The package is independent of replicas and protocol error codes, and callers pass in the high watermark. It does not
// use mmap, and it re-encodes a batch only during compaction. See DESIGN.md for details.
package commitlog
