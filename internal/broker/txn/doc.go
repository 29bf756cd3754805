// Package txn implements the transaction coordinator (KIP-98, KIP-890). It tracks which producer owns a transactional
// ID, which partitions belong to its transaction, and how the transaction ends. It also allocates producer IDs,
// including those of idempotent producers.
//
// The leader of a partition of __transaction_state coordinates the transactional IDs that hash to it, using one shard
// per partition. The package reaches other brokers through Sender. It does not write to topic logs or store group
// offsets.
//
// # Transaction life cycle
//
//	InitProducerId   init.go     bumps the producer epoch, which fences the previous producer
//	first batch      verify.go   the partition leader contacts the coordinator before appending
//	                 add.go      the partition is added to the transaction
//	EndTxn           end.go      the outcome is committed before the client gets a response
//	                 markers.go  a marker is written to every partition, retrying indefinitely;
//	                             the transaction is then complete and the next one may begin
//
// internal/broker/api/DESIGN.md explains which of these writes must wait for each other.
//
// # Invariants
//
//   - The log, in Kafka's record format, is the only source of replicated state (see state.go), and only Replay
//     modifies that state.
//   - Markers are sent only after the outcome is committed to the log.
//   - A transaction is complete only when every partition has its marker.
//   - Only the current producer ID and epoch can modify a transaction.
//   - The previous epoch is exchanged for the current one only if no other producer has initialized in between. This is stored,
//     so a producer that has missed a response can retry at another coordinator (see transaction.bumped and store).
//   - A producer ID is never allocated twice.
//   - In a restored cluster, the producer IDs of the source begin no transactions (see restored.go).
//
// # Concurrency
//
// The methods of Coordinator and Verifier block and are safe for concurrent use. All work for a partition runs on its
// shard's loop. An outbox sends requests to other brokers, using one goroutine for each lane that has queued requests.
// Separate lanes prevent a partition that cannot commit from delaying others (see marker_channel.go and verify.go).
package txn
