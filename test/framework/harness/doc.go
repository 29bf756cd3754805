// Package harness runs brokers, tools and clients as separate processes for the end-to-end tests.
//
// A broker listens only on free loopback ports and stores its data in the test's directory, so
// tests can run in parallel. All processes are killed at the end of the test, or with the test's
// process. A test fails if a client that it needs is not installed.
//
// A Broker belongs to one test. Several clients may use it at the same time.
//
// The package uses only brolga's command line. With COMPAT_TARGET=kafka the same tests run
// against Apache Kafka, which validates the tests.
package harness
