// Package brokers starts the brokers that the benchmarks measure (brolga and Apache Kafka) as local
// processes, stops them, and reads their use of CPU, memory and disk. A Kind says how to start one of them, and
// starting it returns a Cluster.
package brokers
