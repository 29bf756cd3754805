// Package registry is a schema registry with the REST API of Confluent's. It is a Kafka protocol client, so the same code
// runs inside a node and on its own against any Kafka cluster.
//
// Package topiclog reads and writes the _schemas topic, package store holds its contents, and package schema parses
// schemas and compares them. This package has the rules of the API, authentication, authorization and resource limits.
// In a standalone registry, package clusterauth asks the brokers about each user.
//
// # Invariants
//
// Every change is decided after reading to the end of the topic, and is written only if nothing has been written since.
// Nothing is reported as missing before catching up. Every handler authorizes the subjects that it reveals or changes.
//
// # Concurrency
//
// All methods of Server are safe for concurrent use. An unused server has no connections to the cluster.
package registry
