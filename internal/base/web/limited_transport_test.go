package web

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
)

func TestLimitedTransportNeverTruncates(t *testing.T) {
	const limit = 1600
	for name, c := range map[string]struct {
		body               string
		status             int
		gzip, ranged, fits bool
	}{
		"at the limit":       {body: strings.Repeat("x", limit), status: 200, fits: true},
		"one byte more":      {body: strings.Repeat("x", limit+1), status: 200},
		"compressed":         {body: strings.Repeat("x", limit+1), status: 200, gzip: true},
		"many values":        {body: strings.Repeat("{},", 51), status: 200},
		"commas in a string": {body: `"\"` + strings.Repeat(",", 500) + `"`, status: 200, fits: true},
		"range":              {body: strings.Repeat("x", limit+1), status: 206, ranged: true, fits: true},
		"error for a range":  {body: strings.Repeat("x", limit+1), status: 500, ranged: true},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			var out io.Writer = w
			if c.gzip {
				w.Header().Set("Content-Encoding", "gzip")
				z := gzip.NewWriter(w)
				defer z.Close()
				out = z
			}
			w.WriteHeader(c.status)
			_, _ = io.WriteString(out, c.body)
		}))
		defer server.Close()
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
		if c.ranged {
			req.Header.Set("Range", "bytes=0-9999")
		}
		resp, err := LimitedTransport{MaxBytes: limit, System: "the server", Advice: "fix it"}.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(iotest.OneByteReader(resp.Body))
		resp.Body.Close()
		const want = "the response of the server exceeds the limit of 1600 bytes or 100 values; fix it"
		switch {
		case !c.fits:
			if err == nil || err.Error() != want {
				t.Errorf("%s: got %v after %d bytes, want the error %q", name, err, len(body), want)
			}
		case err != nil:
			t.Errorf("%s: got %v after %d bytes, want no error", name, err, len(body))
		case string(body) != c.body:
			t.Errorf("%s: got the body %q, want %q", name, body, c.body)
		}
	}
}
