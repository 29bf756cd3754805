// Package membership brings a node into its cluster and keeps it there. A broker registers,
// sends heartbeats and shuts down in order (KIP-631). A controller registers (KIP-919) and
// keeps its entry in the quorum up to date (KIP-853, KIP-1186). The active controller detects
// dead brokers. Channel and Forwarder carry requests to the active controller.
//
// Invariants. A broker considers itself fenced if the controller has not answered for the
// length of a session. A broker is only considered dead if its port refuses two connections,
// because neither a frozen process nor a network failure causes that.
//
// Concurrency. Each part runs on its own goroutine until it is closed. What others read
// meanwhile is atomic.
//
// It deliberately makes no decisions for the cluster, which is the controller's job, and opens
// no connections or files itself: package node provides them.
package membership
