//go:build integration

package httpproxy

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// run starts a program, which is killed with its children at the end of the test.
func run(t testing.TB, program string, args ...string) (*proctest.Process, *harness.Output) {
	out := &harness.Output{}
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.WaitDelay = out, time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p := must(proctest.Start(cmd))
	t.Cleanup(func() { kill(p) })
	return p, out
}

func kill(p *proctest.Process) {
	if p.Running() {
		syscall.Kill(-p.Pid(), syscall.SIGKILL)
	}
	p.Kill()
}

// proxy is a standalone proxy.
type proxy struct {
	*proctest.Process
	address string
	args    []string
}

func startProxy(t testing.TB, bootstrap string, overrides ...string) *proxy {
	p := &proxy{address: fmt.Sprint("127.0.0.1:", harness.FreePort(t))}
	p.args = []string{"http-proxy", "--bootstrap-server", bootstrap, "--listener", p.url()}
	for _, override := range overrides {
		p.args = append(p.args, "--override", override)
	}
	p.start(t)
	return p
}

func (p *proxy) url() string { return "http://" + p.address }

func (p *proxy) start(t testing.TB) {
	var out *harness.Output
	p.Process, out = run(t, harness.Binary(t), p.args...)
	out.Until(t, waittest.Timeout, "the proxy listens", func(text string) bool { return strings.Contains(text, "Server started") })
}

// call sends a request such as "GET /topics" with user:password or without a login, and returns the status and the body.
func (p *proxy) call(login, request, body string) string {
	method, path, _ := strings.Cut(request, " ")
	req := must(http.NewRequest(method, p.url()+path, strings.NewReader(body)))
	if user, password, ok := strings.Cut(login, ":"); ok {
		req.SetBasicAuth(user, password)
	}
	req.Header.Set("Content-Type", "application/json")
	if strings.HasPrefix(body, `{"records"`) {
		req.Header.Set("Content-Type", "application/vnd.kafka.json.v2+json")
	}
	resp := must((&http.Client{Timeout: waittest.Timeout}).Do(req))
	defer resp.Body.Close()
	return fmt.Sprintf("%d %s", resp.StatusCode, must(io.ReadAll(resp.Body)))
}

func (p *proxy) expect(t *testing.T, login, request, body, part string) {
	t.Helper()
	if got := p.call(login, request, body); !strings.Contains(got, part) {
		t.Fatalf("%s: got %s, want %s", request, got, part)
	}
}

// balance passes each connection to the next proxy, and returns its own URL.
func balance(t *testing.T, proxies ...*proxy) string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	pipe := func(from, to net.Conn) {
		io.Copy(to, from)
		to.Close()
	}
	go func() {
		for i := 0; ; i++ {
			front, err := l.Accept()
			if err != nil {
				return
			}
			if back, err := net.Dial("tcp", proxies[i%len(proxies)].address); err != nil {
				front.Close()
			} else {
				go pipe(front, back)
				go pipe(back, front)
			}
		}
	}()
	return "http://" + l.Addr().String()
}

// servePage serves testdata/page.html, and returns its origin and what it reports.
func servePage(t *testing.T) (string, *harness.Output) {
	reports := &harness.Output{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			body, _ := io.ReadAll(r.Body)
			reports.Write(append(body, '\n'))
		} else {
			http.ServeFile(w, r, "testdata/page.html")
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, reports
}

// byPartition returns the payloads of the events in a text, in the order in which each partition's have arrived.
func byPartition(text string) (all [3][]string) {
	for line := range strings.Lines(text) {
		if event := gjson.Parse(line); event.IsObject() {
			partition := event.Get("partition").Int()
			all[partition] = append(all[partition], event.Get("value.payload").Str)
		}
	}
	return all
}

func TestClientsWhileBrokersAndProxiesAreKilled(t *testing.T) {
	harness.FullOnly(t)
	const topic = "orders-response"
	python := filepath.Join(harness.Root(t), "test/e2e/compat/python/venv/bin/python")
	if exec.Command(python, "-c", "import kafka_rest").Run() != nil {
		harness.FailMissing(t, "nlp-kafka-rest-api")
	}
	f := fleet.Start(t, 3, "default.replication.factor=3", "min.insync.replicas=2")
	must(f.Admin(t).CreateTopic(t.Context(), 3, 3, nil, topic))
	origin, browser := servePage(t)
	settings := "access.control.allow.origin=" + origin
	a, b := startProxy(t, f.Bootstrap(), settings), startProxy(t, f.Bootstrap(), settings)
	url := balance(t, a, b)
	for _, p := range []*proxy{a, b} {
		p.expect(t, "", "POST /topics/victim/records", "kept", "200")
		p.expect(t, "", "POST /consumers/victim", `{"name":"c","auto.offset.reset":"earliest"}`, "200")
		p.expect(t, "", "POST /consumers/victim/instances/c/assignments", `{"partitions":[{"topic":"victim"}]}`, "204")
	}
	run(t, "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--remote-debugging-port=0", "--no-proxy-server",
		"--user-data-dir="+t.TempDir(), origin+"/?proxy="+url)
	has := func(part string) func(string) bool {
		return func(text string) bool { return strings.Contains(text, part) }
	}
	browser.Until(t, waittest.Timeout, "another site has sent its requests", has("attacked"))
	for _, p := range []*proxy{a, b} {
		p.expect(t, "", "GET /topics/attacked", "", "404")
		p.expect(t, "", "GET /consumers/victim/instances/c/records", "", `"offset":0`)
	}

	pythonProducer, pythonAcked := run(t, python, "testdata/client.py", "produce", url)
	curlProducer, curlAcked := run(t, "sh", "testdata/client.sh", "produce", url, t.TempDir())
	_, pythonRead := run(t, python, "testdata/client.py", "consume", a.url())
	_, curlRead := run(t, "sh", "testdata/client.sh", "consume", url, t.TempDir())
	progress := func(what string, outputs ...*harness.Output) {
		for _, out := range append(outputs, pythonAcked, curlAcked, browser, curlRead) {
			wanted := strings.Count(out.String(), "-") + 10
			out.Until(t, waittest.Timeout, "progress "+what, func(text string) bool { return strings.Count(text, "-") >= wanted })
		}
	}
	progress("at first", pythonRead)
	for _, n := range f.Nodes {
		n.Kill()
		progress("without a broker", pythonRead)
		n.Start(t)
		f.AwaitBrokers(t, 3)
	}
	for _, p := range []*proxy{a, b, a} {
		p.Kill()
		progress("without a proxy")
		p.start(t)
	}
	for _, n := range f.Nodes {
		n.Kill()
	}
	for _, p := range []*proxy{a, b} { // the clients now connect to proxies that have never reached a broker
		p.Kill()
		p.start(t)
	}
	browser.Until(t, waittest.Timeout, "the browser has been told to retry", has(`"retriable":true`))
	for _, n := range f.Nodes {
		n.Start(t)
	}
	progress("after a complete outage", pythonRead)
	kill(pythonProducer)
	kill(curlProducer)

	waittest.EventuallyEvery(t, time.Second, func() error {
		var stored [3][]string
		count := map[string]int{}
		for _, r := range harness.AllRecords(t, f.Nodes[0].Address, topic) {
			payload := gjson.GetBytes(r.Value, "payload").Str
			stored[r.Partition] = append(stored[r.Partition], payload)
			count[payload]++
		}
		for payload := range strings.FieldsSeq(pythonAcked.String() + curlAcked.String()) {
			if count[payload] != 1 {
				t.Fatalf("%s was acknowledged, and is in the topic %d times", payload, count[payload])
			}
		}
		for name, out := range map[string]*harness.Output{"Chromium": browser, "curl": curlRead} {
			if got := byPartition(out.String()); fmt.Sprint(got) != fmt.Sprint(stored) {
				return fmt.Errorf("%s has received\n%v\ninstead of\n%v", name, got, stored)
			}
		}
		consumed := strings.Fields(pythonRead.String())
		for payload := range count {
			if !slices.Contains(consumed, payload) {
				return fmt.Errorf("the consumer instance has not returned %s", payload)
			}
		}
		t.Logf("%d records", len(count))
		return nil
	})
	must(f.Admin(t).DeleteTopic(t.Context(), topic))
	browser.Until(t, waittest.Timeout, "the page has been told of the deletion", has("41003"))
	browser.Until(t, waittest.Timeout, "the EventSource has stopped", has("closed"))
}

func TestWithASecuredApacheKafka(t *testing.T) {
	harness.FullOnly(t)
	secured := fmt.Sprint("127.0.0.1:", harness.FreePort(t))
	f := fleet.NewSource(t, harness.KafkaPinned, 1, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS;User:admin", "sasl.enabled.mechanisms=PLAIN", "offsets.topic.replication.factor=1",
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_admin="pw" user_alice="pw" user_bob="pw";`)
	n := f.Nodes[0]
	listeners := "PLAINTEXT://" + n.Address + ",SASL_PLAINTEXT://" + secured
	n.Set("listeners="+listeners+",CONTROLLER://"+n.Controller, "advertised.listeners="+listeners)
	f.Launch(t)
	admin := kadm.NewClient(harness.NewFranz(t, secured, kgo.SASL(plain.Auth{User: "admin", Pass: "pw"}.AsMechanism())))
	must(admin.CreateACLs(t.Context(), kadm.NewACLs().Allow("User:alice").Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral).
		Topics("t").Groups("g")))
	startProxy(t, n.Address).expect(t, "", "GET /topics", "", "locked")

	p := startProxy(t, secured, "client.security.protocol=SASL_PLAINTEXT")
	const alice, instance = "alice:pw", " /consumers/g/instances/c"
	p.expect(t, "alice:wrong", "GET /topics", "", "40101")
	waittest.Until(t, "the ACLs apply", func() bool { return strings.HasPrefix(p.call(alice, "POST /topics/t/records", "1"), "200") })
	p.expect(t, alice, "POST /topics/t", `{"records":[{"value":2}]}`, `"offset":1`)
	p.expect(t, alice, "POST /v3/clusters/"+f.ClusterID+"/topics/t/records", `{"value":{"type":"JSON","data":3}}`, `"offset":2`)
	p.expect(t, alice, "GET /topics/t", "", "cleanup.policy")
	p.expect(t, "bob:pw", "POST /topics/t/records", "4", "40301")
	p.expect(t, "bob:pw", "GET /topics/t/records", "", "40301")
	p.expect(t, alice, "POST /consumers/g", `{"name":"c","format":"json","auto.offset.reset":"earliest"}`, "200")
	p.expect(t, alice, "POST"+instance+"/subscription", `{"topics":["t"]}`, "204")
	waittest.Until(t, "records arrive", func() bool { return strings.Contains(p.call(alice, "GET"+instance+"/records", ""), `"value":3`) })
	p.expect(t, alice, "POST"+instance+"/offsets", "", "200")
	p.expect(t, alice, "GET"+instance+"/offsets", `{"partitions":[{"topic":"t"}]}`, `"offset":3`)
	p.expect(t, alice, "DELETE"+instance, "", "204")

	_, first, _ := strings.Cut(p.call(alice, "GET /topics/t/records?follow=false", ""), "id: ")
	resume := "GET /topics/t/records?follow=false&last-event-id=" + strings.Fields(first)[0]
	p.expect(t, alice, resume, "", `"offset":1`)
	var offsets kadm.Offsets
	offsets.AddOffset("t", 0, 2, -1)
	must(admin.DeleteRecords(t.Context(), offsets))
	p.expect(t, alice, resume, "", "41001")
	must(admin.DeleteTopic(t.Context(), "t"))
	waittest.Until(t, "the stream reports the deletion", func() bool { return strings.Contains(p.call(alice, resume, ""), "41003") })
}
