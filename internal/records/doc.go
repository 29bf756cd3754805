// Package records reads, decodes and writes the records of a topic as a Kafka client.
package records
