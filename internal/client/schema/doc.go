// Package schema parses, compares and applies Avro, Protobuf and JSON schemas, with the semantics of Confluent Schema
// Registry and its serializers. Each format is implemented in a subpackage.
//
// Schemas and records are untrusted. No function reads a file or a URL, and every operation ends with an error that
// wraps ErrLimit if it would exceed one of the Max constants.
package schema
