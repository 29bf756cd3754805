package daemon

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/auth"
)

const ownCluster = "/api/v1/clusters/brolga"

// await polls a route until its response satisfies a condition.
func (b *browser) await(path string, done func(response string) bool) {
	b.t.Helper()
	waittest.Eventually(b.t, func() error {
		if status, text := b.send("GET", path, ""); status != http.StatusOK || !done(text) {
			return fmt.Errorf("unexpected response from %s: %d %s", path, status, text)
		}
		return nil
	})
}

func containing(part string) func(string) bool {
	return func(text string) bool { return strings.Contains(text, part) }
}

func lagChart(text string) []float64 {
	var h history.ClusterHistory
	json.Unmarshal([]byte(text), &h)
	return h.Lag
}

func TestHistoryIsFilteredByCurrentPermissions(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	admin := kadm.NewClient(client)
	offsets := kadm.Offsets{}
	offsets.AddOffset("payroll", 0, 0, -1)
	check(t, admin.CommitAllOffsets(t.Context(), "auditors", offsets))
	setACL(t, client, "alice", "*", kmsg.ACLOperationAll, allow)
	groupACL := kadm.NewACLs().Groups("auditors").Allow("User:alice").Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral)
	must(admin.CreateACLs(t.Context(), groupACL))(t)

	b := newBrowser(t, n, "127.0.0.1").login("alice")
	b.await(ownCluster+"/history", func(text string) bool { return slices.Contains(lagChart(text), 1) })
	b.expect(http.StatusOK, "POST", payroll+"/partitions", `{"total":2}`)
	b.expect(http.StatusOK, "POST", "/api/v1/logout", "{}")
	b.login("alice")
	mustEqual(t, slices.Max(lagChart(b.expect(http.StatusOK, "GET", ownCluster+"/history", ""))), 1)
	b.await(ownCluster+"/events", containing("Topic payroll was expanded"))

	setACL(t, client, "alice", "*", kmsg.ACLOperationAll, deny)
	mustEqual(t, slices.Max(lagChart(b.expect(http.StatusOK, "GET", ownCluster+"/history", ""))), 0)
	for _, path := range []string{"/events", "/events?topic=payroll", "/overview"} {
		text := b.expect(http.StatusOK, "GET", ownCluster+path, "")
		if strings.Contains(text, "payroll") || strings.Contains(text, "__consumer") {
			t.Errorf("%s names a hidden topic: %s", path, text)
		}
	}
}

// A standalone node has no inter-broker credentials, and here no super user either.
func TestHistoryIsCollectedWithoutALogin(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, withConsole, withAuthorizer, "allow.everyone.if.no.acl.found=true",
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw";`)
	defer n.stop()
	awaitFile := func(part string) {
		newBrowser(t, n, "127.0.0.1").await("/healthz", func(string) bool {
			text, _ := os.ReadFile(filepath.Join(dir, "console-history.dat"))
			return strings.Contains(string(text), part)
		})
	}
	awaitFile(`"groups":true`)
	client := producePayroll(t, n)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow) // hides the topic from all other users
	awaitFile("payroll")
	newBrowser(t, n, "127.0.0.1").login("alice").await(ownCluster+"/events", containing("Topic payroll was created"))
}

func TestHistorySurvivesRestartsAndDamage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "console-history.dat")
	run := func(topic string, wantEvents ...string) {
		n := start(t, dir, withConsole)
		defer n.stop()
		b := newBrowser(t, n, "127.0.0.1")
		b.expect(http.StatusOK, "POST", ownCluster+"/topics", `{"name":"`+topic+`","partitions":1}`)
		b.await(ownCluster+"/history", func(text string) bool { return len(lagChart(text)) > 0 })
		for _, want := range wantEvents {
			b.await(ownCluster+"/events", containing(want))
		}
	}
	run("first", "Topic first")
	run("second", "Topic first", "Topic second", "Broker 1 restarted")
	check(t, os.WriteFile(file, []byte("\x00garbage"), 0o600))
	run("third", "Topic third")
	check(t, os.Remove(file))
	check(t, os.Symlink(file, file)) // can be neither read nor opened for writing
	run("fourth", "Topic fourth")
}

func TestSavedSearchesAreStoredInTheClusterMetadata(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	const searches, search = payroll + "/searches", `{"name":"bonus","query":"q=bonus"}`
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	b.expect(http.StatusNotFound, "POST", searches, search)
	setACL(t, client, "alice", "*", kmsg.ACLOperationDescribe, allow)
	b.expect(http.StatusForbidden, "POST", searches, search)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	b.expect(http.StatusOK, "POST", searches, search)
	b.await(searches, containing(search))

	admin := kadm.NewClient(client)
	mustEqual(t, fmt.Sprint(must(admin.ListTopicsWithInternal(t.Context()))(t).Names()), "[payroll]")
	configs := must(admin.DescribeBrokerConfigs(t.Context()))(t)[0].Configs
	if slices.ContainsFunc(configs, func(c kadm.Config) bool { return strings.HasPrefix(c.Key, "console.") }) {
		t.Errorf("the search is listed as a broker config: %+v", configs)
	}
	replaced := must(admin.AlterBrokerConfigsState(t.Context(), []kadm.AlterConfig{{Name: "min.insync.replicas", Value: new("1")}}))(t)
	check(t, replaced[0].Err)
	b.await(searches, containing(search))
	b.expect(http.StatusOK, "DELETE", searches+"/bonus", "")
	b.await(searches, containing(`"searches":[]`))

	b.expect(http.StatusOK, "POST", searches, search)
	setACL(t, client, "alice", "*", kmsg.ACLOperationAll, deny)
	b.expect(http.StatusNotFound, "GET", searches, "")
	b.expect(http.StatusNotFound, "DELETE", searches+"/bonus", "")
}
