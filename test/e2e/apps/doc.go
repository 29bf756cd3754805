// Package apps runs popular transactional applications against a three-broker cluster, kills each broker in turn, and
// checks that no record is lost or duplicated and no transaction is partially applied.
//
// An application must keep making progress while one broker is down, since two of three suffice. The checks read
// everything that is visible to read_committed consumers. Only one application runs at a time, because a small machine
// cannot run more than one JVM.
//
// The tests run in make release-check PART=apps. With COMPAT_TARGET=kafka, the same tests run against
// Apache Kafka, which validates the tests themselves.
package apps
