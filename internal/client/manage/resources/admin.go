package resources

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// BatchSize is the largest number of resources that one request should name.
const BatchSize = 500

// Admin changes resources with a client. A method's dryRun parameter makes the cluster validate the change without making it.
type Admin struct {
	Kafka *kgo.Client
	// Timeout limits each request, unless it is 0.
	Timeout time.Duration
	// MaxThrottle is how long Request waits for the throttle of a response to end. The rest counts against the next request's timeout.
	MaxThrottle time.Duration
}

// Risks has a phrase for each way in which a change can destroy records or change access. It is empty for a harmless change.
type Risks []string

// Limit applies the timeout to a context.
func (a Admin) Limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if a.Timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, a.Timeout)
}

// timeoutMillis is how long a broker may wait for the controller.
func (a Admin) timeoutMillis() int32 {
	return int32(cmp.Or(a.Timeout, 10*time.Second).Milliseconds())
}

// Request implements kmsg.Requestor. Unlike kadm, it never returns cached metadata.
func (a Admin) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	limited, cancel := a.Limit(ctx)
	defer cancel()

	resp, err := a.Kafka.Request(limited, req)
	if throttled, ok := resp.(kmsg.ThrottleResponse); ok && err == nil {
		millis, _ := throttled.Throttle()
		sched.SleepUnless(ctx.Done(), min(time.Duration(millis)*time.Millisecond, a.MaxThrottle))
	}

	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("no response to %s: %w", kmsg.NameForKey(req.Key()), err)
	} else if _, closed := errors.AsType[*kgo.ErrFirstReadEOF](err); closed { // the library's message suspects the security settings
		err = fmt.Errorf("the broker closed the connection, but may have executed %s: %w", kmsg.NameForKey(req.Key()), net.ErrClosed)
	}
	return resp, err
}

// Results has the outcome of each change in a request, by the name of its resource. Kafka does not keep the order of the request.
type Results map[string]error

// Of returns nil if the change of a resource has succeeded.
func (r Results) Of(name string) error {
	if err, found := r[name]; found {
		return err
	}
	return errOmitted
}

var errOmitted = errors.New("the response omits a result, so the outcome is unknown")
