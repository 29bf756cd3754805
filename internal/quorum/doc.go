// Package quorum runs etcd's raft among the controllers and keeps its log as a Kafka log,
// __cluster_metadata-0, with one record batch for each raft entry. It provides a shard.Log for
// the active controller, a feed of committed records for the node, and snapshots. An observer,
// which is a node without a vote, keeps a copy of the committed log that it fetches from the
// controllers. Records are opaque bytes here.
//
// Invariants. Every voter stores an entry as the same bytes: base offset = log end, leader
// epoch = the entry's term. No entry counts as stored, and no other voter gets a response,
// before the entry, the term and the vote are on disk. A conflicting tail is truncated at an
// entry's boundary and never below what is committed. A disk that has lost a term, a vote or
// an acknowledged entry does not vote until it has caught up again, and logs of different
// histories are never merged. A leader whose disk does not respond gives up its
// term, and nobody stands for election with such a disk. Snapshots are verified before they
// get their name, and the log is deleted only below the older of two.
//
// Concurrency. One mutex guards raft's core and the description of the log in memory. Whoever
// calls raft locks it and collects what raft wants done. Messages, callbacks and file I/O
// follow after the mutex is unlocked; the exception are reads of old entries, which raft's
// core does itself, with a short time limit. One goroutine writes and syncs the log, one per
// observer reads it, one surveys the other controllers, and one fetches a snapshot when that is needed. A leader without
// followers has no ticking timer.
//
// It does not know what a topic is, opens no connections (Transport does), decides nothing
// about metadata, and takes no snapshots on its own: the node passes in the records of its
// image.
package quorum
