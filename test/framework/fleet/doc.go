// Package fleet runs multi-process clusters for tests, using either brolga or, with COMPAT_TARGET=kafka, Apache Kafka.
// Each node has its own directory, free loopback ports and a typical server.properties. The package uses only the
// command line and the Kafka protocol.
//
// A node keeps its data and its ports across restarts. If a test fails, the tail of each node's log is printed. A Fleet
// is not safe for concurrent use.
package fleet
