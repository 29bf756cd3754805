// Package logging writes the server log and the audit file. It provides log/slog handlers for Kafka's line format, for
// named loggers whose levels can be changed at run time (KIP-412), and for suppressing repeated lines. It does not read
// the configuration, set the default logger or rotate files.
//
// # Invariants
//
// Control characters are escaped, so input from a client cannot forge a line. Suppressed lines are counted and the
// count is logged. Writing an audit event never blocks: if the queue is full, the event is dropped and counted.
//
// # Concurrency
//
// Loggers and Levels are safe for concurrent use. An AuditFile has one goroutine that writes until Close.
package logging
