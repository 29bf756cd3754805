// Package console is the web console: the pages (package ui), the HTTP API that they use, and a
// push channel that keeps them up to date. It talks to every cluster, including that of its own
// process, only through the Kafka protocol. So it works with Kafka as well as with brolga.
//
// If this is your first change here: a request passes gate.go, which checks the host name, the
// user and whether they may change anything. routes.go maps it to a method of call, in a file named
// after the subject. The method returns a type of package view. After a change of the routes or of
// a type, run go generate: it updates openapi.json and the TypeScript types.
//
// Most methods only read what package sampler has cached. It polls the brokers of each cluster, more
// often while somebody is watching, and publishes immutable snapshots. Data for a single page, such
// as transactions, is only requested while that page is open.
//
// Each stream has one goroutine, which ends with its request. It never waits for a slow client:
// updates that do not fit are dropped and counted. Request bodies, pages, scans, streams and caches
// have limits, and share a memory budget (limits.go, sampler/records.go). Text from a cluster is
// only sent as JSON and never as HTML.
//
// The console stores nothing but the clusters and searches that users have added. What a user may do
// in a cluster is decided by the cluster.
package console
