package web

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
)

// LimitedTransport limits the response bodies of another system. Reading one that is too large fails, so a part is never mistaken
// for the whole. Error responses are limited too.
type LimitedTransport struct {
	// Next is http.DefaultTransport if nil.
	Next http.RoundTripper
	// MaxBytes limits a body after decompression. A body may also have only one JSON value for every 16 of these bytes, because a
	// decoded value can be much larger than its text. A successful response to a request for a range is not limited.
	MaxBytes int64
	// System names the server in the error, and Advice says what to do.
	System, Advice string
}

// RoundTrip implements http.RoundTripper.
func (t LimitedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := cmp.Or(t.Next, http.DefaultTransport).RoundTrip(req)
	if err != nil {
		return resp, err
	}

	successfulRange := req.Header.Get("Range") != "" && resp.StatusCode < http.StatusMultipleChoices
	if !successfulRange {
		resp.Body = &limitedBody{ReadCloser: resp.Body, limit: t}
	}
	return resp, nil
}

// limitedBody is a response body that fails once it has exceeded a limit of its transport.
type limitedBody struct {
	io.ReadCloser
	limit         LimitedTransport
	json          jsonCounter
	bytes, values int64 // read so far
}

// Read implements io.Reader.
func (b *limitedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.bytes += int64(n)
	b.values += int64(b.json.count(p[:n]))

	maxBytes, maxValues := b.limit.MaxBytes, b.limit.MaxBytes/16
	if b.bytes > maxBytes || b.values > maxValues {
		return 0, fmt.Errorf("the response of %s exceeds the limit of %d bytes or %d values; %s",
			b.limit.System, maxBytes, maxValues, b.limit.Advice)
	}
	return n, err
}
