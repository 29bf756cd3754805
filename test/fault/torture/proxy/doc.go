// Package proxy is a fault-injecting TCP proxy that understands Kafka's framing. It can delay frames, split them into
// single bytes, hold the frames of one API, reorder frames across connections, drop data without closing the
// connection, delay a close, and reset a connection in the middle of a frame.
//
// Only plaintext traffic is parsed; encrypted data is forwarded as it arrives. Package schedule decides where and for
// how long each fault is injected.
//
// # Invariants
//
// The bytes of a connection are never modified, repeated or reordered: as with any TCP connection, the receiver gets a
// prefix of the sent data. A connection that has dropped bytes delivers no further data and is reset when the fault is
// cleared. The effects of a fault are counted as they occur.
//
// # Concurrency
//
// A Proxy is safe for concurrent use. Each connection has two goroutines per direction, and Close waits for all of
// them.
package proxy
