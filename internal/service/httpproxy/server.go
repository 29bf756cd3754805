package httpproxy

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/records/budget"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Caller is the identity with which the proxy serves a request.
type Caller struct {
	// User owns consumer instances and has a share of the limits. It is "" for an anonymous caller.
	User string
	// ReadOnly denies producing and consumer instances, regardless of ACLs.
	ReadOnly bool
	// Client holds the seed brokers and the transport settings, and SASL the caller's login, if any.
	Client []kgo.Opt
	SASL   sasl.Mechanism
	// Registry has no URLs if there is no schema registry.
	Registry schemaclient.Options
	// From must be the caller's address if Client or Registry depends on it. Callers share connections if it and their credentials
	// are the same.
	From netip.Addr
}

// Options configure a Server. At least one of Locked, Anonymous, Password and Token must be set, and so must Now, Log and those from
// PollTimeout to OffsetReset.
type Options struct {
	// Locked, if not empty, rejects all requests with this explanation.
	Locked string
	// Anonymous, if set, returns the caller of every request, or a weblogin.Rejection. It must not be combined with logins.
	Anonymous func(ctx context.Context, from netip.Addr) (Caller, error)
	// Password and Token verify credentials, and return weblogin.ErrCredentials if they are wrong.
	Password func(ctx context.Context, user, password string, from netip.Addr) (Caller, error)
	Token    func(ctx context.Context, token string, from netip.Addr) (Caller, error)

	// Hosts are accepted in the Host header, in addition to names that cannot be public.
	Hosts []string
	// Origins are the web sites that may use the proxy, as returned by web.ParseOrigins. web.AnyOrigin has no effect with logins.
	Origins []string
	// BaseURL, if set, replaces the address of a request in the URLs that responses contain.
	BaseURL string

	// PollTimeout is how long a consumer instance waits for records, unless it has its own setting.
	PollTimeout time.Duration
	// PollBytes limits the keys and values in the response of a consumer instance. The maximum is 4 MiB.
	PollBytes int64
	// InstanceTimeout is how long an unused consumer instance is kept.
	InstanceTimeout time.Duration
	// OffsetReset is the default auto.offset.reset of consumer instances.
	OffsetReset string
	// ReadCommitted makes consumer instances use read_committed.
	ReadCommitted bool

	// TLS provides the settings of an https listener.
	TLS func() *tls.Config
	// MaxConns limits the connections to a listener, half of which can be streams. The default is 4,096.
	MaxConns int

	Now func() time.Time // the clock of logins
	Log *slog.Logger
	// Audit, if set, receives logins as events of the audit log.
	Audit *slog.Logger
}

// timing holds the durations that tests shorten.
type timing struct {
	delivery    time.Duration // for the acknowledgment of records
	write       time.Duration // for a client to accept a part of a response
	check       time.Duration // between checks of the credentials and the topic of a stream or a consumer instance
	idleSession time.Duration
	idleStream  time.Duration // without an event
	idleUpload  time.Duration // for the next record of a produce stream
}

const (
	// requestTimeout limits a request to a broker or to the schema registry, including its retries.
	requestTimeout = 15 * time.Second
	// drainTimeout is how long Close waits for the responses to requests in progress.
	drainTimeout = 3 * time.Second
)

// Server is an HTTP proxy.
type Server struct {
	opts   Options
	timing timing
	mux    *http.ServeMux
	logins *weblogin.Verifier[Caller]
	limits
	reads     *budget.Reads
	parsing   sync.Mutex // held while a schema is parsed
	listeners []*web.Server
	oversized atomic.Pointer[call] // the one whose response exceeds its user's share of responseBytes, or nil

	// closing is canceled when Close begins, which ends streams, and ctx when it stops waiting for other requests.
	closing, ctx     context.Context
	beginClose, stop context.CancelFunc
	running          sync.WaitGroup // requests, and the removal of consumer instances

	mu        sync.Mutex
	sessions  map[sessionKey]*session
	instances map[instanceKey]*instance

	counts struct{ requests, rejected, errors, produced, produceFailures, consumed atomic.Int64 }
}

// New returns a proxy that neither listens nor has connected to the cluster yet.
func New(opts Options) *Server {
	opts.MaxConns = cmp.Or(opts.MaxConns, defaultConns)
	opts.PollBytes = min(opts.PollBytes, maxPollBytes)

	s := &Server{
		opts:      opts,
		limits:    newLimits(opts.MaxConns, opts.Anonymous == nil),
		reads:     budget.NewReads(budget.DefaultReadMemory),
		sessions:  map[sessionKey]*session{},
		instances: map[instanceKey]*instance{},
		timing: timing{
			delivery:    30 * time.Second,
			write:       30 * time.Second,
			check:       5 * time.Second,
			idleSession: 30 * time.Second,
			idleStream:  time.Hour,
			idleUpload:  5 * time.Minute,
		},
	}

	s.ctx, s.stop = context.WithCancel(context.Background())
	s.closing, s.beginClose = context.WithCancel(s.ctx)
	s.logins = weblogin.New(s.ctx, weblogin.Options[Caller]{
		Password: opts.Password, Token: opts.Token, Client: auditClient, Service: "HTTP proxy", Now: opts.Now, Log: opts.Log, Audit: opts.Audit,
	})
	s.mux = s.newMux()
	return s
}

// Listen serves requests at an address until Close, and returns the URL to display. If the port cannot be opened, the error wraps
// web.ErrListen. It must not be called concurrently with itself or Close.
func (s *Server) Listen(address web.Address) (string, error) {
	listener, err := web.Listen(address, web.Options{
		TLS: s.opts.TLS, MaxConns: s.opts.MaxConns, ConnContext: weblogin.ConnContext, Log: s.opts.Log,
		ReadTimeout: time.Minute, IdleTimeout: 5 * time.Minute,
	})
	if err != nil {
		return "", err
	}

	listener.Serve(s.closing, http.HandlerFunc(s.serveHTTP))
	s.listeners = append(s.listeners, listener)
	return listener.Address().String(), nil
}

// beginTask counts a task that Close must wait for, unless Close has been called.
func (s *Server) beginTask() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing.Err() != nil {
		return false
	}
	s.running.Add(1)
	return true
}

// Close ends the streams, waits briefly for other requests, removes the consumer instances from their groups, and closes all
// connections.
func (s *Server) Close() {
	s.mu.Lock()
	s.beginClose()
	for _, inst := range s.instances {
		s.running.Go(inst.remove)
	}
	s.mu.Unlock()

	// Tasks that outlast drainTimeout are interrupted, which ends the wait for them.
	abort := sync.OnceFunc(func() {
		s.stop()
		for _, l := range s.listeners {
			l.Close()
		}
	})
	defer time.AfterFunc(drainTimeout, abort).Stop()
	s.running.Wait()
	abort()
	s.closeSessions()
}

// Counts returns the values of the proxy's metrics.
func (s *Server) Counts() metrics.HTTPProxyCounts {
	return metrics.HTTPProxyCounts{
		Requests: s.counts.requests.Load(), Rejected: s.counts.rejected.Load(), Errors: s.counts.errors.Load(),
		Produced: s.counts.produced.Load(), ProduceFailures: s.counts.produceFailures.Load(), Consumed: s.counts.consumed.Load(),
		Streams: int(s.streamSlots.Used()), Instances: int(s.instanceSlots.Used()),
	}
}
