package worker

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/codec"
)

func TestFailingRegistryIsAnOutage(t *testing.T) {
	t.Parallel()
	const sizeOfALong, longer = "\x00\x00\x00\x00\x07\x04hi", "\x00\x00\x00\x00\x07\x0ahello"
	for _, c := range []struct{ path, value string }{
		{"/schemas/ids/7", longer}, {"/schemas/ids/7", sizeOfALong}, {"/schemas/ids/7/versions", sizeOfALong},
	} {
		for _, status := range []int{403, 500, 503} {
			var healthy atomic.Bool
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.URL.Path == c.path && !healthy.Load():
					w.WriteHeader(status)
					fmt.Fprintf(w, `{"error_code":%d01,"message":"no"}`, status)
				case strings.HasSuffix(r.URL.Path, "/versions"):
					fmt.Fprint(w, `[{"subject":"jobs-value","version":1}]`)
				default:
					fmt.Fprint(w, `{"schema":"\"string\""}`)
				}
			}))
			t.Cleanup(server.Close)
			// The registry's client remembers a denial for a while.
			now := func() time.Time {
				if healthy.Load() {
					return time.Now().Add(time.Minute)
				}
				return time.Now()
			}
			jobs := &jobEncoder{pool: &pool{registry: registryFinder{find: func() (*codec.Registry, error) {
				return codec.Open(t.Context(), codec.Config{URLs: []string{server.URL}}, nil, nil, now)
			}}}}
			record := &kgo.Record{Topic: "jobs", Value: []byte(c.value)}

			job, err := jobs.encode(record, 1)
			if status == http.StatusForbidden && c.value == sizeOfALong {
				if !strings.Contains(string(job), "117729385") {
					t.Errorf("%q: got %s, %v, want a long, because the schema belongs to another topic", c, job, err)
				}
				continue
			}
			if verdict(err) != "outage" {
				t.Fatalf("%q, status %d: got %s, %v, want an outage", c, status, job, err)
			}
			if names := strings.Contains(err.Error(), "You need DESCRIBE"); names != (status == http.StatusForbidden) {
				t.Errorf("%q, status %d: the error is %v", c, status, err)
			}

			healthy.Store(true)
			if job, err = jobs.encode(record, 1); !strings.Contains(string(job), c.value[6:]) {
				t.Errorf("%q, after status %d: got %s, %v", c, status, job, err)
			}
		}
	}
}
