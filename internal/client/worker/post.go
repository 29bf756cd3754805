package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	connectTimeout = 10 * time.Second
	// noConnection is the reason if the handler has certainly not got the job.
	noConnection = "no connection"
)

// Post returns a handler that posts each job to an http or https URL. It follows no redirects and uses no proxy. header returns a new
// copy of the headers for each call.
func Post(address string, header func() http.Header) (Handler, error) {
	target, err := url.Parse(address)
	if err != nil || target.Hostname() == "" || (target.Scheme != "http" && target.Scheme != "https") {
		return nil, errors.New("expected a URL such as http://localhost:3000/jobs") // err would quote a password
	}

	// Each call has its own connection. If a reused one broke, it would be unknown whether the handler had closed it before it got the job.
	transport := &http.Transport{DisableKeepAlives: true, DialContext: dialHandler, TLSHandshakeTimeout: connectTimeout}

	return func(ctx context.Context, job []byte) error {
		connected := false
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected = true }})
		resp, err := transport.RoundTrip(newRequest(target, header(), job).WithContext(ctx))
		switch {
		case err == nil:
			defer resp.Body.Close()
			return resultOf(resp)
		case !connected:
			return &fault{error: fmt.Errorf("failed to connect to the handler: %w", err), blame: unavailable, reason: noConnection}
		case isAlert(err):
			err = errors.New("the handler responded with a TLS alert; check that the URL has https, and that it needs no client certificate")
			return &fault{error: err, blame: unavailable, reason: "TLS alert"}
		}
		return brokenConnection()
	}, nil
}

func newRequest(target *url.URL, header http.Header, job []byte) *http.Request {
	req := &http.Request{
		Method: http.MethodPost, URL: target, Host: header.Get("Host"), Header: header,
		Body: io.NopCloser(bytes.NewReader(job)), ContentLength: int64(len(job)),
	}
	if header.Get("Content-Type") == "" {
		header.Set("Content-Type", "application/json")
	}
	if target.User != nil {
		password, _ := target.User.Password()
		req.SetBasicAuth(target.User.Username(), password)
	}
	return req
}

func dialHandler(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return readerDecides{conn}, nil
}

// readerDecides hides the errors of writes. A handler may respond and close before it has read a large job, and package http would report
// the failed write instead of that response. If there is none, the read fails too.
type readerDecides struct{ net.Conn }

func (c readerDecides) Write(b []byte) (int, error) {
	_, _ = c.Conn.Write(b)
	return len(b), nil
}

// isAlert reports whether the peer has sent a TLS alert after the handshake, or in response to plain HTTP. Neither error has a type.
func isAlert(err error) bool {
	return strings.Contains(err.Error(), "remote error: tls:") || strings.Contains(err.Error(), `"\x15\x03`)
}

// brokenConnection replaces the errors of package http, which can quote a response that echoes the job.
func brokenConnection() error {
	return &fault{error: errors.New("the connection to the handler broke, or its response was invalid"), reason: "broken connection"}
}

func resultOf(resp *http.Response) error {
	status := resp.StatusCode
	if status/100 == 2 {
		// A handler may send the status before it has done its work.
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			return brokenConnection()
		}
		return nil
	}

	f := &fault{reason: fmt.Sprint("status ", status), retryAfter: max(web.RetryAfterUpTo(resp, wire.MaxRetryAfter), 0)}
	f.error = errors.New("the handler responded with " + f.reason)
	switch status {
	case http.StatusUnprocessableEntity:
		f.blame = jobRejected
	case http.StatusUnauthorized, http.StatusServiceUnavailable:
		f.blame = unavailable
	case http.StatusTooManyRequests:
		f.blame = notAtFault
	case http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusBadGateway:
		f.blame = doubtful
	}

	if status/100 == 3 {
		f.blame = unavailable
		if to, err := resp.Location(); err == nil { // its query and its user may be secret
			f.error = fmt.Errorf("%w, and redirects to %s", f.error, wording.Clip(to.Host+to.EscapedPath(), 200))
		}
	}
	return f
}
