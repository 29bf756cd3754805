// Package clusterinfo describes a cluster as a Kafka client sees it: brokers, topics, partitions and their offsets. Package
// monitor/sampler fills in these types, and package records finds partitions with them.
package clusterinfo
