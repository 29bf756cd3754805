// Package schema parses, compares and applies Avro, Protobuf and JSON schemas, with the semantics of Confluent Schema
// Registry and its serializers. Each format is implemented in a subpackage, which has its canonical form, its compatibility rules, the
// encoding of its records and their conversion to table rows.
//
// Schemas and records are untrusted. No function reads a file or a URL, and every operation ends with an error that
// wraps ErrLimit if it would exceed one of the Max constants.
package schema
