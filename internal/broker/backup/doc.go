// Package backup takes consistent, incremental backups of a cluster, and deletes them when they expire. Package catalog defines
// their descriptors.
//
// The storage coordinator runs one job at a time, on request or on a schedule. An attempt of a job leads the brokers through
// these steps, each of which is a request of the private Backup API:
//
//  1. begin: the leaders upload their backlog of full segments, so that the later steps are short.
//  2. prepare: they pin their logs against deletion and compaction.
//  3. pause: they record their end offsets and hold their high watermarks, for at most 100 ms.
//  4. resume: once all have paused, they resume and return the offsets. See replica.Checkpoint for why these are consistent.
//  5. upload: they extend each partition's manifest exactly to its offset, and release its pin.
//
// The coordinator then verifies and uploads the descriptor, registers it with the controller and publishes it. Brokers keep nothing
// between attempts: the coordinator supplies the manifests to extend, from the latest backup or from the job's earlier attempts.
//
// # Invariants
//
// A backup is complete only if:
//
//   - every leader in an image that is newer than the checkpoint was paused without interruption, in that leader epoch;
//   - every uploaded record was committed and synced, and its log was pinned from before the pause until after the upload;
//   - no manifest was extended across offsets that compaction had removed;
//   - all brokers found the attempt's probe object in their store, before and after their uploads;
//   - after the uploads, the store listed every object with the right size, and none was known to be corrupt;
//   - it began in the garbage collection generation in which it was registered, and the backup that it extends is still
//     registered.
//
// # Concurrency
//
// A Manager has no goroutine while it is idle, and a timer only on the storage coordinator of a cluster that uses backups. As in
// package tiering, goroutines are started and wait through Options.Sched, and hold no mutex while they block.
package backup
