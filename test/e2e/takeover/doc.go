// Package takeover tests that brolga and Apache Kafka can alternate on the same data directories.
package takeover
