// Package node assembles a broker, a controller or both from its configuration. It opens the data directories, the
// listeners, the metadata quorum and the controller, and starts and stops them in order. It
// passes every committed metadata change to the packages that act on it, in the order that
// join.go defines.
//
// Invariants. A metadata image is published to requests before any package acts on its
// changes. Clients are served only after this broker is registered, and its own metadata shows
// it as unfenced. A node only formats directories without logs, and never takes over the data
// of another cluster or node.
//
// Concurrency. One goroutine calls Start and then Close. Metadata is published on the
// goroutine of the quorum's observer. Whatever requests read is behind atomic pointers.
//
// It deliberately contains no Kafka logic: package api implements the requests, and the other
// packages decide how they react to a change. It handles no signals, flags or environment variables and
// does not start the console: package daemon does that.
package node
