// Package cli assembles the command tree of the brolga binary. Its subdirectories contain the commands, which parse arguments and print
// results. Operations that the console also offers belong in internal/client.
//
// # Layout
//
//   - brolga/ has brolga's own commands, the native commands: brolga/topic implements `brolga topic`, and brolga/records implements
//     `brolga produce`, `consume` and `redrive`. families.go lists them, and the tests in cmd/brolga enforce their conventions.
//   - kafka/ has Kafka's tools, with Kafka's options, messages and exit codes: kafka/topics implements kafka-topics. table.go lists them.
//
// Those packages do not import each other. They share these:
//
//   - native: connection flags, profiles, output, prompts and help of the native commands. native/action connects a command and
//     confirms its changes, and native/flagtype parses flag values.
//   - nodeinfo: the configuration, processes, endpoints and reachability of a node, for the native commands.
//   - backupstore: access to backups in an object store.
//   - offsetfile: the CSV files from which offsets are reset.
//   - connection: connections from Java client properties.
//   - adminclient: an admin client with the retries and messages of Java's.
//   - joptsimple, argparse and java: the option parsers, formats and exceptions of Kafka's tools.
//   - process: standard streams, signals and exit codes.
//   - clitest: test fixtures.
//
// # Invariants
//
// A tool prints the same output, on the same stream, as the Apache Kafka tool of the recorded version. testdata/golden
// holds the recordings, and TestGolden (build tag integration) replays them. A tool exits with a status code, never
// with a panic or a stack trace; where the Java tool prints a trace, ours prints only its first line. The options of
// every Kafka release since 2.8 are accepted, and the help shows those of the recorded version. On a terminal, a tool
// escapes control characters, except in consumed records (see process.Env.WithEscaping).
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
