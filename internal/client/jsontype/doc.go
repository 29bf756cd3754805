// Package jsontype has the basic types of the requests and results of packages records, monitor and manage, which the console sends as
// JSON. The doc tags of those types become descriptions in the console's OpenAPI file and comments in its TypeScript types; after a
// change, run go generate in internal/service/console.
//
// Kafka's 64-bit integers (offsets, timestamps, sizes, lag) have the type Int64 and are encoded as JSON strings, because JavaScript
// numbers are exact only up to 2^53.
package jsontype
