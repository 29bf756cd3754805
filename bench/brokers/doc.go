// Package brokers starts the brokers that the benchmarks measure (brolga, Apache Kafka and the baseline broker) as local
// processes, stops them, and reads their use of CPU, memory and file descriptors. A Kind says how to start one of them, and
// starting it returns a Cluster.
package brokers
