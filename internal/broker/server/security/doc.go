// Package security turns the configuration of a node into the TLS and SASL settings of its listeners, its authorizer,
// and authenticated connections to other nodes. It reloads key stores and trust stores while the node runs.
//
// Packages auth and oauth implement the mechanisms and evaluate ACLs, and package api handles client requests.
//
// # Invariants
//
// New settings replace the old ones only after they have been loaded and validated. Open fixes which listeners use TLS
// or SASL, and all SASL settings. The console never presents the node's certificate.
//
// # Concurrency
//
// All methods of Listeners are safe for concurrent use; Close must be called only once. If any listener uses TLS, one
// goroutine checks the key stores every ten seconds.
package security
