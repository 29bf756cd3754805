package web

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// ServeMetrics serves /metrics and /healthz for a standalone service, without a login, until the result is closed. It adds the metrics of
// the process to registry. Only TLS and Log are used from opts, and hosts and setting are as for CheckLoopbackHost. The errors are those
// of ParseAddress and Listen.
func ServeMetrics(address string, opts Options, hosts []string, setting string, registry *prometheus.Registry) (*Server, error) {
	addr, err := ParseAddress(address)
	if err != nil {
		return nil, err
	}
	server, err := Listen(addr, Options{TLS: opts.TLS, MaxConns: 64, WriteTimeout: 30 * time.Second, Log: opts.Log})
	if err != nil {
		return nil, err
	}

	registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})

	allowed := append([]string{addr.Host}, hosts...)
	server.Serve(context.Background(), CheckLoopbackHost(allowed, setting, mux))
	return server, nil
}
