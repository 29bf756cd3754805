package daemon

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/tables"
)

const (
	payrollTable = "/v1/namespaces/kafka/tables/payroll"
	salarySchema = `{"schema":"{\"type\":\"record\",\"name\":\"r\",\"fields\":[{\"name\":\"salary\",\"type\":\"int\"}]}"}`
)

func withTables(t *testing.T, more ...string) []string {
	return append([]string{"tables.url=file://" + t.TempDir(), "tables.listener=http://127.0.0.1:0", "tables.interval.ms=1000"}, more...)
}

// tableUser manages tables as one principal.
type tableUser struct {
	*kgo.Client
	t *testing.T
}

func newTableUser(t *testing.T, address string, more ...kgo.Opt) tableUser {
	more = append(more, kgo.SeedBrokers(address), kgo.AllowAutoTopicCreation())
	client := must(kgo.NewClient(append(more, adminapi.ClientOptions()...)...))(t)
	t.Cleanup(client.Close)
	return tableUser{client, t}
}

func (u tableUser) produce(topic string, value ...byte) {
	must(u.ProduceSync(u.t.Context(), &kgo.Record{Topic: topic, Value: value}).First())(u.t)
}

func (u tableUser) set(topic, key, value string) {
	results := must(kadm.NewClient(u.Client).AlterTopicConfigs(u.t.Context(), []kadm.AlterConfig{{Name: key, Value: &value}}, topic))(u.t)
	check(u.t, results[0].Err)
}

// await waits until the JSON of a table's description, or for "" of the list, has all the parts.
func (u tableUser) await(topic string, parts ...string) string {
	u.t.Helper()
	return awaitText(u.t, func() string {
		var result any
		var err error
		if topic == "" {
			result, err = manage.ListTables(u.t.Context(), u.Client)
		} else {
			result, err = manage.DescribeTable(u.t.Context(), u.Client, topic)
		}
		return fmt.Sprintf("%s %v", must(json.Marshal(result))(u.t), err)
	}, parts...)
}

func awaitText(t *testing.T, get func() string, parts ...string) (text string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		text = get()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				return fmt.Errorf("no %s in %s", part, text)
			}
		}
		return nil
	})
	return text
}

// warehouse opens the store of a node's tables.
func (r *running) warehouse() *tables.Warehouse {
	return must(tables.OpenSettings(r.Config.Set()))(r.t)
}

// awaitRows returns what is stored in a table, once it has a number of rows.
func awaitRows(t *testing.T, warehouse *tables.Warehouse, topic string, rows int) (contents adminapi.TableContents) {
	t.Helper()
	waittest.Eventually(t, func() (err error) {
		if contents, err = warehouse.Describe(t.Context(), topic); err == nil && contents.Rows != int64(rows) {
			err = fmt.Errorf("got %d rows, want %d", contents.Rows, rows)
		}
		return err
	})
	return contents
}

func TestTablesAreOnByDefaultOnlyWithoutAConfigurationFile(t *testing.T) {
	mustEqual(t, must(Load(nil))(t).String(services.TablesURLKey), "file://"+must(filepath.Abs("brolga-tables"))(t))
	mustEqual(t, must(Load([]string{"--override=log.dirs=."}))(t).String(services.TablesURLKey), "")
	file := seedFile(t, "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://localhost:0")
	mustEqual(t, must(Load([]string{file}))(t).String(services.TablesURLKey), "")
}

func TestTableLifecycle(t *testing.T) {
	t.Parallel()
	store := filepath.Join(t.TempDir(), "tables")
	n := start(t, t.TempDir(), withTables(t, "tables.url=file://"+store, "tables.namespace=hr", "metrics.listener=http://127.0.0.1:0")...)
	defer n.stop()
	u, catalog := newTableUser(t, n.address()), proxyClient{t, n.catalogURL()}
	u.produce("payroll", 0, 0, 0, 0, 9)
	u.await("payroll", `{"Table":null,"settings"`, store, catalog.url)
	u.await("", `{"Tables":null,"settings":{}} <nil>`)
	catalog.expect("", "GET /v1/namespaces/hr/tables", "", 200, `"identifiers":[]`)
	_, err := os.Stat(store)
	mustEqual(t, os.IsNotExist(err), true)

	u.set("payroll", "table.enable", "true")
	u.await("payroll", `"rows":1`, `"errorRows":1`, `"current"`, "kafka_offset", store+"/hr/payroll")
	mustEqual(t, n.Image().TopicByName("_schemas"), nil)
	mustContain(t, fetchText(t, n.MetricsURL()), `brolga_table_rows{topic="payroll"} 1`)
	catalog.expect("", "GET /v1/config", "", 200, "HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}")
	catalog.expect("", "GET /v1/namespaces", "", 200, `[["hr"]]`)
	catalog.expect("", "GET /v1/namespaces?parent=hr", "", 200, `[]`)
	catalog.expect("", "GET /v1/namespaces/hr/tables/payroll", "", 200, `"metadata-location"`)
	catalog.expect("", "HEAD /v1/namespaces/hr/tables/payroll", "", 204, "")
	catalog.expect("", "GET /v1/namespaces/hr/tables/..%2Fhr%2Fpayroll", "", 404, "NoSuchTable")
	catalog.expect("", "GET "+payrollTable, "", 404, "NoSuchNamespace")
	catalog.expect("", "DELETE /v1/namespaces/hr/tables/payroll", "", 403, "read-only")

	u.set("payroll", "table.enable", "false")
	u.await("", `"rows":1`, `"stopped"`)
	u.set("payroll", "table.enable", "true")
	u.await("", `"current"`)
	must(kadm.NewClient(u.Client).DeleteTopic(t.Context(), "payroll"))(t)
	u.await("", `"topicDeleted":true`, `"stopped"`)
	must(kadm.NewClient(u.Client).CreateTopic(t.Context(), 1, 1, map[string]*string{"table.enable": new("true")}, "payroll"))(t)
	u.await("", `"blocked"`)
	mustContain(t, n.Health().Summary, "blocked for table payroll")
	u.set("payroll", "table.enable", "false")
	u.await("", `"stopped"`)
	check(t, n.warehouse().Delete(t.Context(), "payroll"))
	catalog.expect("", "GET /v1/namespaces/hr/tables", "", 200, `"identifiers":[]`)
}

func TestTableJSONColumnsCanBeTurnedOff(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withTables(t)...)
	defer n.stop()
	u := newTableUser(t, n.address())
	for setting, want := range map[string]bool{"true": true, "false": false} {
		u.produce(setting, []byte(`{"pizza":"funghi"}`)...)
		u.set(setting, "table.json.columns", setting)
		u.set(setting, "table.enable", "true")
		mustEqual(t, strings.Contains(u.await(setting, `"rows":1`, "kafka_value"), "pizza"), want)

		standalone := must(tryTableWriter(t, "bootstrap.servers="+n.address(), "topics="+setting, "table.json.columns="+setting))(t)
		mustEqual(t, strings.Contains(fmt.Sprint(awaitRows(t, standalone.warehouse, setting, 1).Columns), "pizza"), want)
	}
}

func TestTableRetentionDropsRows(t *testing.T) {
	t.Parallel()
	for maintenance, want := range map[string]string{"true": `"rows":0`, "false": `"rows":3`} {
		n := start(t, t.TempDir(), withTables(t, "tables.maintenance="+maintenance)...)
		defer n.stop()
		u := newTableUser(t, n.address())
		u.produce("t")
		u.set("t", "table.enable", "true")
		u.await("t", `"rows":1`)
		u.set("t", "table.retention.ms", "1")
		if maintenance == "false" { // two more rounds show that nothing was dropped between them
			u.produce("t")
			u.await("t", `"rows":2`)
			u.produce("t")
		}
		u.await("t", want, `"current"`)
	}
}

func TestTableIntervalIsConfigurable(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withTables(t)...)
	defer n.stop()
	u := newTableUser(t, n.address())
	u.produce("t")
	u.set("t", "table.enable", "true")
	u.await("t", `"rows":1`)
	began := time.Now()
	for _, want := range []string{`"rows":2`, `"rows":3`, `"rows":4`} {
		u.produce("t")
		u.await("t", want)
	}
	if elapsed := time.Since(began); elapsed > time.Minute { // the default interval would take 90 seconds
		t.Errorf("three rounds with an interval of one second took %v", elapsed)
	}
}

func TestRefusedTablesAreReported(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		topic, want string
		settings    []string
	}{
		{"t", "set tables.url", nil},
		{"__t", "internal topic", withTables(t, "tables.allowed.topics=*")},
		{"t", "tables.allowed.topics", withTables(t, "tables.allowed.topics=other*")},
		{"t", "tables.allowed.topics", withTables(t, withAuthorizer, "allow.everyone.if.no.acl.found=true")},
	} {
		n := start(t, t.TempDir(), c.settings...)
		defer n.stop()
		u := newTableUser(t, n.address())
		u.await(c.topic, `"refusal"`, c.want)
		u.produce(c.topic)
		u.set(c.topic, "table.enable", "true")
		u.await("", `"failing"`, c.want)
		mustContain(t, n.Health().Find(health.TableBlocked).Cause, c.want)
		mustEqual(t, len(n.ExportedTopics()), 0)
	}
}

func TestTableWriterFindsTheSchemasOfAnotherProcess(t *testing.T) {
	t.Parallel()
	other := start(t, t.TempDir(), anyRegistryPort)
	defer other.stop()
	for setting, want := range map[string]string{
		"confluent.schema.registry.url": "salary", "console.schema.registry.url": "salary",
		"_schemas": "salary", "another-topic": "set confluent.schema.registry.url",
	} {
		n := start(t, t.TempDir(), withTables(t, setting+"="+other.registryURL())...)
		t.Cleanup(n.stop)
		schemas := other
		if !strings.HasSuffix(setting, ".url") {
			schemas = startStandalone(t, config.Properties{
				"kafkastore.bootstrap.servers": n.address(), "kafkastore.topic": setting, "listeners": "http://127.0.0.1:0",
			})
		}
		proxyClient{t, schemas.registryURL()}.expect("", "POST /subjects/t-value/versions", salarySchema, 200, `"id":1`)
		u := newTableUser(t, n.address())
		u.produce("t", 0, 0, 0, 0, 1, 2)
		u.set("t", "table.enable", "true")
		u.await("t", want, `"errorRows":0`)
	}
}

// checkCatalogAccess starts without permissions for alice, and calls withDescribe before she gets Read.
func checkCatalogAccess(t *testing.T, url string, admin *kgo.Client, withDescribe func()) {
	catalog := proxyClient{t, url}
	catalog.expect("", "GET /v1/config", "", 401, "NotAuthorized")
	catalog.expect("", "GET "+payrollTable, "", 401, "Invalid credentials", "Authorization: Bearer alice:wrong")
	setACL(t, admin, "alice", "*", kmsg.ACLOperationDescribe, kmsg.ACLPermissionTypeAllow)
	withDescribe()
	catalog.expect("alice:pw", "GET /v1/namespaces/kafka/tables", "", 200, `"identifiers":[]`)
	catalog.expect("alice:pw", "GET "+payrollTable, "", 404, "NoSuchTable")
	catalog.expect("alice:pw", "HEAD "+payrollTable, "", 404, "")
	setACL(t, admin, "alice", "*", kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow)
	awaitText(t, func() string {
		resp := catalog.send("alice:pw", "HEAD "+payrollTable, "")
		defer resp.Body.Close()
		return resp.Status
	}, "204")
	catalog.expect("alice:pw", "GET /v1/namespaces/kafka/tables", "", 200, "payroll")
	catalog.expect("", "GET "+payrollTable, "", 200, "kafka_offset", "Authorization: Bearer alice:pw")
}

func TestTablesOnASecuredCluster(t *testing.T) {
	t.Parallel()
	audit := filepath.Join(t.TempDir(), "audit.log")
	n, client, _ := startForRegistry(t, withTables(t, "tables.allowed.topics=pay*", anyRegistryPort, "audit.log.file="+audit,
		"super.users=User:ANONYMOUS;User:registry", "storage.s3.access.key.id=hush", "storage.s3.secret.access.key=hush")...)
	defer n.stop()
	schemas := proxyClient{t, n.registryURL()}
	schemas.expect("registry:pw", "POST /subjects/shared/versions", salarySchema, 200, `"id":1`)
	schemas.expect("registry:pw", "POST /subjects/other-value/versions", strings.ReplaceAll(salarySchema, "salary", "hush"), 200, `"id":2`)
	schemas.expect("registry:pw", "POST /subjects/payroll-value/versions",
		`{"schema":"{\"type\":\"array\",\"items\":\"r\"}","references":[{"name":"r","subject":"shared","version":1}]}`, 200, `"id":3`)
	admin := newTableUser(t, n.address())
	admin.produce("payroll", 0, 0, 0, 0, 2, 2)
	admin.produce("payroll", 0, 0, 0, 0, 3, 0)
	admin.set("payroll", "table.enable", "true")
	mustEqual(t, strings.Contains(admin.await("payroll", `"rows":3`, `"errorRows":1`, "salary", `"login":true`), "hush"), false)

	alice := newTableUser(t, n.Address("SASL_PLAINTEXT"), kgo.SASL(plain.Auth{User: "alice", Pass: "pw"}.AsMechanism()))
	alice.await("payroll", `"Table":null`, "DESCRIBE")
	alice.await("", `{"Tables":null,"settings":{}} <nil>`)
	admin.set("payroll", "table.enable", "false")
	admin.await("", `"stopped"`)
	alice.await("", `{"Tables":null,"settings":{}} <nil>`)
	checkCatalogAccess(t, n.catalogURL(), client, func() {
		text := alice.await("payroll", `"rows":3`)
		mustEqual(t, strings.Contains(text, "salary") || strings.Contains(text, "lastError") || strings.Contains(text, `"view"`), false)
	})
	alice.await("payroll", "salary", "lastError", `"view"`)
	awaitText(t, func() string { return string(must(os.ReadFile(audit))(t)) }, "table-catalog", "GET "+payrollTable)

	admin.produce("other")
	admin.set("other", "table.enable", "true")
	setACL(t, client, "alice", "*", kmsg.ACLOperationAlter, kmsg.ACLPermissionTypeAllow)
	findings := func(u tableUser) func() string {
		return func() string {
			return fmt.Sprint(adminapi.Call[adminapi.ReplicaStatus](t.Context(), u.Broker(1), adminapi.ReplicaStatusOperation, nil))
		}
	}
	awaitText(t, findings(admin), "table_blocked other")
	mustEqual(t, strings.Contains(awaitText(t, findings(alice), "} <nil>"), "other"), false)
}

func TestTableCatalogResolvesADottedNameBeforeItAuthorizes(t *testing.T) {
	t.Parallel()
	n, client, _ := startForRegistry(t, withTables(t, "tables.allowed.topics=db.*", "super.users=User:ANONYMOUS")...)
	defer n.stop()
	admin := newTableUser(t, n.address())
	for _, topic := range []string{"db.public.orders", "db.private.orders"} {
		admin.produce(topic)
		admin.set(topic, "table.enable", "true")
		admin.await(topic, `"current"`)
	}
	acls := kadm.NewACLs().Topics("orders", "db.public.orders").ResourcePatternType(kadm.ACLPatternLiteral)
	must(kadm.NewClient(client).CreateACLs(t.Context(), acls.Allow("User:alice").Operations(kadm.OpRead)))(t)
	catalog := proxyClient{t, n.catalogURL()}
	awaitText(t, func() string {
		resp := catalog.send("alice:pw", "HEAD /v1/namespaces/kafka/tables/db.public.orders", "")
		defer resp.Body.Close()
		return resp.Status
	}, "204")
	for namespace, status := range map[string]int{
		"kafka.db.public": 200, "kafka%1Fdb%1Fpublic": 200, "kafka.db.private": 404, "kafka%1Fdb%1Fprivate": 404, "db.public": 404,
	} {
		catalog.expect("alice:pw", "GET /v1/namespaces/"+namespace+"/tables/orders", "", status, "")
	}
}

func TestTableCatalogUsesHTTPSAndChecksTheHost(t *testing.T) {
	t.Parallel()
	dir, a := t.TempDir(), authtest.NewAuthority(t)
	a.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	n := start(t, t.TempDir(), withTables(t, services.CatalogKey+"=https://127.0.0.1:0", "listener.name.tables.ssl.keystore.type=PEM",
		"listener.name.tables.ssl.keystore.location="+filepath.Join(dir, "node.pem"))...)
	defer n.stop()
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: a.Trust(filepath.Join(dir, "trust.pem")), ServerName: "localhost"}}
	for host, want := range map[string]int{"localhost": 200, "attacker.example": 403} {
		req := must(http.NewRequest("GET", n.catalogURL()+"/v1/config", nil))(t)
		req.Host = host
		resp := must(transport.RoundTrip(req))(t)
		resp.Body.Close()
		mustEqual(t, resp.StatusCode, want)
		mustEqual(t, resp.TLS != nil, true)
	}
}

func TestExternalTableCatalogReplacesTheBuiltInOne(t *testing.T) {
	t.Parallel()
	requests := &logText{}
	external := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		r.ParseForm()
		user, password, _ := r.BasicAuth()
		fmt.Fprintln(requests, r.URL.Path, r.Form, user, password, r.Header.Get("Authorization"))
		if r.URL.Path != "/login" {
			w.WriteHeader(http.StatusTeapot)
		}
		fmt.Fprint(w, `{"access_token":"issued","token_type":"bearer"}`)
	}))
	defer external.Close()
	for _, login := range []string{"token=hush1", "client.id=me1 client.secret=hush2 scope=all1 token.url=" + external.URL + "/login"} {
		settings := withTables(t)
		for setting := range strings.FieldsSeq(login + " warehouse=lake url=" + external.URL) {
			settings = append(settings, "tables.catalog."+setting)
		}
		n := start(t, t.TempDir(), settings...)
		defer n.stop()
		mustEqual(t, n.catalogURL(), "")
		text := newTableUser(t, n.address()).await("t", `"storeError"`, `"catalogUrl":"`+external.URL)
		mustEqual(t, strings.Contains(text, "hush"), false)
	}
	awaitText(t, requests.String, "Bearer hush1", "me1", "hush2", "all1", "Bearer issued", "warehouse:[lake]")
}

func TestHungTableStoreAffectsNeitherProducersNorRetentionNorShutdown(t *testing.T) {
	t.Parallel()
	requests, release := &logText{}, make(chan struct{})
	store := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		fmt.Fprint(requests, "hanging")
		<-release
	}))
	defer store.Close()
	defer close(release)
	n := start(t, t.TempDir(), withTables(t, "tables.url=s3://lake", "storage.s3.endpoint="+store.URL, "storage.s3.region=r",
		"storage.s3.access.key.id=a", "storage.s3.secret.access.key=b", "storage.request.timeout.ms=3600000",
		"log.retention.check.interval.ms=50", "log.initial.task.delay.ms=0")...)
	defer n.stop()
	u := newTableUser(t, n.address())
	u.produce("t")
	u.set("t", "table.enable", "true")
	awaitText(t, requests.String, "hanging")
	u.produce("t")
	u.set("t", "retention.ms", "1")
	awaitText(t, func() string {
		return fmt.Sprint(must(kadm.NewClient(u.Client).ListStartOffsets(t.Context(), "t"))(t)["t"][0].Offset)
	}, "2")
	status := must(adminapi.Call[adminapi.TableStatus](t.Context(), u.Broker(1), adminapi.TableStatusOperation, nil))(t)
	mustEqual(t, len(status.Tables), 1)
	mustEqual(t, n.Health().Find(health.TableBehind), nil)
}

// tableWriter is a standalone table writer.
type tableWriter struct {
	*host.Host
	warehouse *tables.Warehouse
	log       *logText
}

func tryTableWriter(t *testing.T, more ...string) (w tableWriter, err error) {
	lines := append([]string{"topics=payroll", "metrics.listener=http://127.0.0.1:0"}, withTables(t, more...)...)
	props := must(config.Parse(strings.NewReader(strings.Join(lines, "\n"))))(t)
	w.log = &logText{}
	if w.Host, err = tryStandalone(t, services.TableWriter(), props, w.log); err == nil {
		w.warehouse = must(tables.OpenSettings(props))(t)
	}
	return w, err
}

func TestStandaloneTableWriterRejectsMistakes(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{
		"tables.url=", "topics=", "topics=a/b", "tables.intervall.ms=1", "tables.interval.ms=1", "tables.allowed.topics=a", "storage.url=x",
		"table.retention.ms=1d", "tables.listener=8181", "bootstrap.servers=", "schema.registry.basic.auth.user.info=a:b",
		"table.json.columns=off", "schema.registry.url=http://a:b@registry:8081",
	} {
		_, err := tryTableWriter(t, "bootstrap.servers=127.0.0.1:1", setting)
		key, _, _ := strings.Cut(setting, "=")
		mustContain(t, fmt.Sprint(err), key)
	}
	_, err := tryTableWriter(t, "bootstrap.servers=127.0.0.1:1", "schema.registry.ssl.truststore.location=/missing.pem")
	mustContain(t, fmt.Sprint(err), "missing.pem")
}

func TestStandaloneTableWriterAcceptsARegistryLoginWithoutAPassword(t *testing.T) {
	t.Parallel()
	must(tryTableWriter(t, "bootstrap.servers=127.0.0.1:1", "schema.registry.url=127.0.0.1:1", "schema.registry.basic.auth.user.info=a"))(t)
}

func TestStandaloneTableWriterOnASecuredCluster(t *testing.T) {
	t.Parallel()
	n, admin, _ := startForRegistry(t, anyRegistryPort)
	t.Cleanup(n.stop)
	status := func(s tableWriter) func() string {
		return func() string { return s.log.String() + fetchText(t, metricsURL(s.log)) }
	}
	rows := func(total, errors int) []string {
		return []string{
			fmt.Sprintln(`brolga_table_rows{topic="payroll"}`, total), fmt.Sprintln(`brolga_table_error_rows{topic="payroll"}`, errors),
		}
	}
	someRows, someErrorRows := regexp.MustCompile(`brolga_table_rows\S+ [1-9]`), regexp.MustCompile(`brolga_table_error_rows\S+ [1-9]`)

	s := must(tryTableWriter(t, "bootstrap.servers="+n.Address("SASL_PLAINTEXT"), "client.security.protocol=SASL_PLAINTEXT",
		"client.sasl.mechanism=PLAIN", "client.sasl.jaas.config="+auth.PlainModule+` required username="registry" password="pw";`,
		"schema.registry.url="+n.registryURL(), "schema.registry.basic.auth.user.info=registry:pw"))(t)
	text := awaitText(t, status(s), "Failed to copy records", `brolga_health_finding{finding="table_behind",severity="warning"} 0`)
	mustEqual(t, someRows.MatchString(text), false)
	setACL(t, admin, "registry", "*", kmsg.ACLOperationWrite, kmsg.ACLPermissionTypeAllow)
	setACL(t, admin, "registry", "*", kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow)
	awaitText(t, status(s), rows(1, 0)...)
	proxyClient{t, n.registryURL()}.expect("registry:pw", "POST /subjects/payroll-value/versions", salarySchema, 200, `"id":1`)
	tableUser{admin, t}.produce("payroll", 0, 0, 0, 0, 1, 2)
	awaitText(t, status(s), rows(2, 0)...)
	checkCatalogAccess(t, s.URLs[0], admin, func() {})

	// On this listener, the writer is a super user, whose access its callers must not inherit.
	s = must(tryTableWriter(t, "bootstrap.servers="+n.address()))(t)
	proxyClient{t, s.URLs[0]}.expect("", "GET "+payrollTable, "", 403, "locked")
	mustEqual(t, someErrorRows.MatchString(awaitText(t, status(s), "set schema.registry.url")), false)
	s = must(tryTableWriter(t, "bootstrap.servers="+n.address(), "schema.registry.url=none"))(t)
	awaitText(t, status(s), rows(2, 1)...)
}
