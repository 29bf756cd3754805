// Package provision implements `brolga secure`, which generates the files for a secured cluster in one directory: a
// private certificate authority, node certificates, passwords for the nodes and an administrator, a node configuration,
// Compose overrides, and example clients in several languages.
//
// The package starts no servers. The generated files use only standard Kafka settings, so they do not depend on this
// package.
//
// # Invariants
//
// Running it again preserves passwords, the certificate authority and edited configuration files. Only the node
// certificates are reissued, for at least the same names, so that running nodes accept them. Files are replaced
// atomically.
//
// # Concurrency
//
// A directory must be used by one caller at a time.
package provision
