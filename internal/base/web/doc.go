// Package web parses HTTP addresses and runs the HTTP servers of the console, the schema registry, the HTTP proxy, the metrics endpoint
// and the Kubernetes probes.
//
// Whether a listener uses TLS is decided once, when its [Address] is parsed. [Listen] applies TLS, the timeouts and the limits on
// connections and on the memory of unauthenticated requests, and never serves an https address without TLS. The servers speak
// HTTP/1.1, to which HTTP/2 clients fall back.
//
// The clients of other systems come from [NewClient], so that they treat redirects and status 429 alike. [LimitedTransport] bounds what
// they read.
package web
