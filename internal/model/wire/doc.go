// Package wire defines the Kafka protocol as Go types: every request, response and internal record with its encoder and
// decoder, the request and response headers, and the tables of APIs and error codes.
//
// The gen_*.go files are generated from the message definitions in Kafka's jars; run `make generate` to update them.
// The KAFKA_VERSION file in the repository root pins the release. gen_private.go has brolga's own messages and records, which
// are defined in the directory private.
//
// # Invariants
//
//   - No input makes a decoder panic, hang, or allocate more than a small multiple of the input size.
//   - Before anything is allocated, every length and count is checked against the remaining bytes and against Kafka's
//     limits ([MaxArrayLength], [MaxTaggedFields], [MaxStringLength]).
//   - A successfully decoded message can be encoded again. Fields that are absent from a version get their default
//     values.
//   - Tagged fields are written in ascending order, and only if they differ from their defaults.
//
// # Concurrency and ownership
//
// A message or [Reader] must be used by one goroutine at a time. The package has no shared mutable state. Decoded
// []byte fields alias the input, and strings are copied unless [Reader.AliasStrings] was called. Decoding into a used
// message reuses its slices.
//
// # Scope
//
// The package only encodes and decodes. Its callers decide which versions are served, what a field means and how to
// respond to an invalid value. Record batches are opaque bytes; see package batch.
package wire
