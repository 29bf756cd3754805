// Package load runs the client workload of a torture round: producers that send unique values, consumers, groups that
// commit offsets, and a client that polls the log end offsets. At the end of the round, new clients read all records.
//
// The workload is unaware of the injected faults and connects only to nodes that an ordinary client would use.
//
// # Invariants
//
// Every operation is recorded in the history when it starts and updated when its outcome is known. Without a response,
// the outcome remains unknown. A client that fails permanently is replaced by one with a new name, and its operations
// remain in the history.
//
// # Concurrency
//
// A Load runs its own goroutines until Stop is called. Other goroutines may add to its history concurrently.
package load
