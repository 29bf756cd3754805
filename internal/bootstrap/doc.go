// Package bootstrap determines which cluster a node belongs to before its quorum starts. It reads the cluster id from
// the data directories, agrees on a new one with the other voters, or learns it from a controller. It also opens the
// metadata directory and reads the initial voters and records that `kafka-storage format` has written, and plans how
// the node takes part in the quorum.
//
// Invariants. One configuration never leads to two clusters: only the voter with the lowest node id generates an id,
// and only after all other voters have reported that they have no data. A directory that contains logs, or belongs to
// another cluster or node, is never formatted. The configuration never changes the stored voters.
//
// Concurrency. Every function runs on the caller's goroutine and leaves nothing running when it returns.
//
// It does not take part in the quorum, and it formats no directory of log.dirs: package logdir does that
// if Identity.MayFormat allows it.
package bootstrap
