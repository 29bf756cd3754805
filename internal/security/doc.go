// Package security turns the configuration of a node into the TLS and SASL settings of its listeners, its
// authorizer, and authenticated connections to other nodes. It reloads key stores and trust stores while the node
// runs.
//
// Invariants. New settings replace the old ones only after they have been loaded and validated. Which listeners use
// TLS or SASL is fixed by Open, and so are all SASL settings. The console presents the node's certificate
// only on listeners where its user then authenticates with SASL.
//
// Concurrency. All methods of Listeners are safe for concurrent use; Close is called once. If any listener has TLS,
// one goroutine checks the key stores every ten seconds.
//
// It does not implement mechanisms or evaluate ACLs (packages auth and oauth), and it does not handle the requests
// of clients (package api).
package security
