// Package membership manages a node's membership in its cluster.
//
// A broker registers, sends heartbeats and performs a controlled shutdown (KIP-631). A controller registers (KIP-919)
// and keeps its entry in the quorum up to date (KIP-853, KIP-1186). The active controller probes for dead brokers.
// Channel and Forwarder carry requests to the active controller. Brokers also report their log ends for unclean elections.
//
// Cluster-wide decisions are made by the controller, and connections are provided by package node.
//
// # Invariants
//
//   - A broker assumes that it may be fenced if it has had no heartbeat response for a session timeout.
//   - A probe reports a broker as dead only if its port refuses two connections, which neither a frozen process nor a
//     network failure causes.
//
// # Concurrency
//
// Each component runs on its own goroutine until it is closed. State that other goroutines read is atomic or guarded by
// a mutex.
package membership
