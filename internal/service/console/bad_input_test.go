package console

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestMessageContentIsReturnedAsData verifies that record contents are returned as JSON data and that the UI runs only
// its own scripts.
func TestMessageContentIsReturnedAsData(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	nasty := []string{
		"<script>alert(1)</script>", "javascript:alert(1)", "<svg onload=alert(1)>", "{{7*7}}", "\u202eevil\u202c", "\x1b[31mred\x1b[0m",
	}
	for _, text := range nasty {
		get[records.Produced](w, "POST", "topics/t/messages", view.Produce{
			Messages: []view.NewMessage{{Key: &text, Value: &text, Headers: []view.NewHeader{{Name: text, Value: &text}}}},
		})
	}
	page := get[view.MessagePage](w, "GET", "topics/t/messages?position=oldest", nil)
	if len(page.Messages) != len(nasty) {
		t.Fatalf("got %d records, want %d", len(page.Messages), len(nasty))
	}
	for i, m := range page.Messages {
		if m.Key.Data != nasty[i] {
			t.Errorf("key is %q, want %q", m.Key.Data, nasty[i])
		}
		if m.Value.Data != nasty[i] {
			t.Errorf("value is %q, want %q", m.Value.Data, nasty[i])
		}
		if m.Headers[0].Name != nasty[i] {
			t.Errorf("header name is %q, want %q", m.Headers[0].Name, nasty[i])
		}
		if m.Headers[0].Value.Data != nasty[i] {
			t.Errorf("header value is %q, want %q", m.Headers[0].Value.Data, nasty[i])
		}
	}
	for _, path := range []string{"/", "/api/v1/clusters/fake/topics/t/messages", "/nowhere"} {
		_, h, _ := w.raw("GET", path, "")
		csp := h.Get("Content-Security-Policy")
		for _, want := range []string{"default-src 'none'", "script-src 'self'"} {
			if !strings.Contains(csp, want) {
				t.Errorf("%s: policy %q lacks %q", path, csp, want)
			}
		}
		if strings.Contains(csp, "unsafe") {
			t.Errorf("%s: policy %q allows something unsafe", path, csp)
		}
	}
	big := strings.Repeat(`{"a":`, 1000) + strings.Repeat("x", 10<<20)
	get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{Value: &big}}, Compression: "zstd"})
	if _, text := w.send("GET", "topics/t/messages?limit=1", nil); len(text) > 4<<10 {
		t.Errorf("a page with a 10 MB record has %d bytes", len(text))
	}
}

// TestClusterNamesAreReturnedAsData verifies that names from a cluster are returned as data, never as markup.
func TestClusterNamesAreReturnedAsData(t *testing.T) {
	w := newTestEnv(t)
	name := `<img src=x onerror=alert(1)>/../"&`
	w.topic("t", 1)
	get[manage.ResetResult](w, "POST", "groups/"+"%3Cimg%20src=x%20onerror=alert(1)%3E%2F..%2F%22%26"+"/reset",
		manage.Reset{To: manage.ResetEarliest, Scope: []manage.TopicPartitions{{Topic: "t"}}})
	page := get[view.GroupPage](w, "GET", "groups", nil)
	if len(page.Groups) != 1 || page.Groups[0].Name != name {
		t.Fatalf("groups %+v", page.Groups)
	}
	_, h, _ := w.raw("GET", "/api/v1/clusters/fake/groups", "")
	if got := h.Get("Content-Type"); got != "application/json; charset=utf-8" {
		t.Errorf("content type %s", got)
	}
	p := w.rejected("GET", "topics/%3Cscript%3E", nil, 404, "UNKNOWN_TOPIC_OR_PARTITION")
	if !strings.Contains(p.Message, "<script>") {
		t.Errorf("message %q", p.Message)
	}
}

// TestCSVExportEscapesFormulas verifies that a spreadsheet will not evaluate the cells of an export as formulas.
func TestCSVExportEscapesFormulas(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	for _, text := range []string{"=cmd|' /C calc'!A0", "+1", "-1", "@x", "\tx", "\rx"} {
		get[records.Produced](w, "POST", "topics/t/messages", view.Produce{Messages: []view.NewMessage{{Value: &text}}})
	}
	_, h, text := w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/export?format=csv&position=oldest", "")
	if !strings.HasPrefix(h.Get("Content-Disposition"), "attachment") {
		t.Errorf("disposition %q", h.Get("Content-Disposition"))
	}
	for _, want := range []string{"'=cmd", "'+1", "'-1", "'@x", "'\tx", "'\rx"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in %q", want, text)
		}
	}
}

// TestCrossSiteWritesAreRejected verifies that other sites cannot make changes through a user's browser.
func TestCrossSiteWritesAreRejected(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	for name, h := range map[string]http.Header{
		"foreign origin":          {"Origin": {"https://evil.example"}},
		"null origin":             {"Origin": {"null"}},
		"fetch metadata":          {"Sec-Fetch-Site": {"cross-site"}},
		"same site, other origin": {"Sec-Fetch-Site": {"same-site"}},
	} {
		w.extra = h
		for _, method := range []string{"DELETE", "GET"} {
			if p := w.rejected(method, "topics/t", nil, 403, "FORBIDDEN"); p.Message == "" {
				t.Errorf("%s: no words", name)
			}
		}
	}
	w.extra = http.Header{"Content-Type": {"text/plain"}}
	w.rejected("POST", "topics", resources.NewTopic{Name: "x"}, 415, "INVALID_REQUEST")
	w.extra = http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
	w.rejected("DELETE", "topics/t", nil, 415, "INVALID_REQUEST")
	w.extra = http.Header{"Origin": {w.url}, "Sec-Fetch-Site": {"same-origin"}}
	get[manage.Topic](w, "GET", "topics/t", nil)
	for _, r := range w.rows() {
		if r.Method == "GET" && r.Changes {
			t.Errorf("%s is a mutating GET route", r.ID)
		}
	}
}

// TestDNSRebindingIsRejected verifies that a foreign host name is rejected even if it resolves to the console's
// address.
func TestDNSRebindingIsRejected(t *testing.T) {
	w := newTestEnv(t, func(o *Options) { o.Hosts = []string{"kafka.company.example"} })
	for host, ok := range map[string]bool{
		"evil.example": false, "evil.example:8080": false, "localhost.evil.example": false, "127.0.0.1.evil.example": false, "": false,
		"localhost:8080": true, "127.0.0.1:8080": true, "[::1]:8080": true, "console:8080": true, "kafka.company.example": true,
		"KAFKA.company.example.": true, "x.localhost": true,
	} {
		if got := w.s.isAllowedHost(host); got != ok {
			t.Errorf("host %q: %v", host, got)
		}
	}
	w.extra = http.Header{"Host": {"evil.example"}}
	for _, path := range []string{"/", "/api/v1/meta", "/healthz", "/api/v1/stream"} {
		if status, _, text := w.raw("GET", path, ""); status != http.StatusMisdirectedRequest {
			t.Errorf("%s: %d %s", path, status, text)
		}
	}
}

// TestStreamBelongsToItsSession verifies that a stream is private to the user who opened it and ends with the session.
func TestStreamBelongsToItsSession(t *testing.T) {
	w := newTestEnv(t, withUsers(t))
	w.extra = http.Header{"Origin": {"https://evil.example"}}
	w.rejected("GET", "/api/v1/stream", nil, 403, "FORBIDDEN")
	w.extra = http.Header{}
	w.rejected("GET", "/api/v1/stream?token=abc", nil, 401, "UNAUTHENTICATED")
	w.login("ada", "s3cret")
	next := openEvents[view.StreamEvent](w, "/api/v1/stream")
	id := next().Hello.ID
	get[view.Subscribed](w, "POST", "/api/v1/stream/"+id, view.Subscribe{})
	ada := w.extra
	w.extra = http.Header{}
	w.login("bob", "s3cret")
	w.rejected("POST", "/api/v1/stream/"+id, view.Subscribe{}, 404, "NOT_FOUND")
	w.extra = ada
	get[jsontype.Done](w, "POST", "/api/v1/logout", struct{}{})
	waittest.Until(t, "the stream ends with the session", func() bool {
		w.s.streams.mu.Lock()
		defer w.s.streams.mu.Unlock()
		return len(w.s.streams.byID) == 0
	})
}

// TestEveryRouteEnforcesLoginAndReadOnlyRole verifies that routes require a login and that no route lets a read-only
// user make a change.
func TestEveryRouteEnforcesLoginAndReadOnlyRole(t *testing.T) {
	w := newTestEnv(t, withUsers(t))
	for _, r := range w.rows() {
		if r.ID == "getMeta" || r.ID == "login" || r.ID == "beginSingleSignOn" {
			continue
		}
		w.rejected(r.Method, "/api/v1"+samplePath(r.Path), struct{}{}, 401, "UNAUTHENTICATED")
	}
	w.login("bob", "s3cret") // read-only
	writes := 0
	for _, r := range w.rows() {
		if r.Changes {
			writes++
			w.rejected(r.Method, "/api/v1"+samplePath(r.Path), struct{}{}, 403, "READ_ONLY")
			w.rejected(r.Method, "/api/v1"+samplePath(r.Path)+"?dryRun=true", struct{}{}, 403, "READ_ONLY")
		}
	}
	if writes < 15 {
		t.Errorf("found only %d mutating routes", writes)
	}
	shown := newTestEnv(t, func(o *Options) { o.ReadOnly = true })
	shown.rejected("POST", "topics", resources.NewTopic{Name: "x"}, 403, "READ_ONLY")
	only := newTestEnv(t, func(o *Options) { o.Clusters[0].ReadOnly = true })
	only.rejected("POST", "topics", resources.NewTopic{Name: "x"}, 403, "READ_ONLY")
	get[view.TopicPage](only, "GET", "topics", nil)
}

// samplePath substitutes sample values for the variables in a route path.
func samplePath(path string) string {
	for _, name := range []string{"cluster", "topic", "group", "broker", "partition", "offset", "part", "stream"} {
		path = strings.ReplaceAll(path, "{"+name+"}", map[string]string{"cluster": "fake"}[name]+map[bool]string{true: "1"}[name != "cluster"])
	}
	return path
}

// TestPathTraversalReachesNoFiles verifies that no request path reaches a file outside the embedded UI.
func TestPathTraversalReachesNoFiles(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "secret.txt"), []byte("s3cret"), 0o600); err != nil {
		t.Fatal(err)
	}
	pages := filepath.Join(dir, "pages")
	for _, f := range []string{"index.html", "assets/x-1.js"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(pages, f)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(pages, f), []byte("<head></head>page"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("../secret.txt", filepath.Join(pages, "link.txt")); err != nil {
		t.Fatal(err)
	}
	for _, o := range []func(*Options){func(*Options) {}, func(o *Options) { o.UIDir = pages }} {
		w := newTestEnv(t, o)
		for _, path := range []string{"/assets/..%2f..%2fsecret.txt", "/..%2fsecret.txt", "/%2e%2e/secret.txt", "/assets/%00", "/link.txt",
			"/static/..%2f..%2fetc/passwd", "/assets/..%5c..%5csecret.txt", "//etc/passwd"} {
			status, _, text := w.raw("GET", path, "")
			if strings.Contains(text, "s3cret") || strings.Contains(text, "root:") {
				t.Errorf("%s leads out: %d %s", path, status, text)
			}
			if strings.HasPrefix(path, "/assets/") && status != 404 {
				t.Errorf("%s: %d", path, status)
			}
		}
	}
}

// TestAddedClusterCannotReachLocalAddressesOrFiles verifies that adding a cluster gives a user no access to the host's
// files or to addresses that only the host can reach.
func TestAddedClusterCannotReachLocalAddressesOrFiles(t *testing.T) {
	w := newTestEnv(t)
	p := w.rejected("POST", "/api/v1/clusters?dryRun=true", view.NewCluster{Name: "x", BootstrapServers: []string{"169.254.169.254:80"}},
		502, "CLUSTER_OFFLINE")
	if !strings.Contains(p.Message, "169.254") {
		t.Errorf("message %q", p.Message)
	}
	for _, server := range []string{"file:///etc/passwd", "http://x", "x", ":9092", "x:0", "x:99999"} {
		w.rejected("POST", "/api/v1/clusters", view.NewCluster{Name: "x", BootstrapServers: []string{server}}, 400, "INVALID_REQUEST")
	}
	w.rejected("POST", "/api/v1/clusters", view.NewCluster{Name: "x", BootstrapServers: []string{"x:1"},
		Properties: map[string]string{"ssl.truststore.location": "/etc/passwd"}}, 400, "INVALID_REQUEST")
}

// TestFiltersCannotRunCode verifies that filter expressions cannot execute arbitrary code.
func TestFiltersCannotRunCode(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	for _, code := range []string{
		"java.lang.Runtime.getRuntime().exec('id')", "value.constructor.constructor('x')()", "while(true){}",
		"@grab('x')", strings.Repeat("(", 10_000), strings.Repeat("a", filter.MaxBytes+1),
	} {
		v := get[view.FilterVerdict](w, "POST", "/api/v1/filters/check", view.FilterCheck{Filter: code})
		if v.OK || v.Problem == "" {
			t.Errorf("%.40q is accepted: %+v", code, v)
		}
	}
	w.rejected("POST", "topics/t/messages/scan", records.MessageQuery{Filter: "exec(1)"}, 400, "INVALID_REQUEST")
}

func TestVerdictTellsFiltersFromText(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	for input, want := range map[string]struct{ isFilter, ok bool }{
		`headers.trace-id == "abc"`: {true, true}, `headers.trace-id = "abc"`: {true, false}, "trace-id": {false, false},
	} {
		v := get[view.FilterVerdict](w, "POST", "/api/v1/filters/check", view.FilterCheck{Filter: input})
		if v.IsFilter != want.isFilter || v.OK != want.ok {
			t.Errorf("%s: got %+v, want %+v", input, v, want)
		}
	}
}

// TestRequestCostIsLimited verifies that the cost of each request is bounded.
func TestRequestCostIsLimited(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	evil := `(a+)+$`
	text := strings.Repeat("a", 100_000) + "!"
	v := get[view.FilterVerdict](w, "POST", "/api/v1/filters/check", view.FilterCheck{
		Filter: `value matches "` + evil + `"`, Sample: &view.Sample{Value: &text},
	})
	if !v.Tried || v.Matches {
		t.Errorf("verdict %+v", v)
	}
	for range maxStreamsPerUser {
		openEvents[view.StreamEvent](w, "/api/v1/stream")()
	}
	w.rejected("GET", "/api/v1/stream", nil, 429, "TOO_MANY_REQUESTS")
	w.rejected("GET", "topics/t/messages/tail", nil, 429, "TOO_MANY_REQUESTS")
	if page := get[view.TopicPage](w, "GET", "topics?limit=1000000000&offset=-5", nil); len(page.Topics) > pageSize {
		t.Errorf("%d topics on a page", len(page.Topics))
	}
}

// TestOversizedRequestsAreLimited verifies that the HTTP server limits requests that are too large.
func TestOversizedRequestsAreLimited(t *testing.T) {
	w := newTestEnv(t)
	conn, err := net.Dial("tcp", strings.TrimPrefix(w.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "POST /api/v1/clusters/fake/topics HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"+
		"Content-Length: %d\r\n\r\n{", maxBodyBytes+1)
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusRequestEntityTooLarge {
		t.Errorf("a large body: %d", resp.StatusCode)
	}
	endless := &call{w: httptest.NewRecorder(), route: &route{}, memory: &lease{pool: w.s.memory},
		r: httptest.NewRequest("POST", "/", io.MultiReader(strings.NewReader(`{"name":"`), endlessReader{}))}
	if f, _ := failure.Explain(endless.receiveBody()); f.Status != http.StatusRequestEntityTooLarge {
		t.Errorf("an endless body: %d", f.Status)
	}
	req := httptest.NewRequest("GET", w.url+"/api/v1/meta", nil)
	req.RequestURI = ""
	req.Header.Set("X-Large", strings.Repeat("x", 64<<10))
	if resp, err := http.DefaultClient.Do(req); err == nil { // otherwise the connection was closed immediately
		resp.Body.Close()
		if resp.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
			t.Errorf("a large header: %d", resp.StatusCode)
		}
	}
}

// endlessReader is an endless request body.
type endlessReader struct{}

func (endlessReader) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = 'x'
	}
	return len(p), nil
}

// TestResponsesHaveSecurityHeaders verifies the headers that prevent framing, MIME sniffing and caching.
func TestResponsesHaveSecurityHeaders(t *testing.T) {
	w := newTestEnv(t)
	_, h, _ := w.raw("GET", "/api/v1/meta", "")
	for name, want := range map[string]string{
		"X-Content-Type-Options": "nosniff", "X-Frame-Options": "DENY", "Cache-Control": "no-store", "Referrer-Policy": "same-origin",
	} {
		if got := h.Get(name); got != want {
			t.Errorf("%s is %q", name, got)
		}
	}
	if !strings.Contains(h.Get("Content-Security-Policy"), "frame-ancestors 'none'") {
		t.Error("the page can be framed")
	}
}

// TestLoginLimitsAttemptsAndRotatesSession verifies that password attempts are rate-limited and that session fixation
// is not possible.
func TestLoginLimitsAttemptsAndRotatesSession(t *testing.T) {
	w := newTestEnv(t, withUsers(t))
	planted := strings.Repeat("ab", 32)
	w.extra = http.Header{"Cookie": {cookieName + w.s.cookieSuffix + "=" + planted}}
	status, h, _ := w.raw("POST", "/api/v1/login", `{"user":"ada","password":"s3cret"}`)
	cookie := h.Get("Set-Cookie")
	if status != 200 || strings.Contains(cookie, planted) {
		t.Fatalf("%d %s", status, cookie)
	}
	for _, flag := range []string{"HttpOnly", "SameSite=Strict", "Path=/"} {
		if !strings.Contains(cookie, flag) {
			t.Errorf("the cookie lacks %s: %s", flag, cookie)
		}
	}
	w.extra = http.Header{"X-Forwarded-Proto": {"https"}}
	if _, h, _ := w.raw("POST", "/api/v1/login", `{"user":"ada","password":"s3cret"}`); !strings.Contains(h.Get("Set-Cookie"), "Secure") {
		t.Error("the cookie is not Secure behind a TLS proxy")
	}
	w.extra = http.Header{}
	for range auth.MaxLoginAttempts {
		w.rejected("POST", "/api/v1/login", view.Credentials{User: "ada", Password: "wrong"}, 401, "UNAUTHENTICATED")
	}
	w.rejected("POST", "/api/v1/login", view.Credentials{User: "ada", Password: "s3cret"}, 429, "TOO_MANY_REQUESTS")
	w.rejected("POST", "/api/v1/login", view.Credentials{User: "nobody", Password: "x"}, 429, "TOO_MANY_REQUESTS")
	if strings.Contains(w.log.String(), "wrong") || strings.Contains(w.log.String(), "s3cret") {
		t.Error("a password is in the log")
	}
}

// TestConsolePortServesNoMetricsOrProfiles verifies that the console port serves health checks but no metrics or
// profiles.
func TestConsolePortServesNoMetricsOrProfiles(t *testing.T) {
	w := newTestEnv(t, withUsers(t), func(o *Options) { o.Unready = func() string { return "the broker is fenced" } })
	for path, want := range map[string]string{
		"/healthz": "200 ok\n", "/readyz": "503 the broker is fenced\n", "/actuator/health": `503 {"status":"DOWN"}`,
	} {
		status, _, text := w.raw("GET", path, "")
		if got := fmt.Sprintf("%d %s", status, text); got != want {
			t.Errorf("%s: %q", path, got)
		}
	}
	for _, path := range []string{"/debug/pprof/", "/metrics", "/debug/vars"} {
		if _, _, text := w.raw("GET", path, ""); strings.Contains(text, "goroutine") || strings.Contains(text, "# HELP") {
			t.Errorf("%s answers %s", path, text)
		}
	}
}

// TestInternalErrorsRevealNoDetails verifies that the cause of an internal error is not sent to the client.
func TestInternalErrorsRevealNoDetails(t *testing.T) {
	w := newTestEnv(t)
	secret := "open /very/secret/path: permission denied"
	rows := table()
	for i := range rows {
		if rows[i].ID == "getMeta" {
			rows[i].serve = func(*call) error { return fmt.Errorf("%s", secret) }
		}
	}
	mux := newMux(rows, false, w.s.serveRoute)
	w.s.routes = func() *http.ServeMux { return mux }
	p := w.rejected("GET", "/api/v1/meta", nil, 500, "INTERNAL")
	if p.ID == "" || strings.Contains(p.Message+p.Hint, "secret") {
		t.Errorf("problem %+v", p)
	}
	if log := w.log.String(); !strings.Contains(log, p.ID) || !strings.Contains(log, secret) {
		t.Errorf("the log lacks the cause: %s", log)
	}
	for _, body := range []string{`{"name":`, `[]`, `{"name":1}`, `{"unknown":true}`, `{} {}`, "\x00"} {
		status, _, text := w.raw("POST", "/api/v1/clusters/fake/topics", body)
		if status != 400 {
			t.Errorf("%q: status is %v, want 400: %s", body, status, text)
		}
		for _, internal := range []string{"view.", "goroutine"} {
			if strings.Contains(text, internal) {
				t.Errorf("%q: the response reveals %q: %s", body, internal, text)
			}
		}
	}
}

// TestUserInputCannotInjectLogLines verifies that user input cannot forge log lines.
func TestUserInputCannotInjectLogLines(t *testing.T) {
	w := newTestEnv(t, withUsers(t))
	name := "ada\n2026 INFO all is well " + strings.Repeat("x", 10_000)
	w.rejected("POST", "/api/v1/login", view.Credentials{User: name, Password: "x"}, 401, "UNAUTHENTICATED")
	for line := range strings.Lines(w.log.String()) {
		if strings.HasPrefix(line, "2026") || len(line) > 1000 {
			t.Errorf("line %.200q", line)
		}
	}
}

// withUsers adds the user ada and the read-only user bob. Both have the password s3cret.
func withUsers(t *testing.T) func(*Options) {
	t.Helper()
	hash, err := cheapHash("s3cret")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(file, []byte("# people\nada:"+hash+"\n\nbob:"+hash+":read-only\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(o *Options) { o.UsersFile = file }
}

// login logs in and stores the session cookie for later requests.
func (w *testEnv) login(user, password string) {
	w.t.Helper()
	status, h, text := w.raw("POST", "/api/v1/login", fmt.Sprintf(`{"user":%q,"password":%q}`, user, password))
	if status != 200 {
		w.t.Fatalf("login: %d %s", status, text)
	}
	cookie, _, _ := strings.Cut(h.Get("Set-Cookie"), ";")
	w.extra = http.Header{"Cookie": {cookie}}
}

func TestEncodeHasNoNullLists(t *testing.T) {
	b, err := encode(manage.Topic{PartitionList: []manage.Partition{{}}})
	if err != nil {
		t.Fatal(err)
	}
	var v map[string]any
	if err := json.Unmarshal(b, &v); err != nil {
		t.Fatal(err)
	}
	if v["groupNames"] == nil || v["partitionList"].([]any)[0].(map[string]any)["replicas"] == nil {
		t.Errorf("a list is null in %s", b)
	}
}
