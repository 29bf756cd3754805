package httpproxy_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

const (
	v2       = "Content-Type: application/vnd.kafka.v2+json"
	v2JSON   = "Content-Type: application/vnd.kafka.json.v2+json"
	v2Avro   = "Content-Type: application/vnd.kafka.avro.v2+json"
	v3       = "Content-Type: application/json"
	asEvents = "Accept: text/event-stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal[T comparable](t testing.TB, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// fixture is a proxy in front of a cluster with a schema registry.
type fixture struct {
	t       *testing.T
	cluster *embedded.Cluster
	client  *kgo.Client
	admin   *kadm.Client
	proxy   *httpproxy.Server
	url     string
}

// start starts a cluster with a topic t of one partition, and a proxy for it.
func start(t *testing.T, opts ...embedded.Option) *fixture {
	t.Parallel()
	f := &fixture{t: t, cluster: embedded.New(t, append(opts, embedded.WithSchemaRegistry(), embedded.WithTopic("t", 1))...)}
	f.client = f.newClient()
	f.admin = kadm.NewClient(f.client)
	return f.another(httpproxy.Timing{}, nil)
}

func (f *fixture) newClient(opts ...kgo.Opt) *kgo.Client {
	client := must(kgo.NewClient(append(opts, kgo.SeedBrokers(f.cluster.Addrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(10*time.Millisecond))...))
	f.t.Cleanup(client.Close)
	return client
}

func (f *fixture) caller() httpproxy.Caller {
	return httpproxy.Caller{
		Client: []kgo.Opt{kgo.SeedBrokers(f.cluster.Addrs()...)}, Registry: schemaclient.Options{URLs: []string{f.cluster.SchemaRegistryURL()}},
	}
}

// another starts another proxy for the cluster.
func (f fixture) another(timing httpproxy.Timing, change func(*httpproxy.Options)) *fixture {
	o := httpproxy.Options{
		Anonymous:   func(context.Context, netip.Addr) (httpproxy.Caller, error) { return f.caller(), nil },
		PollTimeout: 200 * time.Millisecond, PollBytes: 4 << 20, InstanceTimeout: 5 * time.Minute, OffsetReset: "latest",
		Now: time.Now, Log: slog.New(slog.DiscardHandler),
	}
	if change != nil {
		change(&o)
	}
	if timing.Check == 0 {
		timing.Check = 200 * time.Millisecond
	}
	f.proxy = httpproxy.New(o)
	f.proxy.SetTiming(timing)
	f.url = must(f.proxy.Listen(web.Address{Host: "127.0.0.1", Port: "0"}))
	f.t.Cleanup(func() {
		f.proxy.Close()
		equal(f.t, f.proxy.Reserved(), 0)
	})
	return &f
}

func (f *fixture) createTopic(name string, partitions int32, configs ...string) {
	settings := map[string]*string{}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		settings[key] = &value
	}
	must(f.admin.CreateTopic(f.t.Context(), partitions, -1, settings, name))
	f.await("GET /topics/"+name+"/partitions", 200)
}

// write appends values to a partition, in one batch.
func (f *fixture) write(topic string, partition int32, values ...string) {
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)})
	}
	client := f.newClient() // the topic may have been re-created
	defer client.Close()
	must(0, client.ProduceSync(f.t.Context(), records...).FirstErr())
}

func (f *fixture) deleteRecords(topic string, before int64) {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, before, -1)
	must(0, must(f.admin.DeleteRecords(f.t.Context(), offsets)).Error())
}

func (f *fixture) inject(fault embedded.Fault) *embedded.InjectedFault {
	return must(f.cluster.Inject(fault))
}

// newRequest returns a request such as "GET /topics". Each header is "Name: value".
func (f *fixture) newRequest(request string, body io.Reader, headers ...string) *http.Request {
	method, path, _ := strings.Cut(request, " ")
	ctx, cancel := context.WithTimeout(f.t.Context(), waittest.Timeout)
	f.t.Cleanup(cancel)
	req := must(http.NewRequestWithContext(ctx, method, f.url+path, body))
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		if req.Header.Set(name, value); name == "Host" {
			req.Host = value
		}
	}
	return req
}

type response struct {
	*http.Response
	text string
}

func (r response) get(path string) string { return gjson.Get(r.text, path).String() }

// call sends a request, and checks the exchange against the OpenAPI description.
func (f *fixture) call(request, body string, headers ...string) response {
	f.t.Helper()
	req := f.newRequest(request, strings.NewReader(body), headers...)
	resp := must(http.DefaultClient.Do(req))
	defer resp.Body.Close()
	r := response{resp, string(must(io.ReadAll(resp.Body)))}
	if err := description().check(req, body, r); err != nil {
		f.t.Errorf("%s does not match openapi.json: %v\n%d %.500s", request, err, r.StatusCode, r.text)
	}
	return r
}

// expect is like call, but fails unless the response has a status, or an error code of five digits.
func (f *fixture) expect(code int, request, body string, headers ...string) response {
	f.t.Helper()
	r := f.call(request, body, headers...)
	if r.StatusCode != code && (r.StatusCode != code/100 || r.get("error_code") != fmt.Sprint(code)) {
		f.t.Fatalf("%.200s: got %d %.500s, want %d", request, r.StatusCode, r.text, code)
	}
	return r
}

func (f *fixture) await(request string, status int, headers ...string) {
	f.t.Helper()
	waittest.Until(f.t, request, func() bool { return f.call(request, "", headers...).StatusCode == status })
}

// values returns all the values of a topic, as a stream decodes them.
func (f *fixture) values(topic string, query ...string) string {
	f.t.Helper()
	var values []string
	s := f.stream("/topics/" + topic + "/records?" + strings.Join(append(query, "follow=false"), "&"))
	for e := s.next(); e.name != "end"; e = s.next() {
		equal(f.t, e.name, "")
		values = append(values, e.get("value"))
	}
	return strings.Join(values, " ")
}

type event struct{ name, id, data string }

func (e event) get(path string) string { return gjson.Get(e.data, path).String() }

// events is an open stream.
type events struct {
	t      *testing.T
	body   io.ReadCloser
	in     *bufio.Reader
	lastID string
}

func (f *fixture) stream(path string, headers ...string) *events {
	f.t.Helper()
	resp := must(http.DefaultClient.Do(f.newRequest("GET "+path, nil, headers...)))
	f.t.Cleanup(func() { resp.Body.Close() })
	if resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != "text/event-stream" {
		f.t.Fatalf("%s: got %d %s", path, resp.StatusCode, must(io.ReadAll(resp.Body)))
	}
	return &events{t: f.t, body: resp.Body, in: bufio.NewReader(resp.Body)}
}

// frame returns the next event, which may have no data. Its name is "closed" at the end of the response.
func (s *events) frame() (e event) {
	for {
		line, err := s.in.ReadString('\n')
		if err != nil {
			return event{name: "closed"}
		}
		switch name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); name {
		case "event":
			e.name = value
		case "id":
			e.id = value
		case "data":
			e.data = value
		case "":
			if e.id != "" {
				s.lastID = e.id
			}
			return e
		}
	}
}

// next returns the next event that has data.
func (s *events) next() event {
	s.t.Helper()
	e := s.frame()
	for e.data == "" && e.name == "" {
		e = s.frame()
	}
	if name := map[string]string{"": "RecordEvent", "warning": "Error", "error": "ErrorEvent"}[e.name]; name != "" {
		if err := description().validate("/components/schemas/"+name, e.data); err != nil {
			s.t.Errorf("the event %v does not match openapi.json: %v", e, err)
		}
	}
	return e
}

// nextValues returns the values of the next n records. It skips warnings.
func (s *events) nextValues(n int) string {
	s.t.Helper()
	var values []string
	for len(values) < n {
		if e := s.next(); e.name == "" {
			values = append(values, e.get("value"))
		} else if e.name != "warning" {
			s.t.Fatalf("got %v after %v", e, values)
		}
	}
	return strings.Join(values, " ")
}

// api is the OpenAPI description.
type api struct {
	text []byte
	mux  *http.ServeMux

	mu        sync.Mutex
	compiler  *jsonschema.Compiler
	succeeded map[string]bool // by route
}

var description = sync.OnceValue(func() *api {
	text := must(os.ReadFile("../../../docs/reference/http-proxy-openapi.json"))
	a := &api{text: text, mux: http.NewServeMux(), compiler: jsonschema.NewCompiler()}
	a.succeeded = map[string]bool{}
	must(0, a.compiler.AddResource("openapi.json", must(jsonschema.UnmarshalJSON(bytes.NewReader(a.text)))))
	for _, route := range a.routes() {
		if strings.HasSuffix(route, "/") {
			route += "{$}"
		}
		a.mux.Handle(route, http.NotFoundHandler())
	}
	return a
})

func (a *api) routes() (all []string) {
	var doc struct{ Paths map[string]map[string]any }
	must(0, json.Unmarshal(a.text, &doc))
	for path, methods := range doc.Paths {
		for method := range maps.Keys(methods) {
			all = append(all, strings.ToUpper(method)+" "+path)
		}
	}
	slices.Sort(all)
	return all
}

func (a *api) validate(pointer, text string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	schema, err := a.compiler.Compile("openapi.json#" + pointer)
	if err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

// check validates a response, and the parameters and the body of a request that has succeeded.
func (a *api) check(req *http.Request, body string, r response) error {
	escape := strings.NewReplacer("/", "~1", "{", "%7B", "}", "%7D").Replace
	_, route := a.mux.Handler(req)
	route = strings.TrimSuffix(route, "{$}")
	method, path, _ := strings.Cut(route, " ")
	if method != req.Method {
		return nil
	}
	at := "/paths/" + escape(path) + "/" + strings.ToLower(method)
	op := gjson.GetBytes(a.text, "paths").Map()[path].Get(strings.ToLower(method))
	content := "/content/" + escape(r.Header.Get("Content-Type")) + "/schema"
	if r.StatusCode >= 400 {
		return a.validate(strings.TrimPrefix(op.Get("responses.default.$ref").Str, "#")+content, r.text)
	}
	a.mu.Lock()
	a.succeeded[route] = true
	a.mu.Unlock()
	if !op.Get(fmt.Sprint("responses.", r.StatusCode)).Exists() {
		return fmt.Errorf("the status %d is not described", r.StatusCode)
	}
	for name := range req.URL.Query() {
		if !op.Get(`parameters.#(name=="` + name + `")`).Exists() {
			return fmt.Errorf("the parameter %s is not described", name)
		}
	}
	typ := req.Header.Get("Content-Type")
	if op.Get("requestBody.content").Map()[typ].Exists() && body != "" && !strings.Contains(path, "v3") {
		if err := a.validate(at+"/requestBody/content/"+escape(typ)+"/schema", strings.TrimPrefix(body, "\ufeff")); err != nil {
			return err
		}
	}
	if r.StatusCode == http.StatusNoContent || strings.Contains(content, "event-stream") {
		return nil
	}
	for line := range strings.Lines(r.text) {
		if err := a.validate(at+"/responses/200"+content, line); err != nil {
			return err
		}
	}
	return nil
}
