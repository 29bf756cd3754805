// Package history records the observations of clients and nodes during a cluster test, and checks them against
// invariants. Each checker examines a complete History and returns a message for each violation. The package does not
// depend on nodes or clients; its own tests construct histories by hand, each with one violation that must be found.
//
// # Invariants
//
// An operation without a response has an unknown outcome: it may have happened, or may still happen later. A checker
// never demands more than Kafka guarantees under the faults that occurred.
//
// # Concurrency
//
// Recording is safe for concurrent use. Checkers run after recording has ended.
package history
