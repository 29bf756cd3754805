// Package oauthtest is an OAuth identity provider for tests: it has a token endpoint for client
// credentials and publishes its keys. The secret of each client is its own id;
// it may also sign an assertion with a key that the provider trusts.
package oauthtest
