// Package metrics defines the metrics of a node and their registry. The names are those that the usual jmx_exporter
// rules give Kafka's MBeans, so that existing dashboards work; metrics that Kafka does not have begin with brolga_.
//
// The package does not serve HTTP and has no package-level state, so several nodes can run in one process. The
// Prometheus client is set up at the first scrape.
//
// # Invariants
//
// A counter never decreases; the sum over all topics does not decrease when a topic is deleted. A scrape changes
// nothing except the windows of the histograms.
//
// # Concurrency
//
// Counter, Histogram, Topic, Request and the fields of Registry are safe for concurrent use. An update is a few
// lock-free atomic additions, except for Recent and Rate, which take a mutex and are meant for rare events. All other
// values are computed during a scrape, on its goroutine, by functions that the components provide.
package metrics
