// Package tiering moves the records of tiered partitions to the object store and off the local disks.
//
// The leader of a partition commits its first, empty manifest pointer, uploads closed segments, and applies retention
// by committing a higher log start offset. Every replica evicts the local segments that the pointer covers and that
// local retention no longer keeps. Package remotelog implements the formats and the reads, and package gc deletes
// the objects that are no longer referenced. This package runs gc on the storage coordinator, checks the store's identity, and
// repairs remote logs.
//
// A restored partition of an untiered topic has a pointer too. Its replicas neither upload nor evict, but download the remote
// log, newest records first, and report to the controller when they have all of it. Until the storage coordinator has copied
// them, the objects of a restored cluster are read from the backup.
//
// # Invariants
//
//   - Only records that are committed and synced are uploaded.
//   - Every pointer update names the version that it replaces and the leader epoch in which it was prepared, so a
//     repeated or late update is rejected.
//   - The log start offset rises only through retention or DeleteRecords, and is committed
//     to the pointer before any file is deleted.
//   - A local segment above the log start offset is evicted only after this broker has read the footers of the remote
//     segments that cover it.
//   - A store without the cluster's identity is not changed, and nothing is concluded from what it lacks.
//   - Only an operator's accept-loss abandons records.
//
// # Concurrency
//
// A Manager has no permanent goroutine, and no timer while the broker hosts no tiered partition. One scanner inspects
// the partitions, using local state only, and queues tasks. Tasks call the store and run in bounded FIFO pools, so
// that a partition with a backlog takes turns with the others. One sender batches the pointer updates. All of them are
// started and wait through Options.Sched, and hold no mutex while they block, which lets the simulator
// run them as coroutines.
package tiering
