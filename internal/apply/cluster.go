package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/schema/schemaclient"
)

const (
	// defaultTimeout exceeds the time for which a broker waits for a controller by default.
	defaultTimeout = 40 * time.Second
	// batchSize limits the number of resources in one request.
	batchSize = 500
)

// Cluster holds the clients of a cluster.
type Cluster struct {
	// Kafka needs adminapi.ClientOptions to manage roles.
	Kafka *kgo.Client
	// Registry may be nil unless schemas are applied or exported.
	Registry *schemaclient.Client
	// Timeout limits each Kafka request. The default is 40 seconds.
	Timeout time.Duration
}

func (c Cluster) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, cmp.Or(c.Timeout, defaultTimeout))
}

// Request implements kmsg.Requestor. Unlike kadm, it never returns cached metadata.
func (c Cluster) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := c.limit(ctx)
	defer cancel()
	resp, err := c.Kafka.Request(ctx, req)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("no response to %s: %w", kmsg.NameForKey(req.Key()), err)
	} else if _, closed := errors.AsType[*kgo.ErrFirstReadEOF](err); closed { // the library's message suspects the security settings
		err = fmt.Errorf("the broker closed the connection, but may have executed %s: %w", kmsg.NameForKey(req.Key()), net.ErrClosed)
	}
	return resp, err
}

// rejection is an error code with the broker's explanation.
type rejection struct {
	code    *kerr.Error
	message string
}

func (r rejection) Error() string { return r.message + " (" + r.code.Message + ")" }
func (r rejection) Unwrap() error { return r.code }

func brokerError(code int16, message *string) error {
	if code == 0 {
		return nil
	}
	r := rejection{code: kerr.TypedErrorForCode(code)}
	r.message = r.code.Description
	if message != nil && *message != "" {
		r.message = *message
	}
	return r
}

// checkAlter verifies the permission for the requests that have no validate-only mode: those for ACLs, roles and users.
func (c Cluster) checkAlter(ctx context.Context) error {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeClusterAuthorizedOperations = true
	resp, err := req.RequestWith(ctx, c)
	known := err == nil && resp.ErrorCode == 0 && resp.ClusterAuthorizedOperations >= 0 // Kafka before 2.8 cannot tell
	if known && resp.ClusterAuthorizedOperations&(1<<kmsg.ACLOperationAlter) == 0 {
		return brokerError(kerr.ClusterAuthorizationFailed.Code, new("changing ACLs, roles and users requires Alter on the cluster"))
	}
	return nil
}
