// Package remotelog reads and writes remote logs: the parts of partitions that are kept in an object store.
//
// A remote log is a sequence of immutable segments, listed by a manifest. The cluster metadata holds a pointer to each
// partition's manifest, and a Log is the view of one pointer. This package neither commits pointers nor deletes data
// objects: Upload and WithStart return the pointer to propose, and package gc deletes what no pointer reaches.
// internal/storage/remote/FORMAT.md describes the objects.
//
// # Invariants
//
//   - Nothing from the store is used or cached before its CRC has been verified. Manifests, footers and snapshots name
//     their partition and object, and the footer has the CRCs of the batches, so a misplaced object is never served.
//   - A read returns the next records or an error. It never skips records that it cannot read.
//   - No error of the store matches commitlog.ErrStorage or commitlog.ErrOffsetOutOfRange.
//
// # Memory
//
// Reads on behalf of clients share one budget, which is reserved before each request to the store and covers cached
// data, read-ahead and unsent responses. Reservations are granted in order of arrival, and a read never holds one while
// it waits for another, so any budget makes progress. The result of a download is kept for the read that requested it:
// briefly at first, so that abandoned reads do not delay others, and for longer once its reader has proved to be slow.
//
// Uploads, retention, verification and the rebuilding of replicas do not wait for the budget, so that slow consumers
// cannot fill the disks. Their callers limit their concurrency.
//
// # Concurrency
//
// All methods are safe for concurrent use. Goroutines, timers and waits go through Options, and no lock is held during
// a request to the store, so the package can run in the deterministic simulator.
package remotelog
