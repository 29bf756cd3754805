// Package controller implements the active controller, which makes all changes to the cluster metadata: topics,
// partitions, configs, broker registrations, leaders, features, ACLs and producer ID blocks.
//
// The controller is a state machine on a shard over the metadata log. Each operation, called a decision, reads the
// current state and returns records and a response. The shard appends the records as one batch, replays them, and sends
// the response once they are committed.
//
// The package gets its time and randomness from Options and performs no I/O. Log replication, authorization and data
// movement are handled elsewhere.
//
// # Invariants
//
//   - Only machine.Replay modifies replicated state, so the state is the same during normal operation, after a failover
//     and after a restart.
//   - A client request produces one batch, so its changes are atomic.
//   - Operations on all partitions of a broker may span several batches (see batched_operation.go). The state is valid after each
//     batch, and the record that fences or registers the broker comes last.
//   - Every partition leader is registered, unfenced and not in controlled shutdown.
//   - A restarted broker gets a higher broker epoch, and each of its partitions a higher leader epoch, before it leads
//     again.
//   - Every in-sync or eligible leader replica has all acknowledged records.
//
// # Concurrency
//
// Controller's request methods block until the response may be sent. They may be called from any goroutine except the
// shard's loop. All other code runs on that loop, one decision at a time. Soft state, such as broker sessions, is also
// owned by the loop and is discarded when leadership is lost. Sessions expire in session time, which does not advance
// while the process is paused (see sessions.go). A creation that waits for a new cluster's brokers does so outside the loop (see
// first_brokers.go).
package controller
