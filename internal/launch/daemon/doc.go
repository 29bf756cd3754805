// Package daemon implements `brolga server`, which runs a node as a process. It reads the command line, the
// configuration file and the environment, sets up logging, starts the node and its services, handles the stop
// signals, and restarts the node when required. With --ephemeral it runs disposable nodes for tests. Builds with the
// faults tag also accept fault injection commands on a Unix socket. Package node assembles the node itself and can be
// used without this package.
//
// # Invariants
//
// Except with --ephemeral, a process has at most one node at a time. After a signal it syncs its logs for as long as that makes
// progress. If a disk hangs or a second signal arrives, it exits with code 1. A configuration error is reported on standard
// error without a stack trace, also with exit code 1.
//
// # Concurrency
//
// Run blocks until the process should exit. It installs signal handlers and replaces the default logger, so a process
// must call it only once.
package daemon
