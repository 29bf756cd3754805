// Package txn is the transaction coordinator. It decides which producer acts for a
// transactional id, which partitions belong to its transaction, and how the transaction ends
// (KIP-98, KIP-890). The leader of a partition of __transaction_state coordinates the
// transactional ids that hash to it. Each partition has a shard. The package also allocates
// producer ids, including those of idempotent producers.
//
// The life of a transaction:
//
//	InitProducerId   init.go     the id gets a new producer epoch, which fences the previous producer
//	first batch      verify.go   the partition's leader asks before it accepts the batch
//	                 add.go      the partition belongs to the transaction
//	EndTxn           end.go      the decision is recorded before the client gets a response
//	                 markers.go  every partition gets a marker, however long that takes
//	                             the transaction is complete, and the next one may begin
//
// Invariants. The log, in Kafka's own record format, is the only source of the replicated
// state (transaction in state.go), and only Replay changes it. Markers are sent only for a
// committed decision, and a transaction is complete only when every partition has its marker.
// Only the producer that current returns can change anything. A producer id is allocated once,
// by one broker, for ever.
//
// Concurrency. The methods of Coordinator and Verifier block and may be called from any number
// of goroutines. Everything about a partition runs on the loop of its shard. An outbox sends
// the requests to other brokers, with one goroutine for each lane to a broker that has something
// queued. Lanes keep a partition that cannot commit from delaying others (marker_channel.go, verify.go).
//
// It deliberately does not know how brokers are reached (Sender), writes nothing to the logs
// of topics, and keeps no offsets of groups.
package txn
