// Package reassign implements the tools for replicas and leaders: kafka-reassign-partitions,
// kafka-leader-election and kafka-replica-verification.
package reassign
