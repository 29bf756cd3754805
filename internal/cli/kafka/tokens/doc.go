// Package tokens implements kafka-delegation-tokens, which creates, renews, expires and describes delegation tokens
// (KIP-48, KIP-373).
package tokens
