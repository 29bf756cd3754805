// Package cluster tests clusters of several brolga processes: they form, stay together and
// lose nothing while nodes are stopped, killed and suspended.
//
// Invariants: every timeout is long enough for a busy machine. Measured times are logged, but
// only compared with a limit if that is a promise.
//
// Concurrency: tests run in parallel, except those that assert a latency.
//
// It deliberately uses the built executable and a client library that shares no code with
// brolga.
package cluster
