package registry_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// as returns the registry as seen by a client with these credentials.
func (r *instance) as(user, password string) *instance {
	return &instance{Server: r.Server, t: r.t, prepare: func(req *http.Request) { req.SetBasicAuth(user, password) }}
}

func (r *instance) with(header, value string) *instance {
	return &instance{Server: r.Server, t: r.t, prepare: func(req *http.Request) {
		if req.Header.Set(header, value); header == "Host" {
			req.Host = value
		}
	}}
}

// checkPassword accepts the password pw. The user viewer is read-only.
func checkPassword(_ context.Context, user, password string, _ netip.Addr) (registry.User, error) {
	if password != "pw" {
		return registry.User{}, registry.ErrCredentials
	}
	return registry.User{Principal: auth.User(user), ReadOnly: user == "viewer"}, nil
}

// secured returns a registry on which admin and viewer may do everything, and any other user what the name lists, such
// as READ@orders+WRITE@orders.
func secured(t *testing.T, audit *bytes.Buffer, standalone bool) *instance {
	return startCluster(t).registry(func(o *registry.Options) {
		o.Authenticate, o.Audit = checkPassword, slog.New(slog.NewTextHandler(audit, nil))
		o.Authorize = func(q auth.Request) bool {
			name := q.Principal.Name
			return name == "admin" || name == "viewer" || slices.Contains(strings.Split(name, "+"), fmt.Sprint(q.Operation, "@", q.Name))
		}
		if standalone {
			authorize := o.Authorize
			o.Authorize = nil
			o.Authenticate = func(ctx context.Context, name, password string, from netip.Addr) (registry.User, error) {
				user, err := checkPassword(ctx, name, password, from)
				user.Source = permissionSource{user.Principal, authorize}
				return user, err
			}
		}
	})
}

type permissionSource struct {
	principal auth.Principal
	authorize func(auth.Request) bool
}

func (s permissionSource) Permissions(_ context.Context, _ netip.Addr, topics []string) (registry.Permissions, error) {
	byName := map[string]int32{}
	for _, name := range append(topics, auth.ClusterName) {
		for _, op := range []auth.Operation{auth.Describe, auth.Write, auth.Delete, auth.Alter, auth.AlterConfigs} {
			if s.authorize(auth.Request{Principal: s.principal, Operation: op, Name: name}) {
				byName[name] |= 1 << op
			}
		}
	}
	return registry.Permissions{Cluster: byName[auth.ClusterName], Topics: byName}, nil
}

// inBothModes runs a test with the authorization of the built-in and of the standalone registry.
func inBothModes(t *testing.T, test func(t *testing.T, standalone bool)) {
	t.Parallel()
	t.Run("built-in", func(t *testing.T) { test(t, false) })
	t.Run("standalone", func(t *testing.T) { test(t, true) })
}

func TestReferencesAndAliasesRevealNothing(t *testing.T) {
	inBothModes(t, func(t *testing.T, standalone bool) {
		var audit bytes.Buffer
		r := secured(t, &audit, standalone)
		admin, user := r.as("admin", "pw"), r.as("DESCRIBE@t+WRITE@t+ALTER_CONFIGS@t", "pw")
		array := func(items string) string { return `{"type":"array","items":` + items + `}` }
		admin.register("payroll", avro("salary"), 1, 1)
		admin.register("t-value", body(array(`"R"`), `"references":[{"name":"R","subject":"payroll","version":1}]`), 1, 2)
		admin.has("PUT /config/t-value", `{"compatibility":"FULL"}`)
		admin.has("PUT /config/t-key", `{"alias":"payroll"}`)
		if strings.Contains(audit.String(), "Denied") {
			t.Errorf("allowed requests were logged as denied:\n%s", &audit)
		}
		for _, request := range []string{
			"GET /subjects/t-value/versions/1?format=resolved", "GET /schemas/ids/2/schema?format=resolved",
			"POST /compatibility/subjects/t-value/versions?verbose=true", "POST /subjects/t-value/versions",
			"GET /subjects/t-key/versions/1", "GET /config/t-key", "GET /config/t-key?defaultToGlobal=true", "DELETE /config/t-key",
		} {
			for client, want := range map[*instance]bool{admin: true, user: false} {
				admin.has("PUT /config/t-key", `{"alias":"payroll"}`)
				_, got := client.do(request, body(array(record("other"))))
				if revealed := strings.Contains(got, "salary") || strings.Contains(got, "payroll"); revealed != want {
					t.Errorf("%s: revealed is %v: %s", request, revealed, got)
				}
			}
		}
	})
}

func TestATokenIsNotRememberedBeyondItsExpiry(t *testing.T) {
	t.Parallel()
	var seconds atomic.Int64
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"exp":40}`)) + ".signature"
	r := startCluster(t).registry(func(o *registry.Options) {
		o.Now = func() time.Time { return time.Unix(seconds.Load(), 0) }
		o.AuthenticateToken = func(_ context.Context, got string) (registry.User, error) {
			if got != token || seconds.Load() >= 40 {
				return registry.User{}, registry.ErrCredentials
			}
			return registry.User{Principal: auth.User("app")}, nil
		}
	})
	app, forger := r.with("Authorization", "bearer "+token), r.with("Authorization", "Bearer forged")
	r.fails("GET /", "", 40101, "bearer token")
	app.has("GET /", "")
	for range auth.MaxLoginAttempts {
		forger.fails("GET /", "", 40101)
	}
	forger.fails("GET /", "", 429)
	seconds.Store(35)
	app.has("GET /", "")
	seconds.Store(40)
	app.fails("GET /", "", 40101)
}

func TestEachRouteNeedsItsPermission(t *testing.T) { inBothModes(t, testEachRouteNeedsItsPermission) }

func testEachRouteNeedsItsPermission(t *testing.T, standalone bool) {
	r := secured(t, new(bytes.Buffer), standalone)
	guid := r.as("admin", "pw").has("POST /subjects/t-value/versions", body(record("a"), `"metadata":{}`))
	guid = strings.Split(strings.Split(guid, `"guid":"`)[1], `"`)[0]
	const describe, alter, alterCluster = "DESCRIBE@t", "ALTER_CONFIGS@t", "ALTER_CONFIGS@kafka-cluster"
	all := []string{describe, "WRITE@t", "DELETE@t", alter, alterCluster, "ALTER@kafka-cluster"}
	for _, tt := range [][3]string{
		{"GET /schemas/ids/1", "", describe},
		{"GET /schemas/ids/1/schema", "", describe},
		{"GET /schemas/ids/1/subjects", "", describe},
		{"GET /schemas/ids/1/versions", "", describe},
		{"GET /schemas/guids/" + guid, "", describe},
		{"GET /subjects/t-value/versions", "", describe},
		{"GET /subjects/t-value/versions/1", "", describe},
		{"GET /subjects/t-value/versions/1/schema", "", describe},
		{"GET /subjects/t-value/versions/1/referencedby", "", describe},
		{"GET /subjects/t-value/metadata", "", describe},
		{"POST /subjects/t-value", avro("a"), describe},
		{"POST /compatibility/subjects/t-value/versions", avro("a"), describe},
		{"POST /compatibility/subjects/t-value/versions/1", avro("a"), describe},
		{"POST /subjects/t-key/versions", avro("a"), "WRITE@t"},
		{"POST /subjects/t/versions", avro("a"), "WRITE@t"},
		{"POST /subjects/t/versions?force=true", avro("z"), "WRITE@t+" + alter},
		{"PUT /config/t-value", `{"compatibility":"FULL"}`, alter},
		{"GET /config/t-value", "", describe},
		{"DELETE /config/t-value", "", alter},
		{"PUT /mode/t-value", `{"mode":"READWRITE"}`, alter},
		{"PUT /mode/t-value?force=true", `{"mode":"IMPORT"}`, alter + "+" + alterCluster},
		{"GET /mode/t-value", "", describe},
		{"DELETE /mode/t-value", "", alter},
		{"PUT /config", `{"compatibility":"FULL"}`, alterCluster},
		{"PUT /config/:.dev:", `{"compatibility":"FULL"}`, alterCluster},
		{"DELETE /config", "", alterCluster},
		{"PUT /mode", `{"mode":"READWRITE"}`, alterCluster},
		{"DELETE /mode", "", alterCluster},
		{"DELETE /contexts/dev", "", alterCluster},
		{"POST /brolga/take-over", "", "ALTER@kafka-cluster"},
		{"DELETE /subjects/t-value/versions/1", "", "DELETE@t"},
		{"DELETE /subjects/t-key", "", "DELETE@t"},
	} {
		r.fails(tt[0], tt[1], 40101)
		for needed := range strings.SplitSeq(tt[2], "+") {
			others := slices.DeleteFunc(slices.Clone(all), func(p string) bool { return p == needed })
			r.as(strings.Join(others, "+"), "pw").fails(tt[0], tt[1], 40301)
		}
		if tt[2] != describe {
			r.as("viewer", "pw").fails(tt[0], tt[1], 40301, "read-only")
		}
		if status, got := r.as(tt[2], "pw").do(tt[0], tt[1]); status/100 != 2 {
			t.Errorf("%s with %s: got %d %s", tt[0], tt[2], status, got)
		}
	}
}

func TestOtherSubjectsAreNotRevealed(t *testing.T) { inBothModes(t, testOtherSubjectsAreNotRevealed) }

func testOtherSubjectsAreNotRevealed(t *testing.T, standalone bool) {
	var audit bytes.Buffer
	r := secured(t, &audit, standalone)
	admin, user := r.as("admin", "pw"), r.as("DESCRIBE@t+WRITE@t+ALTER_CONFIGS@t", "pw")
	reference := func(subject string) string {
		return body(`["null","R"]`, `"references":[{"name":"R","subject":"`+subject+`","version":1}]`)
	}
	admin.register("secret", avro("a"), 1, 1)
	admin.register("t-value", avro("a"), 1, 1)
	admin.register("secret2", reference("t-value"), 1, 2)
	admin.register(":.secret:t-key", avro("hidden"), 1, 1)
	user.is("GET /subjects", "", `["t-value"]`)
	user.is("GET /schemas/ids/1/subjects", "", `["t-value"]`)
	user.is("GET /subjects/t-value/versions/1/referencedby", "", "[]")
	user.is("GET /contexts", "", `["."]`)
	for _, request := range []string{
		"GET /schemas", "GET /schemas/ids/2", "GET /schemas/ids/1?subject=secret", "GET /subjects/t-key/versions/1",
	} {
		if _, got := user.do(request, ""); strings.Contains(got, "secret") || strings.Contains(got, "hidden") {
			t.Errorf("%s: %s", request, got)
		}
	}
	user.fails("POST /subjects/t-key/versions?format=resolved", reference("secret"), 40301)
	user.fails("PUT /config/t-key", `{"alias":"secret"}`, 40301)
	user.has("PUT /config/t-key", `{"alias":"t-value"}`)
	admin.has("PUT /config/t-key", `{"alias":"secret"}`)
	user.fails("GET /subjects/t-key/versions/1", "", 40301)
	user.fails("POST /subjects/t-key/versions", avro("a", "b?"), 40301)
	for _, want := range []string{"principal=User:admin verdict=Allowed operation=WRITE", "verdict=Denied operation=WRITE"} {
		if !strings.Contains(audit.String(), want) {
			t.Errorf("the audit log lacks %s:\n%s", want, &audit)
		}
	}
}

func TestLoginsAreCachedBrieflyAndThrottled(t *testing.T) {
	t.Parallel()
	var seconds, checks atomic.Int64
	var revoked atomic.Bool
	r := startCluster(t).registry(func(o *registry.Options) {
		o.Now = func() time.Time { return time.Unix(seconds.Load(), 0) }
		o.Authenticate = func(ctx context.Context, user, password string, from netip.Addr) (registry.User, error) {
			if checks.Add(1); revoked.Load() {
				password = "old"
			}
			return checkPassword(ctx, user, password, from)
		}
	})
	alice := r.as("alice", "pw")
	alice.has("GET /", "")
	alice.has("GET /", "")
	for range auth.MaxLoginAttempts {
		r.as("alice", "guess").fails("GET /", "", 40101)
	}
	alice.fails("GET /", "", 429) // the cache must not reveal a correct guess
	if got := checks.Load(); got != 1+auth.MaxLoginAttempts {
		t.Errorf("%d passwords were checked", got)
	}
	seconds.Add(60)
	alice.has("GET /", "")
	revoked.Store(true)
	seconds.Add(30)
	alice.fails("GET /", "", 40101)
	r.has("GET /readyz", "")
}

func TestWebPagesCannotUseAnOpenRegistry(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry(func(o *registry.Options) { o.Hosts = []string{"registry.example.com"} })
	r.with("Host", "attacker.example:8081").fails("GET /subjects", "", 40301, "allowed.hosts")
	r.with("Origin", "https://attacker.example").fails("POST /subjects/s/versions", avro("a"), 40301)
	r.with("Sec-Fetch-Site", "cross-site").fails("POST /brolga/take-over", "", 40301)
	r.with("Content-Type", "text/plain").fails("POST /subjects/s/versions", avro("a"), 415)
	for _, host := range []string{"registry.example.com", "kafka1:8081", "[::1]:8081", "brolga.kafka.svc.cluster.local:8081"} {
		r.with("Host", host).is("GET /subjects", "", "[]")
	}
}

func TestHostileRequestsGetAClearError(t *testing.T) {
	r := newRegistry(t)
	const register = "POST /subjects/s/versions"
	r.fails(register, body(strings.Repeat(" ", 3<<20)), 413)
	chunked := &instance{Server: r.Server, t: t, prepare: func(req *http.Request) { req.ContentLength = -1 }}
	chunked.fails(register, body(strings.Repeat(" ", 3<<20)), 413)
	r.fails(register, `{"references":[`+strings.Repeat("{},", 100_000)+`{}]}`, 413)
	r.fails(register, body(`"int"`, `"metadata":{"properties":{"a":"`+strings.Repeat("x", 1_100_000)+`"}}`), 42209)
	r.fails(register, body(strings.Repeat(`{"type":"array","items":`, 20_000)+`"int"`+strings.Repeat("}", 20_000)), 42201)
	r.fails(register, body(`{"$ref":"file:///etc/passwd"}`, `"schemaType":"JSON"`), 42201)
	r.fails(register, body(`syntax = "proto3"; import "/etc/passwd"; message M { P p = 1; }`, `"schemaType":"PROTOBUF"`), 42201)
	r.fails("POST /subjects/"+strings.Repeat("s", 2000)+"/versions", avro("a"), 42208)
	r.register("s", avro("a"), 1, 1)
}

// stalledWriter is a client that does not read its response until release is closed.
type stalledWriter struct {
	*httptest.ResponseRecorder
	status  chan<- int
	release <-chan struct{}
}

func (w stalledWriter) Write(b []byte) (int, error) {
	w.status <- w.Code
	<-w.release
	return len(b), nil
}

func TestSlowClientsCannotExhaustMemory(t *testing.T) {
	r := newRegistry(t)
	r.register("large", body(`"int"`, `"metadata":{"properties":{"a":"`+strings.Repeat("x", 950_000)+`"}}`), 1, 1)
	r.register("small", avro("a"), 1, 2)
	status, release := make(chan int), make(chan struct{})
	defer close(release)
	for clients := 0; ; clients++ {
		go r.ServeHTTP(stalledWriter{httptest.NewRecorder(), status, release}, httptest.NewRequest("GET", "http://localhost/schemas/ids/1", nil))
		if <-status == http.StatusTooManyRequests {
			break
		} else if clients > 150 {
			t.Fatal("150 MB of responses are in progress")
		}
	}
	r.has("GET /schemas/ids/2", "")
}

func TestCyclicReferencesInAnImportedTopic(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	k.createTopic(1, "compact")
	for id, pair := range [][2]string{{"a", "b"}, {"b", "a"}} {
		k.produce(schemaKey(pair[0], 1), body(`["null","X"]`,
			fmt.Sprintf(`"id":%d,"references":[{"name":%[2]q,"subject":%[2]q,"version":1}]`, id+1, pair[1])))
	}
	k.registry().fails("GET /schemas/ids/1?format=resolved", "", 42201)
}

func FuzzRequests(f *testing.F) {
	f.Add(uint8(0), "subjects/s/versions", "normalize=true", body(record("a"), `"version":-1,"metadata":{"tags":{"a":null}}`))
	f.Add(uint8(0), "contexts/c/compatibility/subjects/s/versions/latest", "verbose=true",
		body(`"R"`, `"references":[{"name":"R","subject":"s","version":-1}],"ruleSet":{"domainRules":[{"name":"r","type":"CEL"}]}`))
	f.Add(uint8(1), "schemas", "offset=1&limit=1&aliases=true&subjectPrefix=:*:", "")
	f.Add(uint8(1), "schemas/ids/1", "subject=:.c:s&format=resolved", "")
	f.Add(uint8(2), "config/t", "", `{"compatibility":"NONE","alias":"s","defaultMetadata":{}}`)
	f.Add(uint8(2), "mode/:.c:", "force=true", `{"mode":"IMPORT"}`)
	f.Add(uint8(3), "subjects/s/versions/1", "permanent=false", "")
	r := startCluster(f).registry()
	f.Fuzz(func(t *testing.T, method uint8, path, query, body string) {
		client := &instance{Server: r.Server, t: t, prepare: func(req *http.Request) { req.URL.Path, req.URL.RawQuery = "/"+path, query }}
		if status, got := client.do([]string{"POST", "GET", "PUT", "DELETE"}[method%4]+" /", body); status >= 500 {
			t.Errorf("got %d %s", status, got)
		}
	})
}

func TestChangesAndLoginsAreAudited(t *testing.T) {
	t.Parallel()
	var audit bytes.Buffer
	r := secured(t, &audit, false)
	for _, tc := range []struct{ user, password, request, body, event string }{
		{"admin", "wrong", "GET /subjects", "", "verdict=Refused mechanism=Basic user=admin"},
		{"admin", "pw", "GET /subjects", "", "User:admin.*verdict=LoggedIn"},
		{"admin", "pw", "POST /subjects/s/versions", avro("a"), "outcome=Succeeded.*resourceName=s.*id:1"},
		{"admin", "pw", "POST /subjects/s/versions", avro("a"), "^$"},
		{"admin", "pw", "POST /subjects/s/versions", avro("a", "b"), "outcome=Failed.*error=Conflict"},
		{"admin", "pw", "PUT /config/s", `{"compatibility":"NONE"}`, "outcome=Succeeded.*compatibility:NONE"},
		{"admin", "pw", "DELETE /config/s", "", "DELETE outcome=Succeeded path=/config/s"},
		{"admin", "pw", "PUT /mode/s", `{"mode":"READONLY"}`, "outcome=Succeeded.*mode:READONLY"},
		{"admin", "pw", "DELETE /mode/s", "", "DELETE outcome=Succeeded path=/mode/s"},
		{"nobody", "pw", "DELETE /subjects/s", "", "User:nobody.*outcome=Denied"},
		{"nobody", "pw", "DELETE /contexts/c", "", "outcome=Denied"},
		{"nobody", "pw", "POST /brolga/take-over", "{}", "outcome=Denied"},
		{"admin", "pw", "DELETE /subjects/s/versions/1", "", "outcome=Succeeded"},
		{"admin", "pw", "DELETE /subjects/s?permanent=true", "", "outcome=Succeeded.*permanent=true"},
	} {
		audit.Reset()
		r.as(tc.user, tc.password).do(tc.request, tc.body)
		if !regexp.MustCompile(tc.event).Match(audit.Bytes()) {
			t.Errorf("%s: no event matches %s:\n%s", tc.request, tc.event, &audit)
		}
	}
}

func FuzzAuthorizationHeader(f *testing.F) {
	f.Add("Bearer e30.eyJleHAiOjFlOTl9.x")
	f.Add("Basic YTpi")
	f.Add("Bearer")
	r := startCluster(f).registry(func(o *registry.Options) {
		o.AuthenticateToken = func(context.Context, string) (registry.User, error) { return registry.User{}, registry.ErrCredentials }
	})
	f.Fuzz(func(t *testing.T, header string) {
		client := (&instance{Server: r.Server, t: t}).with("Authorization", header)
		if status, got := client.do("GET /subjects", ""); status != http.StatusUnauthorized && status != http.StatusTooManyRequests {
			t.Errorf("got %d %s", status, got)
		}
	})
}
