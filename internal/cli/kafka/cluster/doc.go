// Package cluster implements the tools for the cluster and its nodes: kafka-cluster,
// kafka-metadata-quorum, kafka-features, kafka-storage, kafka-log-dirs and
// kafka-broker-api-versions.
package cluster
