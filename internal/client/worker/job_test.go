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
				if !strings.Contains(string(job), "base64") {
					t.Errorf("%q: got %s, %v, want the bytes, because the schema belongs to another topic", c, job, err)
				}
				continue
			}
			if verdict(err) != "throttled" {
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

func TestFormatOfAJobIsNotGuessed(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/schemas/ids/7", "/schemas/ids/8":
			fmt.Fprint(w, `{"schema":"\"string\""}`)
		case "/schemas/ids/7/versions":
			fmt.Fprint(w, `[{"subject":"jobs-value","version":1}]`)
		case "/schemas/ids/8/versions":
			fmt.Fprint(w, `[{"subject":"other-value","version":1}]`)
		default:
			http.Error(w, `{"error_code":40403,"message":"no"}`, http.StatusNotFound)
		}
	}))
	defer server.Close()
	jobs := &jobEncoder{pool: &pool{registry: registryFinder{find: func() (*codec.Registry, error) {
		return codec.Open(t.Context(), codec.Config{URLs: []string{server.URL}}, nil, nil, time.Now)
	}}}}
	check := func(format, value, want string) {
		t.Helper()
		jobs.pool.ValueFormat = format
		job, err := jobs.encode(&kgo.Record{Topic: "jobs", Value: []byte(value)}, 1)
		if got := fmt.Sprint(string(job), err); !strings.Contains(got, want) || strings.Contains(got, "Original") {
			t.Errorf("%q as %q: got %s, want %s", value, format, got, want)
		}
	}

	const binary = `"valueEncoding":"base64"`
	for _, value := range []string{"\x08\x96\x01\x01", "\x08\x96\x01\x12\x03abc", "\x81\xa1a\x01", "\x00\x00\x00\x00\x08\x7fpixels"} {
		check("", value, binary)
	}
	for id := range 40 { // more than a decoder looks up in vain
		check("", fmt.Sprintf("\x00\x00\x00\x18%cftypheic", id), binary)
	}
	check("", `{"a": 1}`, `"value":{"a":1},"headers"`)
	check("", "\x00\x00\x00\x00\x07\x0ahello", `hello`)
	check("", "\x00\x00\x00\x00\x08\x0ahello", `hello`)
	check("", "\x00\x00\x00\x00\x07\x7fhello", "does not match schema 7")
	check("schema", "\x00\x00\x00\x00\x09\x0ahello", "Schema 9 is not in")
	check("long", "\x00\x00\x00\x00\x00\x00\x01\x00", `"value":"256"`)
	check("long", "text", "not in the format long")
	check("string", `{"a": 1}`, `"value":"{\"a\": 1}"`)
	check("base64", "text", `"value":"dGV4dA==",`+binary)
}
