package adminclient

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Client sends requests the way Java's admin client does: every call has a deadline, and an error
// names the call that failed. The name parameter of its methods is that call name.
type Client struct {
	*connection.Client
	Timeout time.Duration // deadline of each call, including its retries
	Only    *kgo.Broker   // if set, all calls go to this node
}

// DefaultAPITimeout is the default of default.api.timeout.ms.
const DefaultAPITimeout = 60 * time.Second

// New creates a client for a comma-separated list of host:port addresses. It adds bootstrap.servers
// and a default client.id to props and returns an error if a property is invalid. Like Java's client,
// it connects on first use. The caller must close it.
func New(env *process.Env, props connection.Props, bootstrap string, opts ...kgo.Opt) (*Client, error) {
	props["bootstrap.servers"] = bootstrap
	props.OrDefault("client.id", "adminclient-1")

	timeout, err := props.Millis("default.api.timeout.ms", DefaultAPITimeout)
	if err != nil {
		return nil, creationFailed(err)
	}

	conn, err := connection.New(env, "AdminClient", props, opts...)
	if err != nil {
		return nil, creationFailed(err)
	}
	return &Client{Client: conn, Timeout: timeout}, nil
}

// creationFailed returns the error for an admin client that could not be created, with Java's message on the first line
// and the cause on the second.
func creationFailed(cause error) error {
	return &java.Exception{Class: "org.apache.kafka.common.KafkaException",
		Text: "Failed to create new KafkaAdminClient\n" + cause.Error(), Cause: cause}
}

// Retry retries a call until it succeeds, fails with a non-retriable error or times out. Like Java's admin client, it
// retries while a coordinator is moving, loading or not yet created. It also retries while no broker is reachable,
// because scripts often start tools together with their brokers.
func (a *Client) Retry(name string, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), a.Timeout)
	defer cancel()

	backoff := sched.Backoff{Min: 100 * time.Millisecond, Max: time.Second}
	for {
		err := try(ctx)
		if err == nil {
			return nil
		}

		again := isRetriable(err) || (!a.Connected.Load() && kgo.IsRetryableBrokerErr(err))
		if !again || sched.Sleep(ctx, backoff.Next()) != nil {
			return a.explain(ctx, name, err)
		}
	}
}

// isRetriable reports whether err is a retriable Kafka error or a failure to connect.
func isRetriable(err error) bool {
	// Kafka returns this error while it aborts the transaction of a fenced producer. It is retriable in Java, but not in franz-go.
	if errors.Is(err, kerr.ConcurrentTransactions) {
		return true
	}

	var kafkaErr *kerr.Error
	var network *net.OpError
	return (errors.As(err, &kafkaErr) && kafkaErr.Retriable) || (errors.As(err, &network) && network.Op == "dial")
}

// Send sends a request once, to a.Only if that is set. Use it within Retry.
func (a *Client) Send(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if a.Only != nil {
		return a.Only.RetriableRequest(ctx, req)
	}
	return a.Request(ctx, req)
}

// Call sends a request with retries and returns the response, which must be of type R. The caller
// checks the error codes in the response.
func Call[R kmsg.Response](a *Client, name string, req kmsg.Request) (R, error) {
	var resp R
	err := a.Retry(name, func(ctx context.Context) error {
		r, err := a.Send(ctx, req)
		if err == nil {
			resp = r.(R)
		}
		return err
	})
	return resp, err
}

// CallEach sends a request that the client library shards across several brokers. Once all responses have arrived, it
// passes them to each, one at a time. If any shard fails, the whole call fails.
func CallEach[R kmsg.Response](a *Client, name string, req kmsg.Request, each func(kgo.BrokerMetadata, R)) error {
	var shards []kgo.ResponseShard
	err := a.Retry(name, func(ctx context.Context) error {
		shards = a.RequestSharded(ctx, req)
		for _, shard := range shards {
			if shard.Err != nil {
				return shard.Err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, shard := range shards {
		each(shard.Meta, shard.Resp.(R))
	}
	return nil
}

// CoordinatorCall returns the name of a group coordinator call for use in error messages. Until a broker has responded,
// Java's message attributes the failure to FindCoordinator.
func (a *Client) CoordinatorCall(name string) string {
	if a.Connected.Load() {
		return name
	}
	return name + "(api=FIND_COORDINATOR)"
}

// explain converts the error of a failed call to the exception that Java's client would throw.
func (a *Client) explain(ctx context.Context, name string, err error) error {
	if own, ok := errors.AsType[*java.Exception](err); ok && own.Code == wire.None {
		return own // drop the library's wrapping
	}
	if brokerErr, ok := java.AsBrokerError(err); ok {
		return brokerErr
	}

	// The library does not export the errors for requests that a broker does not support.
	if text := err.Error(); strings.Contains(text, "broker is too old") || strings.Contains(text, "request key is unknown") {
		return &java.Exception{
			Class: java.ErrorsPackage + "UnsupportedVersionException", Text: "The broker does not support " + name,
			Code: wire.UnsupportedVersion, Cause: err,
		}
	}

	if !a.Connected.Load() {
		return java.TimedOut("Timed out waiting for a node assignment. Call: " + name)
	}
	if ctx.Err() == nil && !errors.Is(err, context.DeadlineExceeded) {
		return &java.Exception{Class: java.ErrorsPackage + "DisconnectException", Text: err.Error(), Cause: err}
	}

	// The message has the form of Java's. Its times are derived from the current time, and the attempts are not counted.
	now := a.Env.Now().UnixMilli()
	return java.TimedOut(fmt.Sprintf("Call(callName=%s, deadlineMs=%d, tries=1, nextAllowedTryMs=%d) timed out at %d after 1 attempt(s)",
		name, now, now+100, now))
}

// IsUnsupported reports whether err means that the cluster does not support the request.
func IsUnsupported(err error) bool { return java.HasCode(err, wire.UnsupportedVersion) }

// ForNode returns a client that sends all requests to one node. It shares the connections of a, so
// only a must be closed.
func (a *Client) ForNode(node *kgo.Broker) *Client {
	return &Client{Client: a.Client, Timeout: a.Timeout, Only: node}
}

// WithTimeout returns a client whose calls take at most the given time. It shares the connections of a.
func (a *Client) WithTimeout(limit time.Duration) *Client {
	return &Client{Client: a.Client, Timeout: min(a.Timeout, limit), Only: a.Only}
}
