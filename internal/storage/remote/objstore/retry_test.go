package objstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// breakOff sends half of h's response.
func breakOff(h http.Handler, w http.ResponseWriter, r *http.Request) {
	whole := httptest.NewRecorder()
	h.ServeHTTP(whole, r)
	maps.Copy(w.Header(), whole.Header())
	w.Header().Set("Content-Length", fmt.Sprint(whole.Body.Len()))
	w.WriteHeader(whole.Code)
	w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
}

func TestBrokenResponsesAreRepeated(t *testing.T) {
	t.Parallel()
	h, _ := fakeS3(t)
	var reads atomic.Int32
	s := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("list-type") {
			r.URL.RawQuery += "&max-keys=1"
		}
		if r.Method == http.MethodGet && reads.Add(1)%2 == 1 {
			breakOff(h, w, r)
		} else {
			h.ServeHTTP(w, r)
		}
	}), nil)
	for i := range 4 {
		must(t, s.Put(t.Context(), fmt.Sprint("x/", i), []byte("data")))
	}
	buf := make([]byte, 4)
	must(t, s.Get(t.Context(), "x/0", 0, buf))
	if listed := fmt.Sprint(names(t, s, "x/")); string(buf) != "data" || listed != "[x/0:4 x/1:4 x/2:4 x/3:4]" {
		t.Errorf("read %q and listed %s", buf, listed)
	}
}

func TestRetriesWaitForRetryAfter(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"S3", "Azure"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			var requests atomic.Int32
			throttle := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if requests.Add(1) == 1 {
					w.Header().Set("Retry-After", "1")
					w.WriteHeader(http.StatusTooManyRequests)
				}
			})
			var store Store = serve(t, throttle, nil)
			if kind == "Azure" {
				server := httptest.NewServer(throttle)
				defer server.Close()
				azure, err := NewAzure(AzureOptions{Host: azureHost, Container: "logs", Endpoint: server.URL + "/acct", Key: "a2V5"})
				must(t, err)
				store = azure
			}

			began := time.Now()
			must(t, store.Put(t.Context(), "x", []byte("data")))
			if waited := time.Since(began); waited < time.Second || requests.Load() != 2 {
				t.Errorf("sent %d requests in %v, want two with a second between them", requests.Load(), waited)
			}
		})
	}
}

func TestAbandonedConnectionIsReplaced(t *testing.T) {
	t.Parallel()
	for name, body := range map[string]string{"empty": "", "with a body": "<Error><Code>ClientDisconnected</Code></Error>"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, _ := fakeS3(t)
			var abandoned atomic.Value // the client's address on the first connection
			s := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case abandoned.CompareAndSwap(nil, r.RemoteAddr):
					w.WriteHeader(http.StatusServiceUnavailable)
				case abandoned.Load() == r.RemoteAddr:
					w.WriteHeader(499)
					fmt.Fprint(w, body)
				default:
					h.ServeHTTP(w, r)
				}
			}), nil)
			must(t, s.Put(t.Context(), "x", []byte{1}))
			must(t, s.Get(t.Context(), "x", 0, []byte{0}))
		})
	}
}

func TestWithRetriesOutlastsOnlyTransientErrors(t *testing.T) {
	t.Parallel()
	for name, request := range map[string]func(context.Context, Store) error{
		"put":    func(ctx context.Context, s Store) error { return s.Put(ctx, "x", []byte{1}) },
		"get":    func(ctx context.Context, s Store) error { return s.Get(ctx, "x", 0, []byte{0}) },
		"list":   func(ctx context.Context, s Store) error { return s.List(ctx, "", func(Object) error { return nil }) },
		"delete": func(ctx context.Context, s Store) error { return s.Delete(ctx, "x") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, _ := fakeS3(t)
			var failures, status atomic.Int32
			s := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if failures.Add(-1) >= 0 {
					w.WriteHeader(int(status.Load()))
				} else {
					h.ServeHTTP(w, r)
				}
			}), nil)
			must(t, s.Put(t.Context(), "x", []byte{1}))
			for code, want := range map[int32]error{http.StatusServiceUnavailable: nil, 499: nil, http.StatusForbidden: ErrDenied} {
				failures.Store(httpAttempts)
				status.Store(code)
				if err := request(WithRetries(t.Context()), s); !errors.Is(err, want) {
					t.Errorf("status %d: got %v, want %v", code, err, want)
				}
			}
		})
	}
}

func TestFileErrorsAreRetriedForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := func(ctx context.Context, err error) (n int) {
			retryFile(ctx, func() error { n++; return err })
			return n
		}
		ctx := WithRetries(t.Context())
		if n := attempts(ctx, syscall.ESTALE); n < 10 {
			t.Errorf("got %d attempts for a stale handle, want at least 10", n)
		}
		if n := attempts(ctx, syscall.ENOSPC); n != 1 {
			t.Errorf("got %d attempts for a full disk, want 1", n)
		}
		if n := attempts(t.Context(), syscall.ESTALE); n != 1 {
			t.Errorf("got %d attempts for a stale handle without WithRetries, want 1", n)
		}
	})
}
