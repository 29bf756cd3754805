// Package messages implements the tools that produce and consume records: the console clients, the
// performance tests, the verifiable clients and kafka-e2e-latency.
package messages
