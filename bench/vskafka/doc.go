// Package vskafka compares brolga with Apache Kafka (make bench NAME=kafka). It measures the rows of package operation, some
// scenarios, and its own benchmarks of latency, clients, groups, transactions and TLS.
//
// It measures each row against brolga, Apache Kafka and, where possible, the baseline broker in turn. The brokers keep running
// across all single-broker rows, and the clusters across all three-broker rows. The JVMs are warmed up first, and each measurement
// uses a new topic. Startup and failure rows begin with empty directories.
package vskafka
