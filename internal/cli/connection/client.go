package connection

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// Client is a connection to a cluster that logs the same warnings as the Java client of its
// kind.
type Client struct {
	*kgo.Client
	Env  *process.Env
	Name string // prefix of its log lines
	kind string // "AdminClient", "Producer", "Consumer", "ShareConsumer"

	Connected  atomic.Bool        // a connection to some broker has succeeded
	closing    atomic.Bool        // set by Close to suppress connection warnings
	cancel     context.CancelFunc // cancels the context of the library's client
	rejections rejections         // used only by producers
	reconnects reconnects
	// authFailed is canceled, with the cause, when a broker rejects the client's credentials or certificate.
	authFailed context.Context
	failAuth   context.CancelCauseFunc
}

// New creates a client from Java properties and the tool's own options.
func New(env *process.Env, kind string, props Props, opts ...kgo.Opt) (*Client, error) {
	seeds, err := parseBootstrap(env, props["bootstrap.servers"])
	if err != nil {
		return nil, err
	}
	for _, id := range []string{"client.id", "client.rack", "group.id", "group.instance.id", "transactional.id"} {
		if n := len(props[id]); n > math.MaxInt16 {
			return nil, FieldTooLong("The value of "+id, n)
		}
	}

	client := &Client{Env: env, kind: kind, Name: fmt.Sprintf("[%s clientId=%s]", kind, ClientLabel(kind, props))}
	if classes := props["interceptor.classes"]; classes != "" {
		env.Log("WARN", client.Name+" Ignoring interceptor.classes="+classes+", because Java classes cannot be loaded.",
			"org.apache.kafka.common.config.AbstractConfig")
	}

	client.authFailed, client.failAuth = context.WithCancelCause(context.Background())
	security, err := SecurityOptions(props, client.withBackoff)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithCancel(env.UntilGraceExpires())
	client.cancel = cancel
	base := []kgo.Opt{
		kgo.WithContext(ctx),
		kgo.SeedBrokers(seeds...),
		kgo.ClientID(props["client.id"]),
		kgo.WithHooks(client),
		kgo.DisableClientMetrics(),
		// A call is bounded by its deadline, not by a retry count.
		kgo.RequestRetries(math.MaxInt32),
		kgo.RetryTimeout(24 * time.Hour),
		kgo.RetryBackoffFn(reconnectBackoff),
		kgo.MetadataMinAge(100 * time.Millisecond),
		// A hung broker accepts connections but never responds, so move on to another one quickly.
		kgo.RequestTimeoutOverhead(requestTimeout),
		// Docker's proxy accepts connections for a broker that is still starting, and closes them.
		kgo.AlwaysRetryEOF(),
	}

	client.Client, err = kgo.NewClient(append(append(base, security...), opts...)...)
	if err != nil {
		cancel()
		return nil, ConfigError(err.Error())
	}
	return client, nil
}

// requestTimeout is the timeout for requests that have no timeout of their own. Java's 30 seconds would be too long for
// interactive use.
const requestTimeout = 3 * time.Second

// ClientLabel returns the client ID, followed by the group ID for consumers.
func ClientLabel(kind string, props Props) string {
	if group := props["group.id"]; strings.HasSuffix(kind, "Consumer") && group != "" {
		return props["client.id"] + ", groupId=" + group
	}
	return props["client.id"]
}

// OnBrokerConnect logs failed connections like Java's NetworkClient. Admin clients do not warn
// about bootstrap brokers.
func (c *Client) OnBrokerConnect(meta kgo.BrokerMetadata, took time.Duration, conn net.Conn, err error) {
	started := time.Now().Add(-took)
	address := net.JoinHostPort(meta.Host, strconv.Itoa(int(meta.Port)))
	if err == nil {
		c.Connected.Store(true)
		c.reconnects.succeeded(address)
		return
	}

	if c.closing.Load() {
		return
	}

	id, bootstrap := nodeID(meta.NodeID)
	const logger = "org.apache.kafka.clients.NetworkClient"
	if authErr := AuthenticationError(err); authErr != nil {
		defer c.failAuth(authErr)
		c.Env.Log("ERROR", fmt.Sprintf("%s Connection to node %d (%s) failed authentication due to: %s",
			c.Name, id, javaAddress(c.Env.UntilGraceExpires(), meta.Host, meta.Port), authErr.Text), logger)
		return
	}

	if !c.reconnects.failed(address, started) {
		return
	}

	reason := "could not be established. Node may not be available."
	wasReset := errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) // as by a broker that is stopping
	if conn != nil && !wasReset {
		reason = fmt.Sprintf("was accepted, but the peer did not respond like a Kafka broker (%v). It may still be starting, another program "+
			"may be using the port, or security.protocol may not match.", RootCause(err))
	}
	peer := javaAddress(c.Env.UntilGraceExpires(), meta.Host, meta.Port)
	c.Env.Log("WARN", fmt.Sprintf("%s Connection to node %d (%s) %s", c.Name, id, peer, reason), logger)

	if bootstrap && c.kind != "AdminClient" {
		c.Env.Log("WARN", fmt.Sprintf("%s Bootstrap broker %s:%d (id: %d rack: null isFenced: false) disconnected",
			c.Name, meta.Host, meta.Port, id), logger)
	}
}

// AuthenticationError returns the exception for a SASL or TLS authentication failure, or nil if err is not one. err must come from
// connecting, because any java.Exception in its chain is taken for such a failure (see handshakeError).
func AuthenticationError(err error) *java.Exception {
	if authErr, ok := errors.AsType[*java.Exception](err); ok {
		return authErr
	}
	if errors.As(err, new(clientsecurity.CredentialsError)) {
		return &java.Exception{Class: java.ErrorsPackage + "SaslAuthenticationException", Text: err.Error(), Cause: err}
	}

	failed := kerr.SaslAuthenticationFailed
	if !errors.Is(err, failed) {
		return nil
	}
	// The broker's message is available only as part of the library's error text.
	_, reason, _ := strings.Cut(err.Error(), failed.Error()+": ")
	authErr, _ := java.BrokerError(failed.Code, &reason).(*java.Exception)
	return authErr
}

// PollRecords waits for records. If authentication has failed, it returns that error, because the library would retry
// indefinitely.
func (c *Client) PollRecords(ctx context.Context, limit int) kgo.Fetches {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(c.authFailed, cancel)
	defer stop()

	fetches := c.Client.PollRecords(ctx, limit)
	if err := context.Cause(c.authFailed); err != nil && fetches.NumRecords() == 0 {
		return kgo.NewErrFetch(err)
	}
	return fetches
}

// PollFetches is PollRecords without a limit.
func (c *Client) PollFetches(ctx context.Context) kgo.Fetches { return c.PollRecords(ctx, 0) }

// closeTimeout is how long a client may take to leave its group and finish its requests.
const closeTimeout = 3 * time.Second

// Close leaves the consumer group, if there is one, and closes the connections.
func (c *Client) Close() {
	c.closing.Store(true)
	defer time.AfterFunc(closeTimeout, c.cancel).Stop()
	c.Client.CloseAllowingRebalance()
	c.cancel()
}

// nodeID converts the library's IDs for bootstrap brokers, which count up from the smallest
// int32, to Java's, which count down from -1. It also reports whether id is that of a bootstrap broker.
func nodeID(id int32) (int32, bool) {
	if id < 0 {
		return -(id - math.MinInt32) - 1, true
	}
	return id, false
}

// javaAddress formats a socket address like Java: host/ip:port, without the host if the
// address was an IP.
func javaAddress(ctx context.Context, host string, port int32) string {
	if net.ParseIP(host) != nil {
		return fmt.Sprintf("/%s:%d", host, port)
	}
	ip := "<unresolved>"
	if ips, err := net.DefaultResolver.LookupHost(ctx, host); err == nil && len(ips) > 0 {
		ip = ips[0]
	}
	return fmt.Sprintf("%s/%s:%d", host, ip, port)
}
