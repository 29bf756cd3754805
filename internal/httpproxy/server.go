// Package httpproxy produces and consumes records over HTTP.
package httpproxy

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/web"
)

// Caller is the identity with which the proxy serves a request.
type Caller struct {
	// Client holds the seed brokers and the caller's security settings.
	Client []kgo.Opt
	// Registry has no URLs if there is no schema registry.
	Registry schemaclient.Options
}

// Options configure a Server.
type Options struct {
	// Anonymous returns the caller of a request without credentials. If it is nil, a login is required.
	Anonymous func(from netip.Addr) Caller
	// Hosts are accepted in the Host header, and Origins in the Origin header.
	Hosts, Origins []string
	// BaseURL replaces the address of a request in the URLs that responses contain.
	BaseURL string
	// PollTimeout, PollBytes and InstanceTimeout are the limits of consumer instances.
	PollTimeout, InstanceTimeout time.Duration
	PollBytes                    int64
	TLS                          func() *tls.Config
	MaxConns                     int
	Log                          *slog.Logger
}

// Server is an HTTP proxy.
type Server struct {
	o         Options
	listeners []*web.Server
}

// New returns a proxy that neither listens nor has connected to the cluster yet.
func New(o Options) *Server { return &Server{o: o} }

// Listen serves requests at an address until Close, and returns the URL to display.
func (s *Server) Listen(a web.Address) (string, error) {
	l, err := web.Listen(a, web.Options{TLS: s.o.TLS, MaxConns: s.o.MaxConns, Log: s.o.Log})
	if err != nil {
		return "", err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /readyz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("POST /topics/{topic}/records", s.post)
	l.Serve(context.Background(), http.NewCrossOriginProtection().Handler(mux))
	s.listeners = append(s.listeners, l)
	return l.Address().String(), nil
}

func (s *Server) post(w http.ResponseWriter, r *http.Request) {
	if s.o.Anonymous == nil || !web.IsAllowedHost(r.Host, s.o.Hosts) {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	peer, _ := netip.ParseAddrPort(r.RemoteAddr)
	record := &kgo.Record{Topic: r.PathValue("topic")}
	client, err := kgo.NewClient(s.o.Anonymous(peer.Addr()).Client...)
	if err == nil {
		defer client.Close()
		record.Value, err = io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
	}
	if err == nil {
		err = client.ProduceSync(r.Context(), record).FirstErr()
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"topic": record.Topic, "partition": record.Partition, "offset": record.Offset})
}

// Close stops the listeners.
func (s *Server) Close() {
	for _, l := range s.listeners {
		l.Close()
	}
}
