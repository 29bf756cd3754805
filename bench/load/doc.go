// Package load generates load on a topic named bench, for any broker that supports Produce v9 and Fetch v11. It encodes
// each request once and sends it repeatedly, so the client uses very little CPU and the measurements reflect the
// broker. It is not a full client: it has no metadata discovery, general retry logic or fetch sessions.
//
// # Invariants
//
// Every response is checked. An error code aborts the run, and fetched data is parsed batch by batch.
//
// # Concurrency
//
// Each function starts its own goroutines and waits for them before returning.
package load
