package registry

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/service/registry/store"
	"github.com/brolga-io/brolga/internal/service/registry/topiclog"
)

// Topic is the default name of the topic that stores the schemas.
const Topic = "_schemas"

// Limits.
const (
	// maxBodyBytes limits a request body, and maxRecordBytes the stored form of a schema or configuration.
	maxBodyBytes    = 2 << 20
	maxRecordBytes  = 1_000_000
	maxSubjectBytes = 1024
	maxReferences   = 1000

	requestTimeout = 20 * time.Second
	// staleAfter is how long a read waits to catch up before it responds with what this node already has.
	staleAfter = 4 * time.Second
)

// ErrNotFound is returned by Lookup for a schema that is not registered under the subject.
var ErrNotFound = errors.New("the schema is not registered under the subject")

// Options configure a Server. Only Client is required.
type Options struct {
	// Client holds the seed brokers and the security settings with which the registry accesses its topic.
	Client []kgo.Opt
	// Topic defaults to the constant Topic.
	Topic string
	// ReplicationFactor returns the topic's replication factor, given the number of live brokers. The default is at most 3.
	ReplicationFactor func(liveBrokers int) int
	// Compatibility is the level that applies if none has been set. It defaults to BACKWARD.
	Compatibility string
	// ValidateFields and ValidateNewSchemas, if not nil, replace the defaults of those settings.
	ValidateFields, ValidateNewSchemas *bool
	// FixedModes rejects changes of modes.
	FixedModes bool
	// Passive is topiclog.Options.Passive.
	Passive bool

	// Locked, if not empty, rejects all requests on the listener with this explanation.
	Locked string
	// Authenticate verifies the credentials of HTTP Basic authentication, and returns ErrCredentials if they are wrong.
	Authenticate func(ctx context.Context, user, password string, from netip.Addr) (User, error)
	// AuthenticateToken does the same for a bearer token.
	AuthenticateToken func(ctx context.Context, token string) (User, error)
	// Identify returns the user of any other request, given its verified client certificate or nil. By default, that is
	// User:ANONYMOUS if neither passwords nor tokens are accepted, and otherwise ErrCredentials.
	Identify func(*x509.Certificate) (User, error)
	// PublicRoot serves / like /healthz, without a login. Health checks probe it, and its response is empty.
	PublicRoot bool
	// Ready, if set, is an additional condition of /readyz.
	Ready func(context.Context) error
	// Authorize decides a request. If it is nil, everything is allowed.
	Authorize func(auth.Request) bool
	// Hosts are accepted in the Host header of unauthenticated requests, in addition to names that cannot be public.
	Hosts []string
	// TLS provides the settings of an https listener.
	TLS func() *tls.Config
	// Intercept, if set, receives the requests on the listener, and the handler that serves them.
	Intercept func(w http.ResponseWriter, r *http.Request, next http.Handler)
	// MaxConns limits the connections to the listener.
	MaxConns int
	// Stored limits the memory of the stored schemas and settings. By default, the registry has a budget of its own.
	Stored *fair.StateBudget

	Now func() time.Time
	Log *slog.Logger
	// Audit, if set, receives denied requests and changes as events of the audit log.
	Audit *slog.Logger
}

// Server is a schema registry.
type Server struct {
	o      Options
	store  *store.Store
	log    *topiclog.Log
	routes []route
	gate   *Gate
	budgets
	parsed parsedCache

	ctx       context.Context
	stop      context.CancelFunc
	running   sync.WaitGroup
	listeners []*web.Server
}

// New returns a registry that neither listens nor has connected to the cluster yet.
func New(opts Options) (*Server, error) {
	opts.Topic = cmp.Or(opts.Topic, Topic)
	opts.Stored = cmp.Or(opts.Stored, defaultBudget())
	opts.Log = cmp.Or(opts.Log, slog.New(slog.DiscardHandler))

	if opts.Compatibility = strings.ToUpper(cmp.Or(opts.Compatibility, "BACKWARD")); !isLevel(opts.Compatibility) {
		return nil, fmt.Errorf("invalid compatibility level %s: expected one of %s", opts.Compatibility, levelNames)
	}
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.ReplicationFactor == nil {
		opts.ReplicationFactor = func(liveBrokers int) int { return min(3, liveBrokers) }
	}

	s := &Server{
		o: opts, store: store.New(), budgets: newBudgets(opts.MaxConns), routes: routes(),
	}
	s.store.Charged = func(owner string, bytes int64) { opts.Stored.Add(stateOwner(owner), bytes) }
	s.store.Skipped = func(offset int64, err error) {
		opts.Log.Warn("The schema registry skipped a record that it cannot decode", "topic", opts.Topic, "offset", offset, "err", err)
	}
	s.log = topiclog.New(topiclog.Options{
		Topic: opts.Topic, Client: opts.Client, ReplicationFactor: opts.ReplicationFactor, Now: opts.Now, Log: opts.Log, Passive: opts.Passive,
	}, s.store)

	s.ctx, s.stop = context.WithCancel(context.Background())
	s.gate = NewGate(s.ctx, "Schema Registry", opts)
	return s, nil
}

// Listen serves requests at an address until Close, and returns the URL to display. If the port cannot be opened, the
// error wraps web.ErrListen. It must not be called concurrently with itself or Close.
func (s *Server) Listen(address web.Address) (string, error) {
	listener, err := web.Listen(address, web.Options{
		TLS: s.o.TLS, MaxConns: s.o.MaxConns, ConnContext: ConnContext, Log: s.o.Log,
		ReadTimeout: 2 * requestTimeout, WriteTimeout: 3 * requestTimeout, IdleTimeout: 5 * time.Minute,
	})
	if err != nil {
		return "", err
	}

	serve := http.HandlerFunc(s.ServeHTTP)
	if s.o.Intercept != nil {
		serve = func(w http.ResponseWriter, r *http.Request) { s.o.Intercept(w, r, s) }
	}

	listener.Serve(s.ctx, serve)
	s.listeners = append(s.listeners, listener)
	return listener.Address().String(), nil
}

// Preload reads the topic in the background, instead of at the first request. It begins when wait returns, which wait must do if
// its context ends.
func (s *Server) Preload(wait func(context.Context)) {
	s.running.Go(func() {
		wait(s.ctx)
		for s.ctx.Err() == nil {
			ctx, cancel := context.WithTimeout(s.ctx, requestTimeout)
			err := s.log.CatchUp(ctx)
			if err == nil || s.ctx.Err() != nil {
				cancel()
				return
			}
			s.o.Log.Warn("The schema registry has not loaded its schemas yet", "err", err)
			<-ctx.Done() // a failure can be immediate, and must not be retried at once
			cancel()
		}
	})
}

// Close stops the listener, cancels the requests in progress and closes the connections to the cluster.
func (s *Server) Close() {
	s.stop()
	for _, l := range s.listeners {
		l.Close()
	}
	s.log.Close()
	s.running.Wait()
}

// Counts returns the values of the registry's metrics.
func (s *Server) Counts() metrics.SchemaRegistryCounts {
	subjects, bytes := s.store.Size()
	status := s.log.Status()
	return metrics.SchemaRegistryCounts{Subjects: subjects, Bytes: int(bytes), ReadOnly: status.ReadOnly != "" && !status.Mirrored}
}

// Generation changes whenever a version is deleted, so that callers can cache positive results of Lookup.
func (s *Server) Generation() uint64 { return s.store.Generation() }

// TopicSubjects catches up with the topic of the schemas, and describes the subjects of a topic in the default context. While the topic of
// the schemas is unavailable, it uses those that it has loaded, and fails if it has never loaded them. It performs no authorization.
func (s *Server) TopicSubjects(ctx context.Context, topic string) (adminapi.TopicSubjects, error) {
	err := s.log.CatchUp(ctx)
	switch {
	case s.log.Loaded():
		return s.store.TopicSubjects(topic), nil
	case failure.Denied(err): // waiting would not help, and clients may have the access that this node lacks
		return adminapi.TopicSubjects{Subjects: adminapi.UnknownSubjects}, nil
	}
	return adminapi.TopicSubjects{}, cmp.Or(err, errors.New("the schemas are being read again"))
}

// Lookup returns the schema with an ID or GUID in the default context if it is registered, and not deleted, under the
// subject that the function derives from it. It catches up with the topic before it returns ErrNotFound; any other error
// means that the registry is unavailable. It performs no authorization.
func (s *Server) Lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	if s.log.Loaded() {
		if found, err := s.lookup(ctx, id, subject); !errors.Is(err, ErrNotFound) {
			return found, err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.log.CatchUp(ctx); err != nil {
		return nil, err
	}
	return s.lookup(ctx, id, subject)
}

// lookup is Lookup on the state in memory.
func (s *Server) lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	ids := []int32{id.Number}
	if id.GUID != (store.GUID{}) {
		ids = s.store.IDs(store.DefaultContext, id.GUID)
	}

	for _, number := range ids {
		versions := s.store.ByID(store.DefaultContext, number)
		if len(versions) == 0 {
			continue
		}

		parsed := s.parsed.get(versions[0])
		var err error
		if parsed == nil {
			err = withSlot(ctx, s.parsers, client{}, func() (err error) {
				parsed, err = s.parseVersion(ctx, versions[0])
				return err
			})
		}
		if hasCode(err, codeInvalidSchema) {
			return nil, fmt.Errorf("%w: %v", ErrNotFound, err)
		} else if err != nil {
			return nil, err
		}

		wanted := s.store.ResolveAlias(subject(parsed))
		for _, v := range versions {
			if v.Subject == wanted && !v.Deleted {
				return parsed, nil
			}
		}
	}
	return nil, ErrNotFound
}

// Transport serves requests in process, authorized as principal from an address. The host of their URLs is ignored.
func (s *Server) Transport(principal auth.Principal, from netip.Addr) http.RoundTripper {
	return transport{s, User{Principal: principal}, from.Unmap().WithZone("")}
}

// TransportAs is like Transport for a user whose Source needs no address.
func (s *Server) TransportAs(user User) http.RoundTripper { return transport{s: s, user: user} }

type transport struct {
	s    *Server
	user User
	from netip.Addr
}

// RoundTrip implements http.RoundTripper. The body is streamed, so the caller decides how much of it is kept in memory.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	body, sink := io.Pipe()
	w := &pipedResponse{PipeWriter: sink, header: http.Header{}, status: make(chan int, 1)}

	stop := context.AfterFunc(r.Context(), func() { sink.CloseWithError(r.Context().Err()) })
	go func() {
		t.s.serve(w, r, t.user, t.from)
		stop()
		sink.Close()
		if r.Body != nil {
			r.Body.Close()
		}
	}()

	// The response is returned as soon as it has a status. The handler then writes the body while the caller reads it.
	status := <-w.status
	return &http.Response{
		StatusCode: status, Status: fmt.Sprint(status, " ", http.StatusText(status)), Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: w.header, Body: body, ContentLength: -1, Request: r,
	}, nil
}

// pipedResponse is the http.ResponseWriter of a transport. serve calls WriteHeader exactly once, before writing.
type pipedResponse struct {
	*io.PipeWriter
	header http.Header
	status chan int
}

func (p *pipedResponse) Header() http.Header    { return p.header }
func (p *pipedResponse) WriteHeader(status int) { p.status <- status }
