// Package oauth integrates with an OAuth identity provider (KIP-768). It fetches the provider's keys, validates
// clients' access tokens with them, and obtains tokens for this process. It also implements Kafka's unsecured tokens,
// which are for development only.
//
// The SASL exchange is implemented in package auth. Token introspection (RFC 7662) is not supported.
//
// # Invariants
//
// A token is accepted only if it is signed by one of the provider's keys, with an algorithm that matches that key. A
// token can never supply keys or their location, and its claims are not read until the signature is verified. URLs come
// only from the configuration, redirects are not followed, and response sizes are limited.
//
// # Concurrency
//
// Validating a token never waits for the provider: each Keys has one goroutine that fetches the keys and swaps them in
// atomically. A token with an unknown key ID only triggers an early refresh. All types are safe for concurrent use.
package oauth
