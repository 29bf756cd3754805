package objstore

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/web"
)

// Limits on the retries that WithRetries enables.
const (
	// retryPeriod is how long a request is repeated after its first failure.
	retryPeriod = 30 * time.Second
	// firstRetryPeriod applies until the server has responded for the first time, because its address may be mistyped.
	firstRetryPeriod = 5 * time.Second

	minRetryDelay, maxRetryDelay = 50 * time.Millisecond, 2 * time.Second
)

type retriesKey struct{}

// WithRetries returns a context under which a store repeats a request for up to 30 seconds if it fails with a transient
// error. It is for work that would otherwise have to start over, such as a command. Background tasks have their own backoff.
func WithRetries(ctx context.Context) context.Context {
	return context.WithValue(ctx, retriesKey{}, true)
}

// retrier paces the attempts of one request. The zero value is ready to use.
type retrier struct {
	failures int
	since    time.Time // the first failure
}

// waitForRetry is called after a transient failure. If the request should be repeated, it waits and returns true. A request gets
// the given number of attempts, and under WithRetries as many more as begin within the period.
func (r *retrier) waitForRetry(ctx context.Context, attempts int, period time.Duration) bool {
	if r.failures == 0 {
		r.since = time.Now()
	}
	r.failures++
	mayExtend := ctx.Value(retriesKey{}) != nil
	if r.failures >= attempts && (!mayExtend || time.Since(r.since) >= period) {
		return false
	}

	delay := min(minRetryDelay<<min(r.failures-1, 10), maxRetryDelay) // the limit on the shift prevents an overflow
	select {
	case <-time.After(delay):
		return true
	case <-ctx.Done():
		return false
	}
}

// waitForRetry reports whether a request that has ended with err, as the client returned it, should be repeated. If so, it waits first.
func (s *S3) waitForRetry(ctx context.Context, retries *retrier, err error) bool {
	response, rejected := errors.AsType[minio.ErrorResponse](err)
	broken := errors.Is(err, errBrokenResponse) || errors.Is(err, io.ErrUnexpectedEOF)
	if err == nil || rejected || broken {
		s.responded.Store(true)
	}

	// The client makes up to httpAttempts attempts itself, so most failures get further ones only under WithRetries.
	switch {
	case err == nil, finalReadError(err), errors.Is(err, ErrNoCredentials):
		return false
	case response.Code == "ConditionalRequestConflict": // a concurrent write, which may yet fail, so the object need not exist
		return retries.waitForRetry(ctx, httpAttempts, retryPeriod)
	case rejected && !transient(&response):
		return false
	case broken: // the client repeats a request only until the response has begun
		return retries.waitForRetry(ctx, httpAttempts, retryPeriod)
	case !s.responded.Load():
		return retries.waitForRetry(ctx, 1, firstRetryPeriod)
	}
	return retries.waitForRetry(ctx, 1, retryPeriod)
}

// statusClientDisconnected is the nonstandard status of a server that believes that the client has closed the connection.
const statusClientDisconnected = 499

// recoveringTransport gives the retry of a rejected request a chance to succeed.
//
// It stops reusing a connection that the server has abandoned. After an upload has stalled for 30 seconds, MinIO may keep the
// connection open but reject every further request on it. Retries would keep such a connection alive forever.
//
// It also withholds a 429 until its Retry-After has passed or the attempt has timed out, because the S3 client ignores that header.
type recoveringTransport struct{ next *http.Transport }

// RoundTrip implements http.RoundTripper.
func (t recoveringTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(r)
	switch {
	case err != nil:
	case resp.StatusCode == statusClientDisconnected:
		t.next.CloseIdleConnections() // the same stall may have affected the others
	case resp.StatusCode == http.StatusTooManyRequests:
		sched.SleepUnless(r.Context().Done(), web.RetryAfter(resp))
	}
	return resp, err
}

// finalReadError reports whether reading the same successful response again would fail in the same way.
func finalReadError(err error) bool {
	return errors.Is(err, ErrShort) || errors.Is(err, ErrTooLarge) || errors.Is(err, errRangeIgnored)
}

func transientStatus(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusBadGateway,
		http.StatusServiceUnavailable, http.StatusGatewayTimeout, statusClientDisconnected:
		return true
	}
	return false
}

func transient(response *minio.ErrorResponse) bool {
	return transientStatus(response.StatusCode) ||
		slices.Contains([]string{"RequestTimeout", "IncompleteBody", "BadDigest", "OperationAborted", "SlowDown"}, response.Code)
}

// retryFile runs op, and repeats it after the errors from which a network file system can recover.
func retryFile(ctx context.Context, op func() error) error {
	for r := new(retrier); ; {
		err := op()
		errno, _ := errors.AsType[syscall.Errno](err)
		recoverable := errno == syscall.EIO || errno == syscall.ESTALE || errno.Timeout()
		if !recoverable || !r.waitForRetry(ctx, 1, retryPeriod/2) { // ends before the default timeout would hide the error
			return err
		}
	}
}
