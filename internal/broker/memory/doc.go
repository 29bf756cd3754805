// Package memory divides a node's memory among the users of its Kafka listeners.
//
// Each user has an Account, and each connection has a Meter through which it charges its buffers, requests and responses to that
// account before it allocates them. Charges are estimates, so Accounts.WatchHeap also measures the real heap. DESIGN.md explains
// the rules and what they do not cover.
package memory
