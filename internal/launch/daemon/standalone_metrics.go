package daemon

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

const metricsKey = "metrics.listener"

// serveServiceMetrics opens the metrics listener of a standalone service, unless address is empty or none.
func serveServiceMetrics(address string, o web.Options, hosts []string, service *metrics.Service) (stop func(), _ error) {
	if address == "" || address == web.Off {
		return func() {}, nil
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(service)
	s, err := web.ServeMetrics(address, o, hosts, "allowed.hosts", registry)
	if err != nil {
		return nil, fmt.Errorf("Cannot serve metrics at %s (%s): %w", address, metricsKey, err)
	}
	o.Log.Info("Metrics are available at " + s.Address().String() + "/metrics")
	return s.Close, nil
}
