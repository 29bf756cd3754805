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
	"time"
)

// Post returns a handler that posts each job to an http or https URL. It follows no redirects and uses no proxy.
func Post(address string, header http.Header) (Handler, error) {
	target, err := url.Parse(address)
	if err != nil || target.Hostname() == "" || (target.Scheme != "http" && target.Scheme != "https") {
		return nil, errors.New("expected a URL such as http://localhost:3000/jobs") // err would quote a password
	}

	template := &http.Request{Method: http.MethodPost, URL: target, Host: header.Get("Host"), Header: header}
	if header.Get("Content-Type") == "" {
		header.Set("Content-Type", "application/json")
	}
	if target.User != nil {
		password, _ := target.User.Password()
		template.SetBasicAuth(target.User.Username(), password)
	}

	// Each call has its own connection. If a reused one broke, it would be unknown whether the handler had closed it before it got the job.
	const connectTimeout = 10 * time.Second
	transport := &http.Transport{
		DisableKeepAlives: true, DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout,
	}

	return func(ctx context.Context, job []byte) error {
		connected := false
		req := template.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			GotConn: func(httptrace.GotConnInfo) { connected = true },
		}))
		req.Body, req.ContentLength = io.NopCloser(bytes.NewReader(job)), int64(len(job))

		resp, err := transport.RoundTrip(req)
		switch {
		case err == nil:
			defer resp.Body.Close()
			return resultOf(resp)
		case connected:
			return errBroken
		}
		return outage{fmt.Errorf("failed to connect to the handler: %w", err)}
	}, nil
}

// errBroken replaces the errors of package http, which can quote a response that echoes the job.
var errBroken = errors.New("the connection to the handler broke, or its response was invalid")

func resultOf(resp *http.Response) error {
	status := resp.StatusCode
	err := fmt.Errorf("the handler responded with status %d", status)
	switch {
	case status/100 == 2:
		// A handler may send the status before it has done its work.
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			return errBroken
		}
		return nil
	case status == http.StatusUnprocessableEntity:
		return rejection{err}
	case status/100 == 3, status == http.StatusUnauthorized, status == http.StatusTooManyRequests, status == http.StatusServiceUnavailable:
		return outage{err}
	}
	return err
}
