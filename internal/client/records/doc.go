// Package records reads, filters, decodes, renders, produces and redrives the records of a topic, as a Kafka client. The console, the
// commands and the HTTP proxy all use it.
//
//   - Reading: [ReadWriter.Plan] turns a query into offsets, and a [Scan] reads them, applies the filter and merges the partitions. A
//     [Reader] adds what a consumer needs, such as following a topic.
//   - Decoding: a [Decoder] converts keys, values and headers to text.
//   - Rendering: [NewJSONRecord] converts a record for brolga consume, the console's export and the proxy, and [MessageOf] for display.
//   - Writing: a [Producer] writes a stream of records, [Write] a single batch, and [Plan.NewRedrive] sends dead letters back.
//
// The subpackages work without this one. A program that tracks its own offsets needs only rangeread, which fetches ranges of offsets,
// budget, which bounds their memory, and codec, which decodes them with serde or with a registry's schemas.
//
// # Invariants
//
// A record is never skipped silently: a scan fails, or reports the offsets that it could not read or decode. Errors are for
// failure.Explain. Nothing here polls a cluster: partitions are located through [Topics].
//
// # Concurrency
//
// A ReadWriter and Producers are safe for concurrent use. Plans, scans, readers, decoders and jobs are not.
package records
