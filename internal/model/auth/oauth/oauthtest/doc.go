// Package oauthtest is an OAuth identity provider for tests. It has a token endpoint for client credentials and
// publishes its keys. A client authenticates with its own ID as the secret, or with an assertion signed by a trusted
// key.
package oauthtest
