package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/brolga-io/brolga/internal/base/web"
)

const metricsKey = "metrics.listener"

// metricsAddress returns the address in metrics.listener, or nil if it is disabled.
func (n *Node) metricsAddress() (*web.Address, error) {
	where := n.cfg.String(metricsKey)
	if where == web.Off {
		return nil, nil
	}
	a, err := web.ParseAddress(where)
	if err != nil {
		return nil, fmt.Errorf("Invalid value %s for configuration %s: expected http://host:port, https://host:port or none", where, metricsKey)
	}
	return &a, nil
}

// serveMetrics opens metrics.listener. If the port is in use, it logs a warning and the node runs without it.
func (n *Node) serveMetrics() error {
	address, err := n.metricsAddress()
	if address == nil {
		return err // nil if the listener is disabled
	}

	n.metricsHTTP, err = web.Listen(*address, web.Options{
		TLS:          n.security.WebTLS("metrics.listener"),
		MaxConns:     n.descriptors.web,
		WriteTimeout: 30 * time.Second,
		Log:          n.log,
	})
	if errors.Is(err, web.ErrListen) {
		n.log.Warn("Metrics and health checks are disabled: failed to open the port ("+metricsKey+")", "err", err)
		return nil
	}
	if err != nil {
		return err
	}

	const hostsKey = "console.allowed.hosts"
	hosts := append([]string{address.Host}, n.cfg.List(hostsKey)...)
	for _, l := range n.cfg.AdvertisedListeners() {
		hosts = append(hosts, l.Host)
	}

	n.metricsHTTP.Serve(context.Background(), web.CheckLoopbackHost(hosts, hostsKey, n.metricsHandler()))
	n.log.Info("Metrics are available at " + n.MetricsURL())
	if n.cfg.HidesMetrics() {
		n.log.Info("Metrics are on loopback because this node is secured, and they reveal topic and group names without a login. " +
			"For Prometheus and the consoles of other nodes, set KAFKA_METRICS_LISTENER=http://0.0.0.0:9404 (" + metricsKey + ")")
	}
	return nil
}

// MetricsURL returns the URL of /metrics, or "" if the node does not serve it.
func (n *Node) MetricsURL() string {
	if n.metricsHTTP == nil {
		return ""
	}
	return n.metricsHTTP.Address().String() + "/metrics"
}

func (n *Node) metricsHandler() http.Handler {
	mux := http.NewServeMux()
	scrapes := make(chan struct{}, 4) // a semaphore that limits the concurrent scrapes

	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		select {
		case scrapes <- struct{}{}:
			defer func() { <-scrapes }()
		case <-r.Context().Done():
			return
		}

		gatherer := n.metrics.Only(r.URL.Query()["name[]"])
		if gatherer == nil {
			gatherer = n.metrics.Gatherer()
		}
		promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	})

	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { writeHealth(w, n.Unhealthy()) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) { writeHealth(w, n.Unready()) })
	return mux
}

// writeHealth responds with 200 if reason is empty, and with 503 otherwise.
func writeHealth(w http.ResponseWriter, reason string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if reason != "" {
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprintln(w, reason)
		return
	}
	fmt.Fprintln(w, "ok")
}

// Unhealthy returns the reason why the process should be restarted, or "" if it is healthy.
func (n *Node) Unhealthy() string {
	if len(n.failed) > 0 {
		return "the node is shutting down after a fatal error"
	}
	return ""
}

// Unready returns the reason why the node cannot serve clients, or "" if it is ready.
func (n *Node) Unready() string {
	broker := n.Image().Broker(n.cfg.NodeID())

	switch {
	case n.Unhealthy() != "":
		return n.Unhealthy()
	case n.broker == nil:
		if n.ActiveController() < 0 {
			return "the quorum has no active controller"
		}
		return ""
	case broker == nil:
		return "the broker is not registered"
	case broker.Fenced:
		return "the broker is fenced"
	case !n.broker.serving.Load():
		return "the listeners are not open"
	case n.opts.Seeding != nil && n.opts.Seeding():
		return "the initial resources have not been created yet"
	}
	return ""
}
