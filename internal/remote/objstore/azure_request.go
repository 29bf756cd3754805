package objstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// azureRequest is a request for a blob or, if it has a query, for the container.
type azureRequest struct {
	method, name string
	query        url.Values
	header       http.Header
	body         []byte
	read         func(*http.Response) error // consumes a successful response; may be nil
}

// do sends a request that transfers n bytes. Each attempt has its own deadline.
func (a *Azure) do(ctx context.Context, verb string, n int, request *azureRequest) error {
	for r := new(retrier); ; {
		attempt, cancel := context.WithTimeoutCause(ctx, deadline(a.timeout, n), ErrTimeout)
		retriable, err := a.send(attempt, request)
		ended := context.Cause(attempt)
		cancel()
		if err == nil {
			return nil
		}
		attempts, period := httpAttempts, retryPeriod
		if ended != nil && !errors.Is(err, ErrNoCredentials) {
			attempts, err = 1, ended
		}
		if !a.responded.Load() {
			period = firstRetryPeriod
		}
		if !retriable || !r.again(ctx, attempts, period) {
			return fmt.Errorf("failed to %s %s/%s: %w", verb, a.URL(), request.name, err)
		}
	}
}

// send makes one attempt, and reports whether another one might succeed.
func (a *Azure) send(ctx context.Context, request *azureRequest) (retriable bool, err error) {
	target := a.container
	if request.query == nil {
		target.Path += "/" + a.prefix + request.name
	}
	target.RawQuery = strings.ReplaceAll(request.query.Encode(), "+", "%20")
	req, err := http.NewRequestWithContext(ctx, request.method, target.String(), bytes.NewReader(request.body))
	if err != nil {
		return false, err
	}
	maps.Copy(req.Header, request.header)
	req.Header.Set("X-Ms-Date", time.Now().UTC().Format(http.TimeFormat))
	req.Header.Set("X-Ms-Version", azureVersion)
	if err := a.authorize(req); err != nil {
		return true, err
	}
	// An http.Client would follow redirects, and put the URL with its SAS token into errors.
	resp, err := limited(a.transport, "the object store").RoundTrip(req)
	if err != nil {
		return true, advised(ErrUnreachable, err.Error(), "check the account in the URL, the endpoint and the network")
	}
	defer resp.Body.Close()
	a.responded.Store(true)
	if resp.StatusCode >= http.StatusMultipleChoices {
		_, _ = io.Copy(io.Discard, resp.Body) // only to reuse the connection
		return transientStatus(resp.StatusCode) || resp.Header.Get("X-Ms-Error-Code") == "Md5Mismatch", azureError(resp)
	}
	if request.read != nil {
		err = request.read(resp)
	}
	return !finalReadError(err), err
}

// azureError classifies a failed request. Only Azure's own code means that an object is missing, because a 404 may also concern
// the container or come from a proxy. The body is omitted, because it may quote a SAS token.
func azureError(resp *http.Response) error {
	code := resp.Header.Get("X-Ms-Error-Code")
	detail := strings.TrimSpace(fmt.Sprintf("HTTP %d %.100s", resp.StatusCode, code))
	switch {
	case code == "BlobNotFound":
		return ErrNotFound
	case code == "BlobAlreadyExists", code == "ConditionNotMet":
		return ErrExists
	case resp.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return ErrShort
	case code == "ContainerNotFound", code == "ContainerBeingDeleted":
		return advised(ErrNoBucket, detail, "create the container or correct the URL")
	case code == "AuthenticationFailed", resp.StatusCode == http.StatusUnauthorized:
		return advised(ErrCredentials, detail, "check this host's clock, and that the key, SAS token or identity is valid for this account")
	case resp.StatusCode == http.StatusForbidden:
		return advised(ErrDenied, detail, "check the key or SAS token (permissions rwdl), the identity's role (Storage Blob Data "+
			"Contributor) and the account's firewall")
	}
	return fmt.Errorf("the server responded with %s", detail)
}

// advisedError is an error that says what to do.
type advisedError struct{ error }

// Unwrap returns the error with its advice.
func (e advisedError) Unwrap() error { return e.error }

func advised(kind error, detail, advice string) error {
	return advisedError{fmt.Errorf("%w (%s); %s", kind, detail, advice)}
}

// HasAdvice reports whether an error of a store already says what to do, in the terms of that store.
func HasAdvice(err error) bool { return errors.As(err, new(advisedError)) }
