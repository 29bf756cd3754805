package web

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"
)

// ErrListen is returned by Listen if the port cannot be opened.
var ErrListen = errors.New("failed to open the HTTP listener")

const (
	// DefaultMaxConns is the default of Options.MaxConns.
	DefaultMaxConns = 1024
	headerTimeout   = 10 * time.Second
	maxHeaderBytes  = 32 << 10
	maxHeaderFields = 200 // distinct names
)

// Options configure a Server. The zero value is valid for an http address.
type Options struct {
	// TLS is called for each connection to an https address, so that certificates can be replaced.
	TLS func() *tls.Config
	// MaxConns limits the connections. The default is 1,024. It also determines the memory for unauthenticated requests.
	MaxConns int
	// ReadTimeout limits reading a request, and defaults to 10 seconds. IdleTimeout defaults to ReadTimeout.
	ReadTimeout, IdleTimeout time.Duration
	// WriteTimeout limits writing a response. If it is 0, the handler must set its own deadlines.
	WriteTimeout time.Duration
	// ConnContext, if set, adds values to the context of a new connection.
	ConnContext func(context.Context) context.Context
	// Log, if set, receives evictions at the memory limit. Connection errors have the debug level, because any client can cause them.
	Log *slog.Logger
}

// Server is an HTTP server with one listener.
type Server struct {
	address  Address
	listener *limitedListener
	http     *http.Server
	running  sync.WaitGroup
}

// Listen opens the port of an address. Connections wait until Serve is called.
func Listen(addr Address, opts Options) (*Server, error) {
	if addr.TLS && opts.TLS == nil {
		return nil, fmt.Errorf("the listener %s requires a certificate", addr)
	}
	listener, err := net.Listen("tcp", addr.HostPort())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrListen, err)
	}

	// From here on, addr is what Server.Address shows to users.
	addr.Host, addr.Port, _ = net.SplitHostPort(listener.Addr().String()) // a TCP address always has both
	if addr.IsWildcard() {
		addr.Host = "localhost"
	}

	log := cmp.Or(opts.Log, slog.New(slog.DiscardHandler))
	// The limits are below TLS, so that they also count connections that never complete a handshake.
	maxConns := cmp.Or(opts.MaxConns, DefaultMaxConns)
	limited := &limitedListener{Listener: listener, maxConns: maxConns, maxBytes: memoryLimit(maxConns), log: log}
	if addr.TLS {
		limited.tls = &tls.Config{
			MinVersion:         tls.VersionTLS12,
			GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return opts.TLS(), nil },
		}
	}

	readTimeout := cmp.Or(opts.ReadTimeout, headerTimeout)
	httpServer := &http.Server{
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      opts.WriteTimeout,
		IdleTimeout:       cmp.Or(opts.IdleTimeout, readTimeout),
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, nc net.Conn) context.Context {
			if opts.ConnContext != nil {
				ctx = opts.ConnContext(ctx)
			}
			return withConn(ctx, limitedConnOf(nc))
		},
		ConnState: func(nc net.Conn, state http.ConnState) {
			if state == http.StateIdle {
				limitedConnOf(nc).awaitHeader()
			}
		},
	}
	return &Server{address: addr, listener: limited, http: httpServer}, nil
}

// Serve handles requests in the background until Close. Their contexts derive from ctx. It may be called only once.
func (s *Server) Serve(ctx context.Context, handler http.Handler) {
	s.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Context().Value(connKey{}).(*limitedConn).endHeader()
		if len(r.Header)+len(r.Trailer) > maxHeaderFields { // KeepConn would exempt them from the memory limit
			http.Error(w, "The request has too many header fields.", http.StatusRequestHeaderFieldsTooLarge)
			return
		}
		handler.ServeHTTP(w, r)
	})

	s.http.BaseContext = func(net.Listener) context.Context { return ctx }
	s.running.Go(func() { _ = s.http.Serve(s.listener) }) // always returns an error after Close
}

// Address returns the address to show to users. It has the actual port, and localhost in place of a wildcard.
func (s *Server) Address() Address { return s.address }

// Close closes the port and all connections. It does not wait for handlers.
func (s *Server) Close() {
	_ = s.http.Close()
	_ = s.listener.Close() // http.Close closes it only if http.Serve has started, in which case this fails
	s.running.Wait()
}
