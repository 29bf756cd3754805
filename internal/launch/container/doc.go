// Package container makes brolga's image a drop-in replacement for Confluent's and Apache's Kafka images, Confluent's
// ZooKeeper image and Kafka UI. It derives the kind of container and its configuration from the environment, prepares
// the data directories, and starts the broker, the controller or the console. It also implements the utilities that
// Compose files expect in those images: cub, dub, ub and nc.
//
// The package contains no Kafka logic; the server, the console and the tools are passed in as functions. Of ZooKeeper's
// protocol it supports only the four-letter commands ruok, srvr and stat.
//
// # Invariants
//
// The kind of a container depends on its environment and its name, and the first matching rule in kind.go wins. The console's
// variables never become broker properties. A formatted data directory is never formatted again. A setting that
// protects access or data is applied, or the container exits and names it.
//
// # Concurrency
//
// Startup runs on one goroutine, which then runs the server. One more goroutine creates the requested topics, and one
// per connection to ZooKeeper's port inspects the connection's first byte.
package container
