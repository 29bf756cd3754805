// Package server implements the network layer of the Kafka protocol: listeners, TLS, framing, response ordering,
// connection and memory limits, idle timeouts and shutdown. It passes complete requests to a [Handler] and sends the
// responses that the handler encodes.
//
// # Staged and served requests
//
// The handler classifies each API key. Staged requests (Produce or OffsetCommit) of one API that arrive in one read form a
// [Run] and are committed together. All other requests are served one at a time. A staged response can contain pending
// error codes, which are filled in later by [Conn.Complete], for example once the records are replicated. Until then the
// response waits in the connection's queue.
//
// # Invariants
//
//   - Responses are sent in request order.
//   - A request that is not staged starts only after all earlier responses on its connection have been written.
//   - An announced frame length alone allocates nothing, and the memory of each user's connections is limited (see account.go).
//   - An idle connection holds no buffer unless it has received part of a request.
//   - The server stops reading from a connection that has [MaxWaitingResponses] queued responses, or the number that its
//     last run has set.
//
// # Concurrency
//
// One goroutine per connection (runRequests) reads, calls the handler and writes. A second one (runResponses) exists
// only while the response queue is not empty. Conn.Complete may be called from any goroutine and never touches the
// socket. One goroutine per server (runSweep) closes idle and stalled connections, so connections need no timers of
// their own.
//
// # Scope
//
// The package does not decode requests, authorize them, enforce quotas or retry. A misbehaving connection is closed,
// and the client reconnects. See DESIGN.md for details.
package server
