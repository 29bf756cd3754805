// Package balancer rebalances a cluster, changes replication factors, decommissions brokers and puts them into maintenance.
// It runs on the active controller, plans with package planner, and executes a plan as ordinary partition reassignments, a bounded
// number at a time. Brokers only report their disk usage, and only when asked to (reporter.go).
//
// # Invariants
//
//   - Everything that a job needs is in the metadata (store.go), so the next active controller continues it. Only
//     unconfirmed plans, progress reports and timers are lost in a failover.
//   - A reassignment starts in the same batch as its throttle, and a job ends in the same batch that restores the
//     configs that it has overridden (overrides.go).
//   - A replica is removed only when all of the partition's new replicas are in sync. A move is reverted only if that
//     keeps min.insync.replicas.
//   - An override never raises min.insync.replicas.
//   - A partition that someone else has reassigned since it was planned is left alone.
//   - A vote is removed only while a majority of the remaining voters is running.
//
// # Concurrency
//
// One goroutine drives jobs and automatic operations, and sleeps while there are none. Requests run on their callers'
// goroutines. Operations that change the stored state take turns, and at most one plan is computed for clients at a
// time. Neither blocks the controller's loop, on which only the bounded edits run.
package balancer
