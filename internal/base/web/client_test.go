package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// handlerTransport serves requests without a network.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	h(recorder, r)
	return recorder.Result(), nil
}

func TestStatus429IsRetriedWithinTheDeadline(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, retryAfter  string
		rejections        int
		timeout, deadline time.Duration
		streamed          bool
		want              string
	}{
		{name: "seconds", retryAfter: "3", rejections: 2, want: "200 after [0s 3s 6s]"},
		{name: "date", retryAfter: "Sat, 01 Jan 2000 00:00:07 GMT", rejections: 1, want: "200 after [0s 7s]"},
		{name: "past date", retryAfter: "Fri, 31 Dec 1999 00:00:00 GMT", rejections: 1, want: "200 after [0s 100ms]"},
		{name: "zero", retryAfter: "0", rejections: 2, want: "200 after [0s 100ms 300ms]"},
		{name: "invalid", retryAfter: "-5", rejections: 1, want: "200 after [0s 100ms]"},
		{name: "absent", rejections: 99, want: "429 after [0s 100ms 300ms 700ms 1.5s 3.1s]"},
		{name: "huge", retryAfter: "99999999999999999999999", rejections: 1, want: "429 after [0s]"},
		{name: "client's timeout", retryAfter: "4", rejections: 99, timeout: 10 * time.Second, want: "429 after [0s 4s 8s]"},
		{name: "deadline", retryAfter: "4", rejections: 99, timeout: time.Hour, deadline: 5 * time.Second, want: "429 after [0s 4s]"},
		{name: "no deadline", retryAfter: "25", rejections: 99, want: "429 after [0s 25s 50s]"},
		{name: "body that cannot be repeated", retryAfter: "1", rejections: 1, streamed: true, want: "429 after [0s]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			var times []time.Duration
			server := handlerTransport(func(w http.ResponseWriter, r *http.Request) {
				if body, _ := io.ReadAll(r.Body); string(body) != "change" {
					t.Errorf("%s: got the body %q", tc.name, body)
				}
				if times = append(times, time.Since(start)); len(times) <= tc.rejections {
					w.Header().Set("Retry-After", tc.retryAfter)
					w.WriteHeader(http.StatusTooManyRequests)
				}
			})

			ctx := t.Context()
			if tc.deadline > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, tc.deadline)
				defer cancel()
			}
			var body io.Reader = strings.NewReader("change")
			if tc.streamed {
				body = io.NopCloser(body)
			}
			req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost", body)
			resp, err := NewClient(server, tc.timeout, RefuseRedirects).Do(req)
			if err != nil {
				t.Fatalf("%s: %v", tc.name, err)
			}
			defer resp.Body.Close()

			if got := fmt.Sprint(resp.StatusCode, " after ", times); got != tc.want {
				t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
			}
			if late := time.Since(start) - times[len(times)-1]; late > 0 {
				t.Errorf("%s: the response was held for %v", tc.name, late)
			}
		})
	}
}

// statusOf returns the status of a request without a body.
func statusOf(ctx context.Context, client *http.Client, method, path string) (int, error) {
	req, _ := http.NewRequestWithContext(ctx, method, "http://localhost"+path, http.NoBody)
	resp, err := client.Do(req)
	if err != nil {
		return 0, err
	}
	return resp.StatusCode, resp.Body.Close()
}

func TestCancelingEndsThePauseAfter429(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		client := NewClient(handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "30")
			w.WriteHeader(http.StatusTooManyRequests)
		}), 0, FollowReads)

		start := time.Now()
		if _, err := statusOf(ctx, client, http.MethodGet, "/"); !errors.Is(err, context.Canceled) || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want a cancellation after 1s", err, time.Since(start))
		}
	})
}

func TestRequestWithNoBodyIsRetried(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		client := NewClient(handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
			if time.Since(start) == 0 {
				w.WriteHeader(http.StatusTooManyRequests)
			}
		}), 0, FollowReads)
		if status, err := statusOf(t.Context(), client, http.MethodGet, "/"); status != http.StatusOK {
			t.Errorf("got %d, %v", status, err)
		}
	})
}

func TestOnlyReadsFollowRedirects(t *testing.T) {
	t.Parallel()
	for _, code := range []int{301, 302, 303, 307, 308} {
		server := handlerTransport(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/new" {
				http.Redirect(w, r, strings.Replace(r.URL.Path, "old", "new", 1), code)
			}
		})
		following, refusing := NewClient(server, 0, FollowReads), NewClient(server, 0, RefuseRedirects)

		for method, want := range map[string]int{"GET": 200, "HEAD": 200, "POST": 0, "PUT": 0, "PATCH": 0, "DELETE": 0} {
			if got, err := statusOf(t.Context(), following, method, "/old"); got != want {
				t.Errorf("FollowReads, %s, %d: got %d, %v; want %d", method, code, got, err, want)
			}
			if got, err := statusOf(t.Context(), refusing, method, "/old"); got != code {
				t.Errorf("RefuseRedirects, %s, %d: got %d, %v", method, code, got, err)
			}
		}
		if _, err := statusOf(t.Context(), following, http.MethodGet, "/loop"); err == nil {
			t.Errorf("a loop of %d succeeded", code)
		}
	}
}
