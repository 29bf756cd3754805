// Package commitlog is the log of one partition in Kafka's on-disk format: segments with
// offset, time and transaction index, the leader-epoch checkpoint, producer state and its
// snapshots, recovery, truncation, retention and compaction. It opens directories written by
// Kafka, and Kafka opens its directories.
//
// Invariants. Offsets only grow. Readers see a record only after its bytes were written to the
// file. What is below the recovery point was synced and is never silently dropped. Auxiliary
// files (indexes, snapshots, epoch checkpoint) never override the batches and are rebuilt from
// them when they are missing or wrong. After a failed write or fsync the log refuses every
// further change.
//
// A Log is safe for concurrent use. Appends and structural changes hold one mutex; reads hold
// none during I/O. There are no goroutines here: flushing, retention, compaction and the
// delayed removal of files run when the owner (logdir or quorum) calls. A compaction holds
// locks only while it exchanges segments, and appends do not wait for that.
//
// It deliberately knows nothing of replicas, high watermarks or error codes, uses no mmap, and
// never decompresses or re-encodes what it stores, except for batches from which compaction
// removes records.
package commitlog
