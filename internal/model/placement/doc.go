// Package placement chooses the brokers for a topic's replicas, like Kafka's StripedReplicaPlacer. It is used for new
// topics and kafka-reassign-partitions --generate. The caller provides the available brokers and must ensure that there
// are enough.
//
// # Invariants
//
//   - The replicas of a partition are on different brokers.
//   - A fenced broker is never the leader.
//   - No rack gets a second replica while another usable rack has none.
//
// # Concurrency
//
// A Placer is not safe for concurrent use.
package placement
