// Package config defines every configuration key: its name, type, default, valid values, description and update mode.
// It parses server.properties, applies --override arguments, validates the result with Kafka's rules and messages, and
// resolves the topic, broker and group configs in the metadata log into typed settings.
//
// Only ParseFile opens a file: elsewhere, callers pass a reader, or Sources for config.providers. The package stores nothing, and does not
// translate environment variables into properties. Package kafkaui reads the settings of Kafka UI.
//
// Like Kafka, brolga logs and ignores unknown keys. A known key that provides security or durability and that brolga cannot apply, such as
// a custom authorizer, prevents the start instead, because the operator would rely on a protection that does not exist.
//
// # Invariants
//
// The key tables match the pinned Kafka release, plus the keys specific to brolga; a test compares them with a
// recording. They never change at run time. A value that was accepted once remains valid. The text of an InvalidError
// matches Kafka's and may be sent to clients.
//
// # Concurrency
//
// The key tables and a loaded Static are immutable and safe for concurrent use. An Effective is a value; create a new
// one when the metadata changes.
package config
