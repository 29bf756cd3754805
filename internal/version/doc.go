// Package version holds the version numbers that the tools and the console report. Protocol versions and feature levels
// are defined by packages wire and metadata.
//
// The constant Kafka must match the file KAFKA_VERSION in the repository root, which selects the release from which the
// wire types are generated.
package version
