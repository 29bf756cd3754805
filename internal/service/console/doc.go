// Package console implements the web console: the static UI (package ui), the HTTP API behind it, and a push channel
// that keeps open pages up to date. The console accesses every cluster, including the one in its own process, through
// the Kafka protocol, so it works with Apache Kafka as well as with brolga.
//
// # Request handling
//
// Every request passes through middleware.go, which checks the Host header, authenticates the user and enforces read-only
// mode. The route table in routes.go maps the request to a method of call, defined in a file named after the resource.
// The method returns a type from package view, manage or records. After changing a route or one of those types, run go generate to
// update docs/reference/console-openapi.json and the TypeScript types.
//
// Most handlers only read data cached by package sampler, which polls each cluster and publishes immutable snapshots.
// It polls more often while a page is open. Data that only one page needs, such as transactions, is fetched on demand.
//
// The work itself is done below the console. A call embeds a manage.Operation, whose methods the native commands share, and reads
// and writes records with package records. Only the packages in launch may import the console.
//
// # Invariants
//
// The cluster, not the console, decides what a user may see and do. Text from a cluster is sent only as JSON, never as
// HTML. Request bodies, pages, scans, streams and caches are bounded and share a memory budget (see limits.go and
// package records/budget).
//
// # Concurrency
//
// Each stream is served by one goroutine, which exits when its request ends. Updates are never queued without bound for
// a slow client; they are dropped and counted.
package console
