// Package connpool holds the connections, the login and the producers with which one principal uses a Kafka cluster. It keeps no
// state of the cluster; package monitor/sampler does that on top of a [Pool].
//
// A broker responds to the requests of a connection in order, so requests that can block have connections of their own: see
// [Pool.SearchClient], [CallBroker] and [Direct].
package connpool
