// Package peer connects a node to other nodes. It sends requests in the newest version that
// both nodes support, and decodes the responses in place. Conn sends one request at a time and
// reconnects by itself; Pipe is a single connection that sends requests without waiting for
// earlier responses; Pool opens more Conns on demand, so that a slow request delays no others.
//
// Invariants. The correlation id of a response must match its request, or the connection is
// closed. No response may exceed the size limit, and no memory is allocated before its length
// was checked. After an error nothing of the old connection is used again: the outcome of the
// request is unknown.
//
// Concurrency. A Conn may be shared; requests wait for each other. Close may be called at any
// time and interrupts a running request. One goroutine writes to a Pipe; the Pipe's own
// goroutine reads the responses. A Conn has no goroutine, so an idle one notices a broken
// connection with its next request.
//
// It deliberately knows no API except ApiVersions, keeps no list of nodes and retries nothing:
// the caller decides what an error means.
package peer
