// Package cli is the command table of the brolga binary, with its help and shell completion.
// table.go lists the tools. They are implemented, with Kafka's options, messages and exit codes,
// in one package per family: topics, groups, configs, acls, transactions, reassign, cluster,
// messages, ops and dumplog. Families do not import each other. They share admin (the admin client
// and printing), client (connections), joptsimple and argparse (option parsers), java (Java's
// formats and exceptions) and process (streams and signals). clitest has the test fixtures.
//
// Invariants. A tool prints what Apache Kafka's tool of the recorded version prints, on the
// same stream; testdata/golden holds the recordings and TestGolden (build tag integration)
// replays them. A tool ends with an exit code, never with a panic or a stack trace: where the Java
// tool prints a trace, ours prints its first line. The options of every Kafka since 2.8 are
// accepted; the help shows those of the recorded version.
//
// Concurrency. A tool runs in its own goroutine, and Run waits for it and for signals. A tool
// that does not end soon after a signal is abandoned (process/stop.go). Other goroutines serve
// only prompts and the client library. Runs share nothing, and package-level variables are
// never written.
//
// It deliberately knows nothing of what is inside a broker. Tools use only the Kafka protocol,
// so they work with any Kafka cluster. The two tools that read or write files, kafka-storage
// and kafka-dump-log, use the storage packages.
package cli
