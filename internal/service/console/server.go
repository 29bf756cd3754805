package console

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/records/budget"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/console/ui"
)

// Server is the web console.
type Server struct {
	opts         Options
	log          *slog.Logger
	now          func() time.Time
	routes       func() *http.ServeMux // built lazily on the first request
	pages        *ui.Pages
	logins       *login.Store[*userViews]
	ssoFailures  *ratelimit.Limiter
	testMessages *ratelimit.Limiter
	clusters     *clusters
	streams      *streams
	inFlight     *fair.Semaphore[string]
	memory       *fair.Semaphore[string]
	reads        *budget.Reads
	backupReads  atomic.Int32 // see maxBackupReads
	tableReads   atomic.Int32 // see maxTableReads

	sharedSearches sharedSearches
	// cookieSuffix ends the names of cookies. Browsers ignore the port, so consoles on one host would otherwise replace each other's.
	cookieSuffix string

	http *web.Server // nil until the console listens
	stop context.CancelFunc
}

// maxInFlight is the maximum number of concurrent requests, including streams.
const maxInFlight = 256

// New creates a console. It sends no requests to clusters until it listens.
func New(opts Options) (*Server, error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	base, err := web.CleanBasePath(opts.BasePath)
	if err != nil {
		return nil, err
	}
	opts.BasePath = base

	s := &Server{opts: opts, log: opts.Log, now: opts.Now, inFlight: fair.NewSemaphore[string](maxInFlight, maxInFlight/2)}
	s.routes = sync.OnceValue(func() *http.ServeMux { return newMux(table(), opts.Lab != nil, s.serveRoute) })
	if s.pages, err = ui.Open(opts.UIDir); err != nil {
		return nil, err
	}

	s.ssoFailures = ratelimit.New(s.now, loggedFailuresPerMinute/time.Minute.Seconds(), time.Minute)
	s.testMessages = ratelimit.New(s.now, testMessagesPerMinute/time.Minute.Seconds(), time.Minute)
	s.memory, s.reads = fair.NewSemaphore[string](requestMemory, userMemory), budget.NewReads(budget.DefaultReadMemory)
	s.streams, s.cookieSuffix = newStreams(), "_"+newToken(4)
	s.sharedSearches.changes = ratelimit.New(opts.Now, searchChangesPerSecond, searchChangeWindow)
	s.sharedSearches.users = map[string]*ratelimit.Limiter{}

	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.logins, err = login.New(ctx, login.Options[*userViews]{
		UsersFile: opts.UsersFile, Users: opts.formUser, SSO: opts.SSO, Clusters: opts.Clusters, Locked: opts.Locked,
		Secured: s.securedCluster, Connect: s.openUserViews, Now: opts.Now, Log: opts.Log,
	})
	if err == nil {
		s.clusters, err = openClusters(ctx, s)
	}
	if err != nil {
		stop()
		return nil, err
	}
	return s, nil
}

// Listen serves the console in the background until Close, and returns the URL to show to users. It may be called only once. The path
// of the address is replaced by Options.BasePath. If the port cannot be opened, the error wraps web.ErrListen.
func (s *Server) Listen(a web.Address) (url string, err error) {
	const readTimeout = 2 * time.Minute // enough for a large body over a slow link
	a.Path = s.opts.BasePath
	s.http, err = web.Listen(a, web.Options{TLS: s.opts.TLS, MaxConns: s.opts.MaxConns, ReadTimeout: readTimeout, Log: s.log})
	// A broker continues without its console's port, and must still send its notifications.
	if err == nil || slices.ContainsFunc(s.opts.Clusters, func(c ClusterOptions) bool { return c.Notifier != nil }) {
		s.clusters.start()
	}
	if err != nil {
		return "", err
	}

	if s.logins.SSO != nil && !s.opts.Locked {
		s.logins.Go(s.logins.CheckSSO)
	}
	s.http.Serve(s.clusters.ctx, s)
	return s.http.Address().String(), nil
}

// Close ends all streams and connections and waits for the console's goroutines.
func (s *Server) Close() {
	s.stop()
	if s.http != nil {
		s.http.Close()
	}
	s.logins.Wait()
	s.clusters.close()
}
