// Package batch implements Kafka's record batch format, version 2 (magic 2, KIP-98). It parses and checks headers,
// validates produced batches, iterates over records, and builds batches with any codec.
//
// # Invariants
//
//   - No input causes a panic, or an allocation of more than a small multiple of its size or of the given limit. For
//     [Walker.OpenStored], that limit follows from the heap target of the process.
//   - A valid batch is re-encoded only for compaction or recompression. Otherwise only its base offset, leader epoch,
//     maximum timestamp and CRC are modified, in place.
//   - Validating an uncompressed batch does not allocate.
//
// # Concurrency
//
// The package's functions are safe for concurrent use; their only shared state is pools of codecs and buffers. Readers of large
// zstd data with a large window take turns, so a goroutine must close one [Walker] before it decodes another batch. A
// [Builder], [Reader] or [Walker] must be used by one goroutine at a time.
//
// # Scope
//
// The package does no I/O and is independent of topics and protocol error codes; callers map [ErrorKind] to codes.
// Message formats 0 and 1 are recognized only in order to reject them.
package batch
