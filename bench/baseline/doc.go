// Package baseline implements a minimal Go broker that serves as a lower bound in benchmarks. It reads Produce v9 and
// Fetch v11 requests, verifies the CRC, assigns offsets, appends to a file and responds. It has no metadata, elections,
// record validation, fetch sessions, limits, error responses or recovery.
//
// A three-node cluster has one leader and two followers. Followers fetch each partition over a separate connection, and
// the leader responds to acks=all requests once both have the records.
//
// # Invariants
//
// There is one topic, named bench, and each partition is a single file. Requests are assumed to come from package load
// and are not validated; any other request may terminate the process.
//
// # Concurrency
//
// There is one goroutine per connection. Each partition has a mutex that protects its end offset and is held during
// writes.
package baseline
