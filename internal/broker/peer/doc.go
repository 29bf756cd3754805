// Package peer implements the client side of connections between nodes. It sends requests in the newest version that
// both nodes support, and decodes responses in place.
//
// A [Conn] sends one request at a time and reconnects automatically. A [Pipe] is a single connection that pipelines
// requests. A [Pool] opens additional Conns on demand, so that a slow request does not delay others.
//
// # Invariants
//
//   - A response whose correlation ID does not match its request closes the connection.
//   - A response may not exceed the size limit, and no memory is allocated for it until its length has been checked.
//   - After an error, the connection is never reused, and the outcome of the request is unknown.
//
// # Concurrency
//
// A Conn is safe for concurrent use, and its requests are serialized. Close may be called at any time and interrupts a
// request in progress. A Conn has no goroutine, so it detects a broken connection only on its next request. A Pipe has
// a single writer and its own goroutine for reading responses.
//
// # Scope
//
// The package interprets only ApiVersions and the SASL APIs. It keeps no list of nodes and never retries; the caller
// decides how to handle errors.
package peer
