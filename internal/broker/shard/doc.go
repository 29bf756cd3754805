// Package shard is the replicated state machine runtime used by the controller and the coordinators.
//
// A shard consists of one log, one state machine and one event loop. Each operation, called a decision, reads the
// current state and returns records. The shard appends them as one batch, replays them immediately, and sends the
// response once all records visible to the decision are committed.
//
// The package knows nothing about topics, groups or transactions. It does not retry appends or elect leaders; its owner
// calls Lead and Resign.
//
// # Invariants
//
//   - Only Machine.Replay modifies replicated state, both during normal operation and on load.
//   - A rejected append changes nothing.
//   - No response, not even to a read, is sent before every record visible to its decision is committed in the
//     decision's epoch. Begin returns a result earlier, which its caller must withhold until then.
//   - When leadership is lost, the state is dropped and all pending requests fail. The next leader reloads the state
//     from the log.
//
// # Concurrency
//
// All work for a shard (decisions, Replay, Done callbacks and timers) runs serially on its loop. A shard has no
// dedicated goroutine or runtime timer. If the loop is idle, the goroutine that submits a decision runs it for a
// limited number of steps, after which a goroutine of the Runtime takes over. Loading always runs on a Runtime
// goroutine.
//
// Submit, Lead and Resign may be called from any goroutine, Call from any goroutine except the loop, and Schedule and
// Cancel only on the loop.
package shard
