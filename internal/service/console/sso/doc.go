// Package sso implements the console's single sign-on: the OpenID Connect authorization code flow with PKCE (RFC 7636),
// token refresh and RP-initiated logout.
//
// The package grants no access. It obtains a user's token, which the console presents to the brokers with
// SASL/OAUTHBEARER, so the cluster authenticates the user and applies that user's ACLs.
//
// A login in progress uses no memory on the server. Its state, nonce and PKCE verifier are in an encrypted value that the
// console keeps in a cookie, which binds them to the browser. The key is generated at startup.
package sso
