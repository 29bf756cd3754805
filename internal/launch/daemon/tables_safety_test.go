package daemon

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/tables"
)

// recordsOfAllTeams registers schemas with one field each, and returns records for the topic orders that name them in every way.
func recordsOfAllTeams(t *testing.T, client *schemaclient.Client) (records []kgo.Record) {
	for _, c := range [][2]string{
		{"orders-value", "deleted"}, {"money", "cents"}, {"orders-value", "price"}, {"com.shop.Order", "shared"},
		{"payroll-value", "salary"}, {"orders-eu-value", "eu"}, {"orders-value-value", "suffix"},
		{":.hr:orders-value", "context"}, {":.open:events", "open"},
	} {
		subject, field, kind := c[0], c[1], "int"
		var d schemaclient.Definition
		if field == "price" {
			kind, d.References = "cents", []sr.SchemaReference{{Name: "cents", Subject: "money", Version: 1}}
		}
		d.Schema = fmt.Sprintf(`{"type":"record","name":%q,"fields":[{"name":%[1]q,"type":%q}]}`, field, kind)
		d = must(client.Register(t.Context(), subject, d))(t)
		guid := schema.Avro.AppendID(nil, schema.ID{GUID: uuid.MustParse(d.GUID)}, nil)
		records = append(records, kgo.Record{Value: append(guid, 2)},
			kgo.Record{Value: []byte{2}, Headers: []kgo.RecordHeader{{Key: schema.Header(false), Value: guid}}})
		if subject[0] != ':' { // the numbers of other contexts are taken in the default one
			value := []byte{0, 0, 0, 0, byte(d.ID), 2}
			records = append(records, kgo.Record{Key: value, Value: value})
		}
		if field == "deleted" {
			must(client.DeleteSubject(t.Context(), subject, sr.SoftDelete))(t)
		}
	}
	return records
}

func TestTablesUseOnlyTheirOwnAndSharedSubjects(t *testing.T) {
	t.Parallel()
	const shared = "tables.shared.subjects=com.shop.*,:.open:events"
	n, _, _ := startForRegistry(t, withTables(t, "tables.allowed.topics=*", shared, anyRegistryPort,
		"super.users=User:ANONYMOUS;User:registry")...)
	t.Cleanup(n.stop)
	external := []string{"confluent.schema.registry.url=" + n.registryURL(), "confluent.basic.auth.user.info=registry:pw"}
	other, _, _ := startForRegistry(t, withTables(t, append(external, "tables.allowed.topics=*", shared)...)...)
	t.Cleanup(other.stop)
	open := start(t, t.TempDir(), withTables(t, external...)...)
	t.Cleanup(open.stop)
	client := must(schemaclient.New(schemaclient.Options{
		URLs: []string{n.registryURL()}, Login: url.UserPassword("registry", "pw"), Now: time.Now,
	}))(t)
	records := recordsOfAllTeams(t, client)
	for _, broker := range []*running{n, other, open} {
		u := newTableUser(t, broker.address(), kgo.DefaultProduceTopic("orders"))
		for _, r := range records {
			must(u.ProduceSync(t.Context(), &r).First())(t)
		}
		u.set("orders", "table.enable", "true")
	}
	standalone := func(address string, more ...string) *tables.Warehouse {
		return must(tryTableWriter(t, append(more, "bootstrap.servers="+address, "topics=orders", shared,
			"schema.registry.url="+n.registryURL(), "schema.registry.basic.auth.user.info=registry:pw")...))(t).warehouse
	}
	expect := func(name string, warehouse *tables.Warehouse, rows int, want string) {
		t.Helper()
		contents := awaitRows(t, warehouse, "orders", rows)
		var fields []string
		for _, c := range contents.Columns {
			if !strings.HasPrefix(c.Name, "kafka_") {
				fields = append(fields, c.Name)
			}
		}
		slices.Sort(fields)
		if got := fmt.Sprint(fields, contents.ErrorRows); got != want || strings.Contains(contents.LastError, "-value") {
			t.Errorf("%s: got the fields and errors %s (%s), want %s", name, got, contents.LastError, want)
		}
	}
	withLogin := standalone(n.Address("SASL_PLAINTEXT"), "client.security.protocol=SASL_PLAINTEXT", "client.sasl.mechanism=PLAIN",
		"client.sasl.jaas.config="+auth.PlainModule+` required username="registry" password="pw";`)
	for name, s := range map[string]*tables.Warehouse{
		"built in": n.warehouse(), "external registry": other.warehouse(),
		"standalone": withLogin, "standalone, no login": standalone(n.address()),
	} {
		expect(name, s, len(records), "[deleted open price shared] 14")
	}
	for name, s := range map[string]*tables.Warehouse{"unsecured": open.warehouse(), "standalone, unsecured": standalone(open.address())} {
		expect(name, s, len(records), "[cents context deleted eu open price salary shared suffix] 0")
	}

	eu := must(client.Version(t.Context(), "orders-eu-value", 1))(t)
	must(client.Register(t.Context(), "orders-key", schemaclient.Definition{Schema: eu.Schema}))(t)
	newTableUser(t, n.address()).produce("orders", 0, 0, 0, 0, byte(eu.ID), 2)
	expect("registered after a refusal", n.warehouse(), len(records)+1, "[deleted eu open price shared] 14")
}

// copyOneRecord returns once the writer has committed to its group.
func (u tableUser) copyOneRecord(topic string) {
	u.produce(topic)
	u.set(topic, "table.enable", "true")
	awaitText(u.t, func() string {
		offsets, _ := kadm.NewClient(u.Client).FetchOffsets(u.t.Context(), adminapi.TableGroup)
		return fmt.Sprint(offsets[topic][0].At == 1)
	}, "true")
}

func TestABrokerWithoutItsTablesFilesWarns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, withTables(t)...)
	newTableUser(t, n.address()).copyOneRecord("t")
	n.stop()
	n = start(t, dir, withTables(t)...)
	defer n.stop()
	u := newTableUser(t, n.address())
	u.await("", `"lost":true`, `"rows":1`, `"current"`)
	mustContain(t, n.Health().Find(health.TableLost).Remedy, "brolga table reset")
	mustContain(t, fmt.Sprint(must(manage.DescribeTable(t.Context(), u.Client, "t"))(t).Warnings()), "The table was lost")
}

func TestAnEmptyURLTurnsTheTableWriterOff(t *testing.T) {
	t.Parallel()
	dir, settings := t.TempDir(), withTables(t)
	n := start(t, dir, settings...)
	newTableUser(t, n.address()).copyOneRecord("t")
	n.stop()
	n = start(t, dir, append(settings, "tables.url=")...)
	mustEqual(t, n.catalogURL(), "")
	newTableUser(t, n.address()).await("t", `"refusal"`, "set tables.url")
	newTableUser(t, n.address()).produce("t")
	n.stop()
	n = start(t, dir, settings...)
	defer n.stop()
	mustEqual(t, strings.Contains(newTableUser(t, n.address()).await("", `"rows":2`, `"current"`), `"lost"`), false)
}

func TestTableCatalogServesABurst(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withTables(t)...)
	defer n.stop()
	newTableUser(t, n.address()).copyOneRecord("payroll")
	conns := make([]net.Conn, min(150, n.MaxWebConns()))
	for i := range conns {
		conns[i] = must(net.Dial("tcp", must(url.Parse(n.catalogURL()))(t).Host))(t)
		defer conns[i].Close()
	}
	for _, conn := range slices.Backward(conns) { // the first response shows that all have been accepted
		fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", payrollTable)
		resp := must(http.ReadResponse(bufio.NewReader(conn), nil))(t)
		resp.Body.Close()
		mustEqual(t, resp.StatusCode, http.StatusOK)
	}
}

func TestOnlyUsersCommitsToTheTableGroupAreAudited(t *testing.T) {
	t.Parallel()
	audit := filepath.Join(t.TempDir(), "audit.log")
	n, _, _ := startForRegistry(t, withTables(t, "tables.allowed.topics=t", "audit.log.file="+audit,
		"super.users=User:ANONYMOUS;User:alice")...)
	admin := newTableUser(t, n.address(), kgo.ClientID(adminapi.TableGroup)) // has the node's principal and listener
	admin.copyOneRecord("t")
	impostor := newTableUser(t, n.Address("SASL_PLAINTEXT"), kgo.SASL(plain.Auth{User: "alice", Pass: "pw"}.AsMechanism()),
		kgo.ClientID(adminapi.TableGroup), kgo.SoftwareNameAndVersion(adminapi.TableGroup, "1"))
	var offsets kadm.Offsets
	offsets.AddOffset("t", 0, 0, -1)
	for _, u := range []tableUser{admin, impostor} {
		check(t, kadm.NewClient(u.Client).CommitAllOffsets(t.Context(), adminapi.TableGroup, offsets))
	}
	n.stop()
	mustEqual(t, strings.Count(string(must(os.ReadFile(audit))(t)), `"OffsetCommit"`), 2)
}
