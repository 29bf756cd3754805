// Package harness runs brokers and clients in separate processes for the tests in test/compat and
// test/lab.
//
// Invariants: a broker only listens on free loopback ports and stores its data in the test's
// directory. All processes are killed at the end of the test, or with the test's process. If a
// client is not installed, the test is skipped with a message, or fails if CI=true.
//
// Concurrency: a Broker belongs to one test. Several drivers may run at the same time.
//
// It deliberately uses only brolga's command line. With COMPAT_TARGET=kafka the same tests run
// against Apache Kafka, which validates the tests.
package harness
