// Package cli assembles the command tree of the brolga binary.
//
// families.go lists brolga's own commands, which are built with package native; the tests in cmd/brolga enforce their conventions.
// table.go lists Kafka's tools, which have Kafka's options, messages and exit codes. Both kinds are implemented in one package per
// family: topics, groups, configs, acls, tokens, clientmetrics, transactions, reassign, cluster, messages, schemas, dumplog,
// backup, balance, doctor, mirror, roles and ops. Families do not import each other. They share admin (the admin client and output
// formatting), client (connections), inspect (the cluster and the local node, for brolga's own commands), backupstore (access
// to backups), joptsimple and argparse (option parsers), java (Java formats and exceptions) and process (streams and
// signals). Package clitest provides test fixtures.
//
// # Invariants
//
// A tool prints the same output, on the same stream, as the Apache Kafka tool of the recorded version. testdata/golden
// holds the recordings, and TestGolden (build tag integration) replays them. A tool exits with a status code, never
// with a panic or a stack trace; where the Java tool prints a trace, ours prints only its first line. The options of
// every Kafka release since 2.8 are accepted, and the help shows those of the recorded version.
//
// The kafka-* tools access clusters only through the Kafka protocol, so they work with any Kafka cluster. Of those, only
// kafka-storage and kafka-dump-log, which read or write files, use the storage packages. brolga's own commands also use its
// private APIs, and those for backups access the object store.
//
// # Concurrency
//
// A tool runs in its own goroutine while Run waits for it to finish or for a signal. A tool that does not exit promptly
// after a signal is abandoned (see process/stop.go). The only other goroutines are those of prompts and the client
// library. Runs share no state, and package-level variables are never modified.
package cli
