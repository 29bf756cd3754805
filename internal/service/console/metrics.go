package console

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// isCollected reports whether the console observes a cluster while nobody is logged in.
func (s *Server) isCollected(cluster *cluster) bool {
	return (!cluster.perUser() || cluster.Collector != nil) && !s.opts.Locked
}

// builtInCollector returns the collector of the cluster that runs in this process, or nil if there is none.
func (s *Server) builtInCollector() *sampler.Sampler {
	for _, cluster := range s.clusters.list() {
		if cluster.Source == sampler.SourceBuiltIn && s.isCollected(cluster) {
			return cluster.Collecting()
		}
	}
	return nil
}

// ObserveClients adds the groups and connectors of the built-in cluster to o. It does nothing if that cluster has no collector.
func (s *Server) ObserveClients(o *health.Observations) {
	if cluster := s.builtInCollector(); cluster != nil {
		cluster.ObserveClients(o)
	}
}

// BrokerLags is the metrics.GroupLags of the broker that hosts the console. Only one broker of a cluster gets a result.
func (s *Server) BrokerLags() ([]metrics.GroupLag, bool) {
	cluster := s.builtInCollector()
	if cluster == nil || !cluster.IsLagExporter(*cluster.HostBroker) {
		return nil, false
	}
	return cluster.Lags()
}

// RegisterMetrics exports the lag and the findings of the configured clusters, but not of those that users add. Metrics need no login.
func (s *Server) RegisterMetrics(registry prometheus.Registerer) error {
	for _, cluster := range s.clusters.list() {
		switch {
		case cluster.Source == sampler.SourceAdded: // not exported
		case s.isCollected(cluster):
			observed := metrics.ObservedCluster{Lags: cluster.Collecting().Lags, Findings: cluster.Incidents.Findings}
			prometheus.WrapRegistererWith(prometheus.Labels{"cluster": cluster.ID}, registry).MustRegister(observed)
		default:
			return fmt.Errorf("cluster %s requires --history-config, because the console has no identity of its own there", cluster.Name)
		}
	}
	return nil
}
