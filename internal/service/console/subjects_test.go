package console

import (
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const (
	orderV1 = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"note","type":["null","string"]}]}`
	orderV2 = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"note","type":"string"}]}`
)

// fakeRegistry is an external registry that counts its requests.
type fakeRegistry struct {
	*srfake.Registry
	requests atomic.Int64
}

func newFakeRegistry(t *testing.T, options ...srfake.Option) *fakeRegistry {
	r := &fakeRegistry{Registry: srfake.New(options...)}
	t.Cleanup(r.Close)
	r.Intercept(func(http.ResponseWriter, *http.Request) bool { r.requests.Add(1); return false })
	return r
}

func (r *fakeRegistry) configure(o *Options) {
	o.Clusters[0].Registry = codec.Config{URLs: []string{r.URL()}}
}

func avroSchema(text string) view.NewSchema {
	return view.NewSchema{SchemaText: view.SchemaText{Schema: text}}
}

func subjectNames(rows []view.SubjectRow) string {
	var names []string
	for _, r := range rows {
		names = append(names, r.Name)
	}
	return strings.Join(names, " ")
}

func TestSubjectRoutesWithoutRegistry(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	if page := get[view.SubjectPage](w, "GET", "subjects", nil); page.Registry.Configured {
		t.Errorf("page = %+v", page)
	}
	w.rejected("POST", "subjects/a/versions", avroSchema(orderV1), 404, "NOT_AVAILABLE")
}

// TestSubjectListFetchesOnlyItsPage verifies that the cost of a page does not depend on the number of subjects.
func TestSubjectListFetchesOnlyItsPage(t *testing.T) {
	t.Parallel()
	r := newFakeRegistry(t)
	for i := range 3000 {
		r.SeedSchema(fmt.Sprintf("t%04d-value", i), 1, 1, sr.Schema{Schema: orderV1})
	}
	w := newTestEnv(t, r.configure)
	w.topic("t2012", 1)
	page := get[view.SubjectPage](w, "GET", "subjects?q=T201+value&offset=2&limit=3", nil)
	want := view.SubjectRow{Name: "t2012-value", Type: "AVRO", Versions: 1, Latest: 1, ID: 1, Compatibility: "BACKWARD", Inherited: true,
		Topic: "t2012", Part: "value"}
	if page.Total != 3000 {
		t.Errorf("got %d subjects in all, want 3000", page.Total)
	}
	if page.Matched != 10 {
		t.Errorf("got %d matching subjects, want 10", page.Matched)
	}
	if len(page.Subjects) != 3 {
		t.Errorf("got %d listed subjects, want 3", len(page.Subjects))
	} else if page.Subjects[0] != want {
		t.Errorf("the first subject is %+v, want %+v", page.Subjects[0], want)
	} else if page.Subjects[1].Topic != "" {
		t.Errorf("the second subject's topic is %q, want none", page.Subjects[1].Topic)
	}
	if n := r.requests.Load(); n > 4+3*4 { // each list takes a second request, which finds no further page
		t.Errorf("a page of 3 subjects took %d requests", n)
	}
	if got := subjectNames(get[view.TopicSubjects](w, "GET", "topics/t2012/subjects", nil).Subjects); got != "t2012-value" {
		t.Errorf("subjects of the topic: %s", got)
	}
}

func TestReadOnlyRegistryIsReported(t *testing.T) {
	t.Parallel()
	r := newFakeRegistry(t)
	if err := r.SetMode("", sr.ModeReadOnly); err != nil {
		t.Fatal(err)
	}
	w := newTestEnv(t, r.configure)
	if v := get[view.SubjectPage](w, "GET", "subjects", nil).Registry; !strings.Contains(v.Notice, "read-only") {
		t.Errorf("registry = %+v", v)
	}
	v := get[view.Registered](w, "POST", "subjects/a/versions?dryRun=true", avroSchema(orderV1))
	if !strings.Contains(v.Blocked, "read-only") {
		t.Errorf("dry run = %+v", v)
	}
}

// TestExternalRegistryRequiresAlter verifies that users do not gain the permissions of the console's registry credentials.
func TestExternalRegistryRequiresAlter(t *testing.T) {
	t.Parallel()
	r := newFakeRegistry(t)
	r.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: orderV1})
	r.SeedSchema("secret-value", 1, 2, sr.Schema{Schema: orderV2})
	w := newSecured(t, r.configure)
	w.login("ada", "pw")
	if page := get[view.SubjectPage](w, "GET", "subjects", nil); subjectNames(page.Subjects) != "orders-value" || page.Registry.Denied == "" {
		t.Errorf("page = %+v", page)
	}
	get[view.SchemaVersion](w, "GET", "subjects/orders-value/versions/1", nil)
	for _, path := range []string{"", "/versions/1", "/versions/1/example"} {
		w.rejected("GET", "subjects/secret-value"+path, nil, 403, "FORBIDDEN")
	}
	w.rejected("POST", "subjects/orders-value/versions", avroSchema(orderV2), 403, "FORBIDDEN")
	w.rejected("POST", "subjects/orders-value/delete", view.SubjectDeletion{}, 403, "FORBIDDEN")
	w.rejected("PATCH", "subjects/orders-value/config", view.CompatibilityChange{Compatibility: "NONE"}, 403, "FORBIDDEN")
	w.rejected("PATCH", "schema-registry/config", view.CompatibilityChange{Compatibility: "NONE"}, 403, "FORBIDDEN")
	secret := []view.SchemaReference{{Name: "Order", Subject: "secret-value", Version: 1}}
	w.rejected("POST", "topics/orders/schema-check", view.SchemaText{Schema: `"Order"`, References: secret}, 403, "FORBIDDEN")
	m := view.NewMessage{Value: new("{}"), ValueSchema: &codec.RecordSchema{Subject: "secret-value"}}
	w.rejected("POST", "topics/orders/messages?dryRun=true", view.Produce{Messages: []view.NewMessage{m}}, 403, "FORBIDDEN")

	w.extra = http.Header{}
	w.login("root", "pw")
	get[jsontype.Done](w, "POST", "subjects/secret-value/delete", view.SubjectDeletion{Permanent: true})
	if log := w.log.String(); r.SubjectExists("secret-value") || !strings.Contains(log, `secret-value was permanently deleted." user=root`) {
		t.Errorf("the deletion was not performed and audited:\n%s", log)
	}
}

// TestAddedClusterKeepsItsRegistry verifies that a registry's credentials and trusted certificates are used and saved,
// and that the password is never returned.
func TestAddedClusterKeepsItsRegistry(t *testing.T) {
	t.Parallel()
	r := newFakeRegistry(t, srfake.WithAuth("Basic YWRhOmh1bnRlcjI=")) // ada:hunter2
	r.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: orderV1})
	secure := httptest.NewTLSServer(r.Handler())
	defer secure.Close()
	state := filepath.Join(t.TempDir(), "state.json")
	withState := func(o *Options) { o.StateFile = state }
	w := newTestEnv(t, withState)
	registry := &view.NewSchemaRegistry{URL: secure.URL, Username: "ada", Password: "wrong"}
	in := view.NewCluster{Name: "other", BootstrapServers: w.fake.ListenAddrs(), SchemaRegistry: registry}
	try := func(want string) {
		t.Helper()
		if _, text := w.send("POST", "/api/v1/clusters?dryRun=true", in); !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("dry run = %s, want %q", text, want)
		}
	}
	try("certificate")
	registry.Certificates = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}))
	try("denied access")
	registry.URL, registry.Username = strings.Replace(secure.URL, "//", "//ada:hunter2@", 1), ""
	try("1 subject")
	get[jsontype.Done](w, "POST", "/api/v1/clusters", in)

	restarted := newTestEnv(t, withState)
	_, list := restarted.send("GET", "/api/v1/clusters/other/subjects", nil)
	_, deletion := restarted.send("POST", "/api/v1/clusters/other/subjects/orders-value/delete?dryRun=true", struct{}{})
	_, clusters := restarted.send("GET", "/api/v1/clusters", nil)
	if !strings.Contains(list, "orders-value") {
		t.Errorf("the list lacks orders-value: %s", list)
	}
	if !strings.Contains(deletion, "--registry-user ada") {
		t.Errorf("the deletion lacks --registry-user ada: %s", deletion)
	}
	if all := list + deletion + clusters + w.log.String(); strings.Contains(all, "hunter2") {
		t.Errorf("the responses or the log reveal the password:\n%s", all)
	}
}

// TestRegistryURLCannotReadOtherServices verifies the protection against server-side request forgery.
func TestRegistryURLCannotReadOtherServices(t *testing.T) {
	t.Parallel()
	var followed atomic.Bool
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/redirect/subjects":
			http.Redirect(w, r, "/target", http.StatusFound)
		case "/target":
			followed.Store(true)
		case "/error/subjects":
			http.Error(w, `{"message":"confidential"}`, http.StatusInternalServerError)
		case "/object/subjects":
			io.WriteString(w, `{"token":"confidential"}`)
		case "/huge/subjects":
			io.WriteString(w, `["`+strings.Repeat("a", 17<<20)+`"]`)
		default:
			io.WriteString(w, "confidential")
		}
	}))
	defer other.Close()
	w := newTestEnv(t)
	for url, want := range map[string]string{
		other.URL + "/redirect": "redirect", other.URL + "/error": "HTTP status 500", other.URL + "/object": "not a list of subjects",
		other.URL + "/huge": "exceeds the limit of 16777216 bytes", other.URL: "not JSON", "http://169.254.169.254": "link-local",
		"file:///etc/passwd": "in the form", other.URL + "/admin?x=": "in the form",
	} {
		in := view.NewCluster{Name: "x", BootstrapServers: w.fake.ListenAddrs(), SchemaRegistry: &view.NewSchemaRegistry{URL: url}}
		status, text := w.send("POST", "/api/v1/clusters?dryRun=true", in)
		if status == http.StatusOK {
			t.Errorf("%s: the registry was accepted", url)
		}
		if !strings.Contains(text, want) {
			t.Errorf("%s: the response lacks %q: %.300s", url, want, text)
		}
		if strings.Contains(text, "confidential") {
			t.Errorf("%s: the response reveals what the server sent: %.300s", url, text)
		}
		if followed.Load() {
			t.Errorf("%s: a redirect was followed", url)
		}
	}
}

func TestRegistryVariablesOfKafkaUI(t *testing.T) {
	t.Parallel()
	variables := func(more ...string) (all []string) {
		for _, v := range append(more, "BOOTSTRAPSERVERS=k:9092") {
			all = append(all, "KAFKA_CLUSTERS_0_"+v)
		}
		return all
	}
	all, err := environmentClusters(variables("SCHEMAREGISTRY=https://a:8081/,https://b:8081", "SCHEMAREGISTRYAUTH_USERNAME=ada",
		"SCHEMA_REGISTRY_AUTH_PASSWORD=pw", "SCHEMAREGISTRYSSL_KEYSTORELOCATION=/key.jks", "SCHEMAREGISTRYSSL_KEYSTOREPASSWORD=k",
		"SSL_TRUSTSTORELOCATION=/trust.jks", "SCHEMANAMETEMPLATE=v.%s", "KEYSCHEMANAMETEMPLATE=k.%s", "DEFAULTKEYSERDE=Int64",
		"DEFAULTVALUESERDE=SchemaRegistry"))
	if err != nil {
		t.Fatal(err)
	}
	want := codec.Config{
		URLs: []string{"https://a:8081", "https://b:8081"}, User: "ada", Password: "pw", KeyTemplate: "k.%s", ValueTemplate: "v.%s",
		TLS: map[string]string{"ssl.keystore.location": "/key.jks", "ssl.keystore.password": "k", "ssl.truststore.location": "/trust.jks"},
	}
	o := all[0]
	if !reflect.DeepEqual(o.Registry, want) {
		t.Errorf("registry is %+v, want %+v", o.Registry, want)
	}
	if len(o.Properties) != 1 {
		t.Errorf("got the properties %v, want one", o.Properties)
	}
	if want := (records.Deserializers{KeyDeserializer: "long", ValueDeserializer: "schema"}); o.Deserializers != want {
		t.Errorf("deserializers are %+v, want %+v", o.Deserializers, want)
	}
	if topic, part := want.TopicOf("k.orders", func(name string) bool { return name == "orders" }); topic != "orders" || part != "key" {
		t.Errorf("subject k.orders belongs to %q, %q", topic, part)
	}
	for _, bad := range []string{"SCHEMAREGISTRY=ada:hunter2@registry", "SCHEMANAMETEMPLATE=fixed"} {
		if _, err := environmentClusters(variables(bad)); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: error %v", bad, err)
		}
	}
}

// TestRegistryWithClusterLogin verifies that a lab's registry receives each user's own credentials.
func TestRegistryWithClusterLogin(t *testing.T) {
	t.Parallel()
	r := newFakeRegistry(t, srfake.WithAuth("Basic YWRhOnB3")) // ada:pw
	w := newSecured(t, r.configure, func(o *Options) { o.Clusters[0].Registry.UseLogin = true })
	w.login("ada", "pw")
	get[view.Registered](w, "POST", "subjects/other/versions", avroSchema(orderV1))
	w.extra = http.Header{}
	w.login("root", "pw")
	w.rejected("GET", "subjects/other", nil, 403, "FORBIDDEN")
}
