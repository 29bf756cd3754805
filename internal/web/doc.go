// Package web parses HTTP addresses and runs the HTTP servers of the console, the schema registry, the metrics endpoint
// and the Kubernetes probes.
//
// Whether a listener uses TLS is decided once, when its [Address] is parsed. [Listen] applies TLS, the connection limit and
// the timeouts, and never serves an https address without TLS. [LimitedTransport] bounds what HTTP clients read from other systems.
package web
