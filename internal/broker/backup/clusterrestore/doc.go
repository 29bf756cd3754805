// Package clusterrestore prepares the nodes of a new cluster to start from a backup (`brolga restore cluster`).
//
// NewPlan turns a backup into the bootstrap records of the new cluster. Prepare verifies the backup and stores the plan in
// a node's metadata directory, where package bootstrap finds it. The first active controller appends the records to the
// metadata log in one transaction. Every partition then has a manifest pointer, and brokers read its records from the store.
//
// # Invariants
//
//   - A plan depends only on the backup and the options, so every node computes the same one and can compare its ID.
//   - A plan has neither a cluster ID nor a storage ID. The new cluster generates both when it first starts.
//   - Prepare writes one file, atomically, and only if the node's directories have no data.
package clusterrestore
