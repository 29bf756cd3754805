// Package native implements what all of brolga's own commands have in common: connection flags and profiles, --json,
// --dry-run and --yes, exit codes, help and the completion of names. The kafka-* tools do not use it.
//
// A command is declared as a Spec and built by New. Family groups commands, and Execute runs a tree of them.
//
// # Invariants
//
// With --json, standard output carries only JSON: the command's text is diverted to standard error, and a command that
// succeeds without printing a document fails. A profile's credentials go only to its addresses and those that its brokers
// name, unless one command line has both the profile and another address. A profile that cannot be read is an error, never a
// reason to use the default address.
//
// Whatever a command prints through Call.Env, Call.Table or its error is escaped, so that a client cannot control the terminal or start
// a line. Line breaks belong in a format, between the arguments of Outln, in errors.Join or right after %w. A name in a suggested
// command also needs wording.ShellQuote.
//
// # Concurrency
//
// A Call belongs to the goroutine that runs the command. Processes that change profiles are serialized by a file lock.
package native
