// Package codec decodes and encodes records in Confluent's wire format, with the schemas of a registry: either the one in the same
// process or an external one with Confluent's REST API. [Decoder.Part] decodes a key or a value in any format, with or without a schema.
//
// A [Registry] caches schemas without regard to permissions. It belongs to one view of a cluster, so users with
// different credentials never share one.
//
// Responses are untrusted: their size is limited, redirects are not followed, and only the registry's own error
// messages are shown to users. Errors of a Registry are of type *failure.Error.
package codec
