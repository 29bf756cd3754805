package server

import (
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Config configures a Server. WithDefaults fills in the fields that are zero.
type Config struct {
	MaxRequestBytes     int           // socket.request.max.bytes
	MaxIdle             time.Duration // connections.max.idle.ms
	FirstRequestTimeout time.Duration // limit from accept to the first complete request
	WriteTimeout        time.Duration // limit for a write without progress
	SendBufferBytes     int           // socket.send.buffer.bytes; 0 uses the OS default
	ReceiveBufferBytes  int           // socket.receive.buffer.bytes; 0 uses the OS default
	Limits              Limits
	MaxOpen             int // connection limit derived from the file descriptor limit; 0 means none
	// Reserved is the number of connections beyond MaxOpen that ReservedListeners accept from other nodes. Nodes are recognized by their
	// client ID.
	Reserved          int
	ReservedListeners []string

	// AdmitConnection, if not nil, is called for each accepted connection; protected is true on Limits.Protected. A positive
	// result rejects the connection, which is closed after that delay. It must not block.
	AdmitConnection func(from netip.Addr, protected bool) time.Duration
	// Refused, if not nil, is called for each connection that is closed because of a limit. reason names the limit. It must not block.
	Refused func(listener string, from netip.Addr, reason string)

	Accounts *memory.Accounts // the memory of authenticated clients; nil means no limit
	Metrics  *metrics.Server  // may be nil

	Log *slog.Logger
	Now func() time.Time
}

// WithDefaults returns cfg with its zero values replaced by defaults.
func (cfg Config) WithDefaults() Config {
	if cfg.MaxRequestBytes == 0 {
		cfg.MaxRequestBytes = 100 << 20
	}
	if cfg.MaxIdle == 0 {
		cfg.MaxIdle = 10 * time.Minute
	}
	if cfg.FirstRequestTimeout == 0 {
		cfg.FirstRequestTimeout = 30 * time.Second
	}
	if cfg.WriteTimeout == 0 {
		cfg.WriteTimeout = 30 * time.Second
	}
	if cfg.Accounts == nil {
		cfg.Accounts = memory.New(memory.Limits{})
	}
	if cfg.Metrics == nil {
		cfg.Metrics = new(metrics.Server)
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return cfg
}

// Server accepts and runs connections on any number of listeners.
type Server struct {
	cfg     Config
	handler Handler
	log     *slog.Logger
	now     func() time.Time

	buffers         bufferPool
	unadmitted      [maxUnadmitted]atomic.Pointer[Conn]
	unadmittedCount atomic.Uint32
	// loginMemory accounts for the memory of unauthenticated connections. Connections never wait for it.
	loginMemory *memory.Accounts
	runs        sync.Pool // pool of *stagedRun
	responses   sync.Pool // pool of *Response

	stopping chan struct{}
	draining atomic.Bool // set when stopping is closed
	stopOnce sync.Once
	loops    sync.WaitGroup // accept loops, the sweep and the peer watcher
	peers    peerWatch
	conns    sync.WaitGroup // connection goroutines
	// delayedCloses is the number of rejected connections that are still open.
	delayedCloses atomic.Int32

	mu            sync.Mutex
	open          map[*Conn]struct{}
	reserved      int // the connections in open that use Config.Reserved
	perIP         map[netip.Addr]int
	perListener   map[string]int
	unauth        map[string]*unauthList // keyed by listener name
	limits        Limits
	creations     *ratelimit.Limiter // limits the connection rate across all listeners
	evictionState evictionState
	listeners     []net.Listener
	security      map[string]*Security // keyed by listener name
	slotFreed     *sync.Cond           // signaled when a connection closes or the limits change
}

// New returns a server that passes requests to h. It accepts no connections until Serve is called.
func New(cfg Config, h Handler) *Server {
	cfg = cfg.WithDefaults()
	s := &Server{
		cfg:         cfg,
		handler:     h,
		log:         cfg.Log,
		now:         cfg.Now,
		stopping:    make(chan struct{}),
		open:        make(map[*Conn]struct{}),
		perIP:       make(map[netip.Addr]int),
		perListener: make(map[string]int),
		unauth:      make(map[string]*unauthList),
		limits:      cfg.Limits,
		loginMemory: memory.New(memory.Limits{}),
	}

	s.creations = s.newCreationLimiter()
	s.slotFreed = sync.NewCond(&s.mu)
	s.loops.Add(1)
	go s.runSweep()
	return s
}

// Serve accepts connections on l, under the given listener name, until Shutdown is called. It returns immediately.
func (s *Server) Serve(name string, l net.Listener) { s.ServeSecured(name, l, Security{}) }

// ServeSecured is like Serve, for a listener with TLS or authentication.
func (s *Server) ServeSecured(name string, l net.Listener, security Security) {
	security.handshakes = newHandshakeSlots()

	s.mu.Lock()
	s.listeners = append(s.listeners, l)
	if s.security == nil {
		s.security = map[string]*Security{}
	}
	s.security[name] = &security
	s.mu.Unlock()

	s.loops.Add(1)
	go s.runAccept(name, l, &security)
}

// ConnectionCount returns the number of open connections.
func (s *Server) ConnectionCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.open)
}

// Disconnect closes all open connections but keeps accepting new ones. It does not wait for requests to finish, because
// they may be blocked indefinitely on an unresponsive disk.
func (s *Server) Disconnect() { s.DisconnectIf(func(*Conn) bool { return true }) }

// DisconnectIf is like Disconnect for the connections that match. matches runs under the server's lock.
func (s *Server) DisconnectIf(matches func(*Conn) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		if !matches(c) {
			continue
		}

		c.abort()
		// The connection's goroutine may be stuck and unable to close the socket. This lets the client see the end anyway.
		if nc, ok := c.socket.(interface{ CloseWrite() error }); ok {
			_ = nc.CloseWrite() // fails only if the socket is already closed
		}
	}
}

// abortWait is how long Shutdown waits for aborted connections to exit. Only a handler that ignores Conn.Stopping takes
// longer, and it is abandoned.
const abortWait = 500 * time.Millisecond

// Shutdown stops accepting and reading, and lets requests in progress finish and send their
// responses for at most grace. Then it closes the remaining connections and waits for the
// server's goroutines.
func (s *Server) Shutdown(grace time.Duration) {
	s.draining.Store(true)
	s.stopOnce.Do(func() { close(s.stopping) })
	s.peers.close()

	// Each accept loop is woken by its listener being closed or, if it is waiting for a slot, by the broadcast.
	s.mu.Lock()
	for _, l := range s.listeners {
		if err := l.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			s.log.Warn("Failed to close listener", "err", err)
		}
	}
	s.slotFreed.Broadcast()
	for c := range s.open {
		c.stopReading()
	}
	s.mu.Unlock()
	s.loops.Wait()

	done := make(chan struct{})
	go s.runDrain(done)
	timer := time.NewTimer(grace)
	defer timer.Stop()
	select {
	case <-done:
		return
	case <-timer.C:
	}

	s.mu.Lock()
	for c := range s.open {
		c.abort()
	}
	s.mu.Unlock()
	timer.Reset(abortWait)
	select {
	case <-done:
	case <-timer.C:
		s.log.Warn("Requests are still running after the server was stopped", "connections", s.ConnectionCount())
	}
}

// runDrain closes done when the last connection goroutine has ended.
func (s *Server) runDrain(done chan<- struct{}) {
	s.conns.Wait()
	close(done)
}

// forget removes a closed connection from the counts.
func (s *Server) forget(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, c)
	if c.reserved {
		s.reserved--
	}
	if s.perIP[c.ip]--; s.perIP[c.ip] <= 0 {
		delete(s.perIP, c.ip)
	}
	s.perListener[c.listener]--
	s.untrackUnauthLocked(c)
	s.slotFreed.Broadcast()
}

// logOverMemory logs that a connection was closed because its user holds too much memory.
func (s *Server) logOverMemory(c *Conn, reason string) {
	s.log.Warn("Closed connection: its user has exhausted its share of the memory for clients", "user", c.Memory().Owner(), "from", c.ip,
		"reason", reason)
}

// logClose logs why a connection ended.
func (s *Server) logClose(c *Conn, err error) {
	var wrong wrongProtocolError
	var handshake handshakeError
	var tooLarge LimitError
	switch {
	case errors.As(err, &wrong):
		s.log.Warn("Closed connection: client is not using the Kafka protocol", "protocol", wrong.name, "listener", c.listener, "from", c.ip)
	case errors.As(err, &handshake):
		s.log.Info("Failed authentication (SSL handshake failed)", "listener", c.listener, "from", c.ip, "err", handshake.err)
	case errors.Is(err, ErrSASLRequired):
		s.log.Info("Closed connection: the listener requires SASL; check the client's security.protocol", "listener", c.listener, "from", c.ip)
	case errors.Is(err, ErrOutdatedRequest):
		s.log.Info("Closed connection: outdated request; upgrade the client", "err", err, "listener", c.listener, "from", c.ip)
	case errors.Is(err, ErrUnsupportedRequest):
		s.log.Info("Closed connection: unsupported API or version; see brolga client-errors", "listener", c.listener, "from", c.ip)
	case errors.As(err, &tooLarge):
		s.log.Warn("Closed connection: the request exceeds a limit; some limits are lower on a node with less than 1 GiB of memory",
			"limit", tooLarge.Limit, "max", tooLarge.Max, "listener", c.listener, "from", c.ip)
	case errors.Is(err, errResponseData):
		s.log.Info("Closed connection: records became unavailable while they were sent", "listener", c.listener, "from", c.ip, "err", err)
	case errors.Is(err, memory.ErrExhausted):
		s.logOverMemory(c, "no memory became available")
	case err == io.EOF, errors.Is(err, memory.ErrCanceled), errors.Is(err, net.ErrClosed), errors.Is(err, os.ErrDeadlineExceeded),
		errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, ErrClose):
		// A client disconnect is normal and is not logged.
	default:
		// Omit the port and the error, which vary, so that repeated messages for one client can be deduplicated.
		s.log.Info("Closed connection: malformed request (enable DEBUG logging for details)", "listener", c.listener, "from", c.ip)
		s.log.Debug("Closed connection", "listener", c.listener, "remote", c.remote, "err", err)
	}
}

// IsFailedHandshake reports whether one side rejected a TLS handshake. A peer that just leaves or stays silent may be a port check.
func IsFailedHandshake(err error) bool {
	gone := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) ||
		errors.Is(err, os.ErrDeadlineExceeded) || errors.As(err, new(syscall.Errno))
	return !gone && errors.As(err, new(handshakeError))
}
