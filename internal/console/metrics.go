package console

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/brolga-io/brolga/internal/health"
	"github.com/brolga-io/brolga/internal/metrics"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/web"
)

// isCollected reports whether the console observes a cluster while nobody is logged in.
func (s *Server) isCollected(k *cluster) bool {
	return (!k.perUser() || k.Collector != nil) && !s.o.Locked
}

// builtInCollector returns the collector of the cluster that runs in this process, or nil if there is none.
func (s *Server) builtInCollector() *sampler.Cluster {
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
	a, err := web.ParseAddress(address)
	if err != nil {
		return nil, err
	}
	registry := prometheus.NewRegistry()
	for _, k := range s.clusters.list() {
		switch {
		case k.Source == sampler.SourceAdded:
		case s.isCollected(k):
			observed := metrics.ObservedCluster{Lags: k.Collecting().Lags, Findings: k.Collecting().Findings}
			prometheus.WrapRegistererWith(prometheus.Labels{"cluster": k.ID}, registry).MustRegister(observed)
		default:
			return nil, fmt.Errorf("cluster %s requires --history-config, because the console has no identity of its own there", k.Name)
		}
	}
	l, err := web.Listen(a, web.Options{TLS: s.o.TLS, MaxConns: 64, WriteTimeout: 30 * time.Second, Log: s.log})
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	l.Serve(context.Background(), web.CheckLoopbackHost(append([]string{a.Host}, s.o.Hosts...), "--allowed-host", mux))
	return l, nil
}
