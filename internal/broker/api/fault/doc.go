// Package fault holds the rules with which a test broker fails, delays or leaves unanswered the requests of its clients.
// Package api applies them, and Injector.ServeRegistry applies those for the schema registry.
//
// # Invariants
//
// A node injects faults only if its caller passes it an Injector. Only package embedded and the ephemeral server do, and both
// own their data directories and their quorum. No property, environment variable or request creates an Injector or a rule.
//
// A request is affected by at most one rule, the oldest that matches, and counts once however many of its partitions match.
//
// # Concurrency
//
// An Injector and its handles are safe for concurrent use. The nodes of a cluster share one, which makes the counts exact.
package fault
