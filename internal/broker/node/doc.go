// Package node assembles a broker, a controller or both from a configuration. It opens the data directories, the
// listeners, the metadata quorum and the controller, and starts and stops them in order. It passes every committed
// metadata change to the components that act on it, in the order that join.go defines.
//
// The package contains no Kafka logic: package api implements the requests, and each component decides how it reacts to
// a change. Package daemon handles signals, flags and environment variables, and package host runs the services, such as the console.
//
// # Invariants
//
// A metadata image is visible to requests before any component acts on its changes. Clients are served only after the
// broker has registered and its own metadata shows it as unfenced. A node formats only directories that contain no
// logs, and never adopts the data of another cluster or node.
//
// # Concurrency
//
// One goroutine calls Start and then Close. Metadata is published on the goroutine of the quorum's observer. State that
// requests read is held in atomic pointers.
package node
