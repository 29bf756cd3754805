package metrics

import "github.com/prometheus/client_golang/prometheus"

// Service is a prometheus.Collector for a standalone schema registry or HTTP proxy. The metrics are those of a built-in one.
type Service struct {
	SchemaRegistry Source[SchemaRegistryCounts]
	HTTPProxy      Source[HTTPProxyCounts]
}

// Describe sends nothing, because the series depend on which source is set.
func (*Service) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (s *Service) Collect(ch chan<- prometheus.Metric) {
	out := &emitter{ch: ch}
	collectSchemaRegistry(out, &s.SchemaRegistry)
	collectHTTPProxy(out, &s.HTTPProxy)
}
