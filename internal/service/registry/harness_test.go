package registry_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// cluster is a real broker in this process.
type cluster struct {
	t       testing.TB
	address string
	client  *kgo.Client
	admin   *kadm.Client
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func startCluster(t testing.TB, settings ...string) *cluster {
	t.Helper()
	cfg := must(config.Load(config.Standalone(), append([]string{
		"listeners=PLAINTEXT://127.0.0.1:0", "log.dirs=" + t.TempDir(), "metrics.listener=none", "console.listener=none",
	}, settings...)))
	n := must(node.Start(t.Context(), cfg, node.Options{Space: diskspace.Fake, Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(func() { n.Close() })
	k := &cluster{t: t, address: n.Address("PLAINTEXT")}
	k.client = must(kgo.NewClient(kgo.SeedBrokers(k.address), kgo.DefaultProduceTopic(registry.Topic), kgo.ProducerLinger(0)))
	k.admin = kadm.NewClient(k.client)
	t.Cleanup(k.client.Close)
	return k
}

// instance is a registry that is called without a network.
type instance struct {
	*registry.Server
	t testing.TB
	// prepare, if set, changes each request.
	prepare func(*http.Request)
}

func (k *cluster) registry(changes ...func(*registry.Options)) *instance {
	o := registry.Options{Client: []kgo.Opt{kgo.SeedBrokers(k.address)}}
	for _, change := range changes {
		change(&o)
	}
	s := must(registry.New(o))
	k.t.Cleanup(s.Close)
	return &instance{Server: s, t: k.t}
}

// asOnKafka hides the Admin API from a registry, so that it cannot reserve IDs.
func asOnKafka(o *registry.Options) {
	o.Client = append(o.Client, kgo.SoftwareNameAndVersion("test", "1"))
}

// do sends a request such as "GET /subjects".
func (r *instance) do(request, body string) (status int, response string) {
	method, path, _ := strings.Cut(request, " ")
	req := httptest.NewRequestWithContext(context.Background(), method, "http://localhost"+path, strings.NewReader(body))
	if r.prepare != nil {
		r.prepare(req)
	}
	w := httptest.NewRecorder()
	r.ServeHTTP(w, req)
	return w.Code, string(must(io.ReadAll(w.Body)))
}

// is checks that a request succeeds with exactly this response.
func (r *instance) is(request, body, want string) {
	r.t.Helper()
	if status, got := r.do(request, body); status/100 != 2 || got != want {
		r.t.Errorf("%s: got %d %.500s, want %s", request, status, got, want)
	}
}

// has checks that a request succeeds with a response that contains all parts, and returns the response.
func (r *instance) has(request, body string, parts ...string) string {
	r.t.Helper()
	status, got := r.do(request, body)
	if status != http.StatusOK {
		r.t.Fatalf("%s: got %d %.500s", request, status, got)
	}
	for _, part := range parts {
		if !strings.Contains(got, part) {
			r.t.Errorf("%s: got %.500s, want %s in it", request, got, part)
		}
	}
	return got
}

// fails checks that a request fails with an error code, the matching status, and a message that contains all parts.
func (r *instance) fails(request, body string, code int, parts ...string) {
	r.t.Helper()
	status, got := r.do(request, body)
	var e struct {
		Code    int `json:"error_code"`
		Message string
	}
	if err := json.Unmarshal([]byte(got), &e); err != nil {
		r.t.Errorf("%.100s: got %d %.500s, want error %d as JSON: %v", request, status, got, code, err)
	} else if e.Code != code {
		r.t.Errorf("%.100s: got %d %.500s, want error %d", request, status, got, code)
	} else if !strings.HasPrefix(fmt.Sprint(code), fmt.Sprint(status)) {
		r.t.Errorf("%.100s: HTTP status %d does not match error %d", request, status, code)
	}
	for _, part := range parts {
		if !strings.Contains(e.Message, part) {
			r.t.Errorf("%.100s: got %.500s, want %s in it", request, got, part)
		}
	}
}

// register registers a schema and checks its version and ID.
func (r *instance) register(subject, body string, version, id int) {
	r.t.Helper()
	r.has("POST /subjects/"+subject+"/versions", body, fmt.Sprintf(`"version":%d,"id":%d,`, version, id))
}

func (r *instance) purge(subject string) {
	r.t.Helper()
	r.has("DELETE /subjects/"+subject, "")
	r.has("DELETE /subjects/"+subject+"?permanent=true", "")
}

func quote(text string) string { return string(must(json.Marshal(text))) }

// body returns a request body with a schema and further members.
func body(schema string, members ...string) string {
	return "{" + strings.Join(append(members, `"schema":`+quote(schema)), ",") + "}"
}

// record returns an Avro record with int fields. A name that ends in ? has a default.
func record(fields ...string) string {
	var list []string
	for _, field := range fields {
		if name, optional := strings.CutSuffix(field, "?"); optional {
			list = append(list, `{"name":"`+name+`","type":"int","default":0}`)
		} else {
			list = append(list, `{"name":"`+name+`","type":"int"}`)
		}
	}
	return `{"type":"record","name":"R","fields":[` + strings.Join(list, ",") + `]}`
}

func avro(fields ...string) string { return body(record(fields...)) }
