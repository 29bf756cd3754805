// Package kafkaimport imports the directories of a stopped single-node Apache Kafka cluster (KRaft, 3.3 to 4.4).
//
// Partitions and coordinator records already have brolga's format and stay in place; compacted.go has one
// exception. Only the metadata log is converted: the package replays Kafka's latest snapshot and its log, copies Kafka's
// files to a backup, and has package quorum replace them with one snapshot.
//
// There is no separate export. Kafka can read the resulting log and everything that the node appends to it, so it can
// start on the directory at any time and sees the current metadata. When it does, it creates its quorum-state file,
// which makes the next start import the directory again.
//
// # Invariants
//
//   - Nothing is modified before all checks have passed.
//   - The import changes no feature level.
//   - After a crash at any point, both brolga and Kafka start with the complete metadata.
//
// # Concurrency
//
// Both functions block their caller, and hold the locks of all directories until they return.
package kafkaimport
