package metrics

import "github.com/prometheus/client_golang/prometheus"

// Service is a prometheus.Collector for a standalone schema registry, HTTP proxy or table writer. The metrics are those of a built-in one.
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
	out := &emitter{ch: ch}
	collectSchemaRegistry(out, &s.SchemaRegistry)
	collectHTTPProxy(out, &s.HTTPProxy)
	collectTables(out, &s.Tables)
	findings, _ := s.Health.call()
	collectFindings(out, func() []Finding { return findings })
}
