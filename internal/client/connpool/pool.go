package connpool

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// Options says how to reach a cluster and log in to it.
type Options struct {
	Name      string   // for error messages
	Bootstrap []string // host:port
	// Properties holds Java client properties, such as security.protocol. See VisitorSecurity for those that are not FromOperator.
	Properties   map[string]string
	FromOperator bool
	// Security, if set, replaces Properties with ready-made client options.
	Security []kgo.Opt
	// Login holds the credentials, unless Properties contains them.
	Login *Login
	// OnSalt is that of clientsecurity.Login, for Login.
	OnSalt func(salt string)
	// Dial connects to a broker. If it is nil, the default dialer is used.
	Dial DialFunc
}

// Pool holds the Kafka clients of one principal for one cluster. It is safe for concurrent use.
type Pool struct {
	Client        *kgo.Client
	Admin         *kadm.Client
	ClientOptions []kgo.Opt // for creating additional clients
	Producers     *records.Producers
	DialTLS       DialFunc // connects to another server with the brokers' TLS settings; nil unless Options.Properties enable TLS
	// HasCredentials reports whether the options' Properties or Login provide a SASL login or a client certificate.
	HasCredentials bool

	search     *kgo.Client // see SearchClient
	searchOnce sync.Once
	direct     directClients
	lastBroker atomic.Pointer[kgo.Broker] // see RequestAny
}

// maxResponseBytes is the maximum size of a response.
const maxResponseBytes = 128 << 20

// Open validates the options and creates the clients, which connect when they are first used.
func Open(opts Options, now func() time.Time) (*Pool, error) {
	security, err := opts.security()
	if err != nil {
		return nil, err
	}

	pool := &Pool{DialTLS: dialer(nil, security.TLS)}
	pool.ClientOptions = append([]kgo.Opt{
		kgo.SeedBrokers(opts.Bootstrap...),
		kgo.ClientID(adminapi.ConsoleClientID),
		kgo.DisableClientMetrics(),
		kgo.DialTimeout(dialTimeout),
		kgo.RequestTimeoutOverhead(3 * time.Second),
		kgo.RetryTimeout(4 * time.Second),
		kgo.RequestRetries(3),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
		kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.ConnIdleTimeout(3 * time.Minute), // keeps connections open between idle polls
		kgo.BrokerMaxReadBytes(maxResponseBytes),
	}, opts.Security...)

	if opts.Login != nil {
		security.Login = opts.Login.settings()
		security.Login.OnSalt = opts.OnSalt
	}
	pool.HasCredentials = security.Login != nil || (security.TLS != nil && security.TLS.Certificate() != nil)
	if security.Login != nil {
		pool.ClientOptions = append(pool.ClientOptions, kgo.SASL(security.Login))
	}
	if dial := dialer(opts.Dial, security.TLS); dial != nil {
		pool.ClientOptions = append(pool.ClientOptions, kgo.Dialer(dial))
	}

	if pool.Client, err = kgo.NewClient(append(adminapi.ClientOptions(), pool.ClientOptions...)...); err != nil {
		return nil, fmt.Errorf("failed to create a client for cluster %s: %w", wording.Clip(opts.Name, 100), err)
	}

	pool.Admin = kadm.NewClient(pool.Client)
	pool.Admin.SetTimeoutMillis(10_000)
	pool.direct.byBroker = map[int32]*Direct{}
	pool.Producers = records.NewProducers(pool.ClientOptions, now)
	return pool, nil
}

// Close closes the connections, which interrupts their requests.
func (p *Pool) Close() {
	p.Client.Close()
	p.direct.close()
	p.searchOnce.Do(func() {}) // waits for a client that is being created, and prevents a later one
	if p.search != nil {
		p.search.Close()
	}
	p.Producers.Close()
}

// SearchClient returns the client for lookups by timestamp. These may wait for the object store, and would hold up all other
// requests on their connection.
func (p *Pool) SearchClient() *kgo.Client {
	p.searchOnce.Do(func() { p.search, _ = kgo.NewClient(p.ClientOptions...) }) // Open has validated the options
	return cmp.Or(p.search, p.Client)
}

// Broker returns the shared connection to a broker.
func (p *Pool) Broker(id int32) kmsg.Requestor { return retrying{p.Client.Broker(int(id))} }

// retrying is a broker that reconnects if its idle connection has been closed.
type retrying struct{ *kgo.Broker }

// Request implements kmsg.Requestor.
func (b retrying) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	return b.RetriableRequest(ctx, req)
}
