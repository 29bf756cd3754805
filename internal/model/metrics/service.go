package metrics

import "github.com/prometheus/client_golang/prometheus"

// Service holds the metrics of the schema registry, the HTTP proxy and the table writer, and the findings. A source has no function unless
// the process runs that service. Service is part of a node's Registry, and the prometheus.Collector of a standalone service.
type Service struct {
	SchemaRegistry Source[SchemaRegistryCounts]
	HTTPProxy      Source[HTTPProxyCounts]
	Tables         Source[[]Table]
	Health         Source[[]Finding]
}

// Describe sends nothing, because the series depend on which source is set.
func (*Service) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (s *Service) Collect(ch chan<- prometheus.Metric) {
	out := newEmitter(nil)
	defer out.send(ch)
	collectSchemaRegistry(out, &s.SchemaRegistry)
	collectHTTPProxy(out, &s.HTTPProxy)
	collectTables(out, &s.Tables)
	findings, _ := s.Health.call()
	collectFindings(out, func() []Finding { return findings })
}
