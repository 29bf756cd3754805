// Package auth implements authentication and authorization: principals, SASL mechanisms, certificates, key stores and
// access control lists. It stores nothing on disk, and callers supply the functions that read files. Package api decides which
// permission each request requires.
//
// # Invariants
//
// Data from a peer never names a file, a class or an address. Secrets are compared in constant time, and authentication
// takes as long for an unknown user as for a wrong password. An Index makes the same decisions as Kafka's
// StandardAuthorizer; test/e2e/compat/auth_oracle_test.go compares the two.
//
// # Concurrency
//
// Most values, including an Index, are immutable or belong to a single SASL exchange. Lockout and TokenCredentials are shared, and have
// their own locks.
package auth
