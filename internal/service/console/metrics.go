package console

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// isCollected reports whether the console observes a cluster while nobody is logged in.
func (s *Server) isCollected(k *cluster) bool {
	return (!k.perUser() || k.Collector != nil) && !s.opts.Locked
}

// builtInCollector returns the collector of the cluster that runs in this process, or nil if there is none.
func (s *Server) builtInCollector() *sampler.Sampler {
	for _, k := range s.clusters.list() {
		if k.Source == sampler.SourceBuiltIn && s.isCollected(k) {
			return k.Collecting()
		}
	}
	return nil
}

// ObserveClients adds the groups and connectors of the built-in cluster to o. It does nothing if that cluster has no collector.
func (s *Server) ObserveClients(o *health.Observations) {
	if k := s.builtInCollector(); k != nil {
		k.ObserveClients(o)
	}
}

// BrokerLags is the metrics.GroupLags of the broker that hosts the console. Only one broker of a cluster gets a result.
func (s *Server) BrokerLags() ([]metrics.GroupLag, bool) {
	k := s.builtInCollector()
	if k == nil || !k.IsLagExporter(*k.HostBroker) {
		return nil, false
	}
	return k.Lags()
}

// serveMetrics exports the lag and the findings of the configured clusters, but not of those that users add. The port has no login.
func (s *Server) serveMetrics(address string) (*web.Server, error) {
	registry := prometheus.NewRegistry()
	for _, k := range s.clusters.list() {
		switch {
		case k.Source == sampler.SourceAdded: // not exported
		case s.isCollected(k):
			observed := metrics.ObservedCluster{Lags: k.Collecting().Lags, Findings: k.Collecting().Findings}
			prometheus.WrapRegistererWith(prometheus.Labels{"cluster": k.ID}, registry).MustRegister(observed)
		default:
			return nil, fmt.Errorf("cluster %s requires --history-config, because the console has no identity of its own there", k.Name)
		}
	}

	return web.ServeMetrics(address, web.Options{TLS: s.opts.TLS, Log: s.log}, s.opts.Hosts, "--allowed-host", registry)
}
