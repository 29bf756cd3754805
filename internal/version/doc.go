// Package version holds the version numbers that the tools and the console report.
//
// Invariants. Kafka equals the file KAFKA_VERSION in the root of the repository, from which the wire types are generated.
//
// Concurrency. It has only constants.
//
// It does not define protocol versions or feature levels: packages wire and metadata do.
package version
