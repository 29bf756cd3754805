// Package view contains the request and response types that only the console's HTTP API has, with one file per resource. The doc
// tags become descriptions in the OpenAPI file and comments in the TypeScript types; after a change, run go generate in
// internal/service/console.
//
// Kafka's 64-bit integers (offsets, timestamps, sizes, lag) have the type jsontype.Int64 and are encoded as JSON strings,
// because JavaScript numbers are exact only up to 2^53. Arrays are never null. Optional fields are tagged omitempty or
// omitzero.
//
// All types are plain data and can be copied. Validation is left to package console.
package view
