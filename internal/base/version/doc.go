// Package version identifies this build of brolga and the Kafka release that it is compatible with. Protocol versions
// and feature levels are defined by packages wire and metadata.
//
// The constant Kafka must match the file KAFKA_VERSION in the repository root, which selects the release from which the
// wire types are generated.
package version
