// Package apps runs popular programs that use transactions against a cluster of three brokers,
// kills each broker in turn, and checks that no record is lost, duplicated or only partly
// written.
//
// Invariants: a program continues while one broker is down, since two of three are enough. The
// check reads everything that read_committed consumers see.
//
// Concurrency: only one program runs at a time, because a small machine cannot cope with more
// than one JVM.
//
// The tests run in make test-apps, which is part of make nightly.
// With COMPAT_TARGET=kafka the same tests run against Apache Kafka, which validates the tests.
package apps
