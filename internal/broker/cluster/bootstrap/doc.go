// Package bootstrap determines which cluster a node belongs to, before its quorum starts.
//
// It reads the cluster ID from the data directories, agrees on a new one with the other voters, or learns it from a
// controller. It also opens the metadata directory, reads the initial voters and records written by `kafka-storage
// format`, and plans the node's role in the quorum. It does not format the directories in log.dirs; package logdir does
// that if Identity.MayFormat allows it. If a node cannot join, this package explains why.
//
// # Invariants
//
//   - One configuration never creates two clusters. Only the voter with the lowest node ID generates a cluster ID, and
//     only after all other voters have reported that they have no data. The initial voters of containers that have only
//     controller.quorum.bootstrap.servers are chosen by the same rule.
//   - A directory that contains logs, or belongs to another cluster or node, is never formatted.
//   - A node that is known to have been formatted does not create a cluster because its directories are empty.
//   - A node with a restore plan does not run in a cluster that was started without that plan.
//   - The configuration never changes the stored voters.
//
// # Concurrency
//
// Every function blocks its caller and leaves no goroutines running when it returns.
package bootstrap
