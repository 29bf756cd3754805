// Package logdir manages a broker's data directories (log.dirs) and the logs in them, like Kafka's LogManager. It locks
// and validates the directories, opens or recovers every partition, and creates, moves, rebuilds and deletes
// partitions. It also runs the background work of the logs: flushing, checkpointing, retention, compaction, scrubbing
// and the delayed removal of files.
//
// # Invariants
//
//   - The clean shutdown file is durably removed before any log is opened.
//   - A recovery point checkpoint never covers data that has not been synced.
//   - A partition is deleted only under the topic ID that it was created with. Its directory is renamed first and
//     removed later.
//   - A failed write or fsync takes the whole directory offline, and its logs are never written again.
//   - A partition that is being moved has exactly one authoritative copy at any time, even after a crash.
//   - A partition that is being rebuilt has either its complete old log or its complete new one.
//
// # Concurrency
//
// [Dirs] is safe for concurrent use. Dirs.mu guards the partition map, and a per-partition lock serializes operations
// that create, move or remove a partition.
//
// Background work runs in goroutines that [Dirs.Close] stops and waits for: the housekeeper, the creator of partition
// directories, the movers, the cleaners, a flusher and a group commit loop for each directory and, optionally, the
// scrubber. They avoid loading idle logs. During [Open], several workers per directory recover the logs in parallel.
//
// # Scope
//
// The package is independent of leadership, replication and the cluster metadata. Its callers decide which partitions
// belong on this broker and how to handle damaged ones.
package logdir
