package schemaclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"runtime/debug"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Options configure a Client. URLs and Now are required.
type Options struct {
	// URLs are the registry's servers, which are tried in order. They may contain credentials.
	URLs []string
	// Login, if not nil, is sent with HTTP Basic authentication. BearerToken takes precedence.
	Login       *url.Userinfo
	BearerToken string
	// TLS has the trust store and the key store for https URLs. If it is nil, the system's authorities are trusted.
	TLS *auth.TLS
	// Transport, if not nil, sends the requests and is responsible for TLS.
	Transport http.RoundTripper
	// Timeout limits a request to one server, including its retries after status 429.
	Timeout time.Duration
	// UserAgent defaults to brolga.
	UserAgent string
	// CacheBytes limits the cached schemas, and defaults to 32 MiB.
	CacheBytes int
	// Parsing, if not nil, is shared with other clients, so that only one of them parses a schema at a time.
	Parsing *sync.Mutex
	Now     func() time.Time
}

// New returns a client. It does not connect.
func New(options Options) (*Client, error) {
	var urls, hosts []string
	for _, text := range options.URLs {
		u, ok := web.ParseURL(text)
		if !ok {
			return nil, errors.New("invalid schema registry URL: expected http[s]://host:port")
		}
		urls = append(urls, u.String()) // package sr recognizes only schemes in lower case
		hosts = append(hosts, u.Hostname())
	}

	if options.Transport == nil && options.TLS != nil {
		t := tlsTransport{settings: options.TLS, byHost: map[string]*http.Transport{}}
		for _, host := range hosts {
			t.byHost[host] = t.forHost(host)
		}
		options.Transport = t
	}

	// A negative argument only reads the memory limit.
	transport := Limit(options.Transport, min(256<<20, debug.SetMemoryLimit(-1)/16)) // the tools list all schemas
	opts := []sr.ClientOpt{
		sr.URLs(urls...), sr.UserAgent(cmp.Or(options.UserAgent, "brolga")), sr.BearerToken(options.BearerToken),
		sr.HTTPClient(web.NewClient(transport, options.Timeout, web.FollowReads)), sr.PreReq(setCacheControl),
	}
	if options.Login != nil {
		password, _ := options.Login.Password()
		opts = append(opts, sr.BasicAuth(options.Login.Username(), password))
	}

	rest, err := sr.NewClient(opts...)
	if err != nil {
		return nil, fmt.Errorf("failed to create the schema registry client: %w", err)
	}
	return &Client{
		Client:     rest,
		now:        options.Now,
		cache:      map[cacheKey]cacheEntry{},
		cacheLimit: cmp.Or(options.CacheBytes, maxCacheBytes),
		parsing:    cmp.Or(options.Parsing, new(sync.Mutex)),
	}, nil
}

// Limit bounds the responses of a schema registry. next may be nil.
func Limit(next http.RoundTripper, maxBytes int64) http.RoundTripper {
	return web.LimitedTransport{Next: next, MaxBytes: maxBytes, System: "the schema registry", Advice: "check its URL"}
}

type currentKey struct{}

// RequireCurrent returns a context in which reads fail if the registry cannot catch up with its topic. By default, it responds
// with what it has, which keeps serializers working.
func RequireCurrent(ctx context.Context) context.Context {
	return context.WithValue(ctx, currentKey{}, true)
}

func setCacheControl(r *http.Request) error {
	if r.Context().Value(currentKey{}) != nil {
		r.Header.Set("Cache-Control", "max-age=0")
	}
	return nil
}

// tlsTransport has one transport per host, because the host whose certificate is expected is part of a TLS configuration. It
// cannot be taken from the handshake, which omits IP addresses, or from the dialed address, which may be a proxy's.
type tlsTransport struct {
	settings *auth.TLS
	byHost   map[string]*http.Transport // not modified after New
}

func (t tlsTransport) forHost(host string) *http.Transport {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = t.settings.Client(host)
	return transport
}

// RoundTrip implements http.RoundTripper.
func (t tlsTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	transport := t.byHost[r.URL.Hostname()]
	if transport == nil { // the target of a redirect
		transport = t.forHost(r.URL.Hostname())
		transport.DisableKeepAlives = true
	}
	return transport.RoundTrip(r)
}

// IsOutage reports whether an error of a Client means that the registry is unreachable, is overloaded or rejects the credentials.
// Any other error, such as a denied subject or a schema that cannot be parsed, says nothing about requests for other schemas.
func IsOutage(err error) bool {
	if e, ok := errors.AsType[*sr.ResponseError](err); ok {
		// A registry responds with 500 if it cannot process one stored schema.
		return e.StatusCode > http.StatusInternalServerError || e.StatusCode == http.StatusTooManyRequests ||
			e.StatusCode == http.StatusRequestTimeout || e.StatusCode == http.StatusUnauthorized
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Op != "parse" // a JSON Schema can contain an invalid URL
	}
	_, isNetwork := errors.AsType[net.Error](err)
	return isNetwork
}
