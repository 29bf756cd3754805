// Package deadletter parses the headers of dead letters, which are records that could not be processed. It supports the
// formats of Kafka Connect sinks (DeadLetterQueueReporter), Spring Kafka (DeadLetterPublishingRecoverer), share groups
// (KIP-1191) and Kafka Streams (KIP-1034).
//
// Offsets tracks which dead letters have been redriven. It fits in the metadata of a committed offset, so the cluster
// stores it and all consoles share it.
package deadletter
