// Package group implements the group coordinator. It manages the committed offsets of all groups and the membership of
// classic groups (KIP-62, KIP-345, KIP-394, KIP-559, KIP-814), consumer groups (KIP-848), share groups (KIP-932) and
// streams groups (KIP-1071).
//
// The leader of a partition of __consumer_offsets coordinates the groups whose IDs hash to that partition, using one
// shard per partition.
//
// The package performs no authorization and no I/O of its own. Classic groups are assigned by their leader, not by the
// coordinator. The delivery state of share groups is stored by package share. The internal topics of streams groups are
// created by the caller.
//
// # Invariants
//
//   - The log, in Kafka's record formats, is the only source of replicated state: the set of groups, the last stored
//     generation of each classic group, the full state of each consumer, share and streams group, and the committed
//     offsets.
//   - Only replay modifies replicated state, both during normal operation and on load.
//   - Pending requests, timers and classic members without an assignment are soft state, which is built on load,
//     dropped on unload and never written. A classic group without soft state has no members.
//   - A rejected append has no effect on any member.
//   - Every request has a time limit. For JoinGroup and SyncGroup it is the group's rebalance timeout.
//   - Offsets committed in a transaction are pending until its marker arrives. Of two records for the same partition,
//     the later one in the log wins (see pending_offsets.go).
//
// # Concurrency
//
// Coordinator's request methods block and are safe for concurrent use. All work for a partition runs on its shard's
// loop, one decision at a time, so groups need no locks. Target assignments are computed on separate goroutines and
// submitted back to the loop.
package group
