// Package httpproxy produces and consumes records over HTTP. It implements version 2 of Confluent's REST Proxy API, the cluster list
// and the produce endpoint of version 3, and two routes that need no session: a POST of one record, and a stream of server-sent events.
//
// The proxy is a Kafka client without an identity of its own. Everything that it knows about a cluster or a schema registry is in a
// session, which belongs to one set of credentials. See DESIGN.md.
package httpproxy
