package manage

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records/schemas"
	"github.com/brolga-io/brolga/internal/schema/schemaclient"
)

// ClientOptions configure a Client.
type ClientOptions struct {
	// Kafka has the seed brokers, the client ID and the security settings.
	Kafka []kgo.Opt
	// Registry returns the schema registry. It is called at most once, when a schema is first needed.
	Registry func() (*schemaclient.Client, error)
	// Timeout limits each operation, except for those that stream records, in which it limits the wait for progress.
	Timeout time.Duration
	Now     func() time.Time
}

// Client runs the console's operations for a command, without a server. Unlike a page, an operation requests what it needs
// when it is called, has no limit on the size of its result, and does not pass off a partial result as complete. Errors are
// messages for the user. A Client is not safe for concurrent use.
type Client struct {
	// DryRun makes the operations validate and describe their changes without making them.
	DryRun bool

	ctx      context.Context
	k        *Cluster
	timeout  time.Duration
	registry func() (*schemas.Registry, error)
}

// NewClient returns a client without sending a request. Its operations end when ctx is canceled.
func NewClient(ctx context.Context, o ClientOptions) (*Client, error) {
	// The console gives up quickly, because it polls again. A command has only one attempt.
	patient := []kgo.Opt{
		kgo.DialTimeout(10 * time.Second), kgo.RequestTimeoutOverhead(10 * time.Second),
		kgo.RequestRetries(math.MaxInt32), kgo.RetryTimeout(o.Timeout / 4),
	}
	k, err := sampler.OpenManual(sampler.Options{Security: slices.Concat(o.Kafka, patient)}, o.Now)
	if err != nil {
		return nil, err
	}
	cl := &Client{ctx: ctx, k: NewCluster(k, nil), timeout: o.Timeout}
	cl.registry = sync.OnceValues(func() (*schemas.Registry, error) {
		client, err := o.Registry()
		if err != nil {
			return nil, err
		}
		return schemas.FromClient(ctx, client, o.Now), nil
	})
	return cl, nil
}

// Kafka returns the connection, for requests that are not operations of the console.
func (cl *Client) Kafka() *kgo.Client { return cl.k.Client }

// Close closes the connections.
func (cl *Client) Close() { cl.k.Close() }

// operation returns an operation without a timeout.
func (cl *Client) operation(t Target) *Operation {
	return &Operation{Context: cl.ctx, Cluster: cl.k, DryRun: cl.DryRun, Target: t, Log: cl.k.Log}
}

// invoke loads the group or the topic of the target, and calls run within the timeout.
func invoke[R any](cl *Client, t Target, run func(*Operation) (R, error)) (result R, err error) {
	ctx, cancel := context.WithTimeout(cl.ctx, cl.timeout)
	defer cancel()
	c := cl.operation(t)
	c.Context = ctx
	switch {
	case t.group != "":
		_, err = cl.loadGroups(c, t.group)
	case t.topic != "":
		_, err = cl.k.LoadTopics(c, t.topic)
	}
	if err == nil {
		result, err = run(c)
	}
	return result, c.commandError(err)
}

// CommandError is an error of a Client that the console has an explanation for.
type CommandError struct {
	// Code is the name of a Kafka error, or a code of package failure.
	Code    string
	Message string
}

func (e *CommandError) Error() string { return e.Message }

// commandError words an error for a terminal.
func (c *Operation) commandError(err error) error {
	if err == nil || errors.Is(err, context.Canceled) || errors.As(err, new(*CommandError)) {
		return err
	}
	f, _ := failure.Explain(err)
	if f.Cause != nil {
		return f.Cause
	}
	f = c.Target.nameMissingACL(f)
	return &CommandError{Code: f.Code, Message: strings.TrimSpace(f.Message + " " + cmp.Or(f.CommandHint, f.Hint))}
}
