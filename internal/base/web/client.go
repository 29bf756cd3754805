package web

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

const (
	maxRedirects = 10
	// maxRetryAfter keeps a mistaken response from silencing a client until it restarts.
	maxRetryAfter = 15 * time.Minute
	// maxRetryTime limits the retries of a request that has no deadline.
	maxRetryTime = time.Minute
	// maxBlindRetries applies to a 429 that asks for no pause. Their pauses add up to three seconds, which outlasts a quota per
	// second, but does not hide a lockout for long.
	maxBlindRetries = 5
)

// NewClient returns a client that retries after status 429. next may be nil. timeout limits a request with its retries, unless it is 0.
// redirects is FollowReads or RefuseRedirects.
func NewClient(next http.RoundTripper, timeout time.Duration, redirects func(*http.Request, []*http.Request) error) *http.Client {
	return &http.Client{Transport: retryingTransport{cmp.Or(next, http.DefaultTransport)}, Timeout: timeout, CheckRedirect: redirects}
}

// RefuseRedirects passes a redirect to the caller as the response.
func RefuseRedirects(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// FollowReads follows the redirects of GET and HEAD, and fails other requests. After status 301, 302 or 303, package http would turn
// them into a GET, whose success would be taken for that of the change.
func FollowReads(_ *http.Request, via []*http.Request) error {
	if method := via[0].Method; method != http.MethodGet && method != http.MethodHead {
		return errors.New("the response is a redirect, which is not followed for " + method + "; configure the final URL")
	}
	if len(via) >= maxRedirects {
		return errors.New("too many redirects")
	}
	return nil
}

// retryingTransport sends a request again after status 429, which means that the server has not processed it.
type retryingTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper. If the next attempt would be too late, it returns the 429 at once, which says more than a
// timeout.
func (t retryingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx := req.Context()
	deadline, ok := ctx.Deadline() // includes the client's timeout
	if !ok {
		deadline = time.Now().Add(maxRetryTime)
	}
	repeatable := req.GetBody != nil || req.Body == nil || req.Body == http.NoBody
	backoff := sched.Backoff{Min: 100 * time.Millisecond, Max: 2 * time.Second}

	for retries := 0; ; retries++ {
		resp, err := t.next.RoundTrip(req)
		if err != nil || resp.StatusCode != http.StatusTooManyRequests || !repeatable {
			return resp, err
		}

		asked := RetryAfter(resp)
		pause := max(asked, backoff.Next())
		if pause >= time.Until(deadline) || (asked <= 0 && retries >= maxBlindRetries) {
			return resp, nil
		}

		resp.Body.Close()
		if err := sched.Sleep(ctx, pause); err != nil {
			return nil, err
		}
		if req.GetBody != nil {
			req = req.Clone(ctx)
			if req.Body, err = req.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}

// RetryAfter returns the pause that a response asks for, as seconds or as a date, up to 15 minutes. It is not positive if there is none.
func RetryAfter(resp *http.Response) time.Duration { return RetryAfterUpTo(resp, maxRetryAfter) }

// RetryAfterUpTo is RetryAfter with another limit.
func RetryAfterUpTo(resp *http.Response, limit time.Duration) time.Duration {
	text := resp.Header.Get("Retry-After")
	if date, err := http.ParseTime(text); err == nil {
		return min(time.Until(date), limit)
	}
	seconds, _ := strconv.ParseUint(text, 10, 32) // 0 if it is invalid, and the largest number if it is out of range
	return min(time.Duration(seconds)*time.Second, limit)
}
