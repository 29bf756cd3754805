// Package cluster tests clusters of several brolga processes. They must form, stay available and lose no data while
// nodes are stopped, killed and suspended. The tests use the built executable and a client library that shares no code
// with brolga.
//
// Every timeout is long enough for a busy machine. Measured times are logged, and are compared with a limit only where
// the product guarantees one. Tests run in parallel, except those that assert a latency.
package cluster
