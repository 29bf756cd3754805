// Package quorum replicates the cluster metadata log among the controllers, using etcd's raft library.
//
// The raft log is stored as a Kafka log, __cluster_metadata-0, with one record batch per raft entry. The package
// provides a shard.Log for the active controller, a stream of committed records for the rest of the node, and
// snapshots. An observer is a node without a vote; it fetches a copy of the committed log from the controllers.
//
// Records are opaque bytes at this layer. The package makes no metadata decisions, and it takes a snapshot only when
// the node supplies the records of its metadata image.
//
// # Invariants
//
//   - Every voter stores an entry as identical bytes: the base offset is the log end offset, and the leader epoch is
//     the entry's term.
//   - An entry is acknowledged only after the entry, the term and the vote are durable.
//   - A conflicting suffix is truncated at an entry boundary, and committed entries are never truncated.
//   - A controller that has lost a term, a vote or an acknowledged entry does not vote until it has caught up.
//   - Logs with different histories are never merged.
//   - A leader with a stalled disk steps down, and a node with a stalled disk does not start an election.
//   - A snapshot is verified before it gets its final name, and the log is deleted only below the oldest retained
//     snapshot.
//
// # Concurrency
//
// One mutex guards the raft state machine and the in-memory description of the log. Every call into raft holds the
// mutex and collects the resulting work. Messages, callbacks and file I/O run after the mutex is released. There are two
// exceptions: raft's own reads of uncached entries, which have a short timeout unless they are needed for replay at
// startup, and the lookup of the snapshots' sizes for Retention.
//
// One goroutine writes and syncs the log, one per call of Subscribe reads it, one surveys the other controllers, and one
// fetches a snapshot when needed. A leader without followers runs no timer.
package quorum
