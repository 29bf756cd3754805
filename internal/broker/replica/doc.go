// Package replica manages the partition replicas on a broker. It tracks which partitions the broker leads and follows,
// replicates from other leaders, maintains high watermarks, parks produce and fetch requests until they can complete,
// and proposes ISR changes. It corresponds to Kafka's ReplicaManager and Partition.
//
// A [Set] holds all local replicas, and a [Partition] is one replica. [Set.Apply] gives each partition a leader or
// follower role according to the cluster metadata.
//
// # Invariants
//
//   - The high watermark never decreases within a leader epoch.
//   - On a leader, the high watermark never exceeds the log end offset of any replica that is in the ISR, has been
//     proposed for it, or is about to join it. With log.durability=fsync, only synced records count.
//   - Consumers never see, and acks=all never acknowledges, a record at or above the high watermark.
//   - Records are appended only in the leader epoch given by the metadata.
//   - A follower first truncates, then appends, then advances its high watermark.
//   - A waiting produce request completes exactly once: when its offset is committed, when leadership is lost, or when
//     it times out.
//   - The leader of a tiered partition serves requests only if its log continues the remote log.
//   - A failure of the object store never causes OFFSET_OUT_OF_RANGE, skips a record or takes a disk offline.
//   - Waiting fetches are woken by events. There is no polling. Progress toward fetch.min.bytes is only estimated.
//
// Except in a release, invariants.go checks a partition whenever its mutex is released, and before a leader raises the high watermark.
//
// # Concurrency
//
// Connection goroutines call into this package concurrently, alongside the single goroutine that calls [Set.Apply].
// Each fetcher is a goroutine that replicates partitions from one leader broker. One more goroutine sends
// AlterPartition requests to the controller. Downloads from remote storage are started with Options.Sched.
//
// Partition.mu guards role changes, the high watermark and the waiting requests. Roles are immutable values stored in
// atomic pointers, so reading them needs no lock. Each follower's fetch session has a mutex for its change
// queue, which is acquired after Partition.mu. Neither lock is held during I/O or calls into other packages,
// except to read the log's offsets and size. The log itself rejects appends from stale epochs, so no lock is held
// during an append.
//
// # Scope
//
// The package is independent of groups, transaction coordinators and principals, and uses requests only as the types in
// package wire. It does not elect leaders, and an ISR change takes effect only when it appears in the metadata. See
// DESIGN.md for details.
package replica
