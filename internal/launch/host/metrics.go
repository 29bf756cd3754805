package host

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/brolga-io/brolga/internal/base/web"
)

// serveMetrics serves /metrics and /healthz of a standalone service without a login, unless their address is none.
func (h *Host) serveMetrics() error {
	text := h.Settings.String(MetricsKey)
	if h.Broker != nil || text == web.Off {
		return nil
	}

	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if h.RegisterMetrics == nil {
		registry.MustRegister(h.Metrics)
	} else if err := h.RegisterMetrics(registry); err != nil {
		return h.Settings.Invalid(MetricsKey, err)
	}

	address, err := web.ParseAddress(text)
	if err != nil {
		return h.Settings.Invalid(MetricsKey, err)
	}
	server, err := web.Listen(address, web.Options{TLS: h.TLS, MaxConns: 64, WriteTimeout: 30 * time.Second, Log: h.Log})
	if err != nil {
		return fmt.Errorf("Cannot serve metrics at %s (%s): %w", text, MetricsKey, err)
	}
	h.Defer(server.Close)

	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	server.Serve(context.Background(), web.CheckLoopbackHost(append([]string{address.Host}, h.Hosts...), HostsKey, mux))
	h.Log.Info("Metrics are available at " + server.Address().String() + "/metrics")
	return nil
}
