package daemon

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/auth"
)

func TestConsoleLogsWhoChangedASearch(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	b.expect(http.StatusOK, "POST", payroll+"/searches", `{"name":"bonus","query":"q=bonus"}`)
	b.expect(http.StatusOK, "DELETE", payroll+"/searches/bonus", "")
	for _, verb := range []string{"Saved", "Removed"} {
		if !regexp.MustCompile(verb + ` search bonus .*payroll.*alice.*127\.0\.0\.1`).MatchString(n.text.String()) {
			t.Errorf("no log line %q with the user and address:\n%s", verb, n.text)
		}
	}
}

func TestConsoleSearchesRequireRead(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationDescribe, allow)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	b.expect(http.StatusForbidden, "GET", payroll+"/searches", "")
	b.expect(http.StatusForbidden, "DELETE", payroll+"/searches/none", "") // 404 would reveal which names exist
}

func TestConsoleHidesSearchesOfARecreatedTopic(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	fill := func(prefix string) {
		for i := range largeSearchesPerTopic {
			b.saveLargeSearch(http.StatusOK, "payroll", fmt.Sprint(prefix, i))
		}
	}
	fill("old")
	admin := kadm.NewClient(client)
	must(admin.DeleteTopic(t.Context(), "payroll"))(t)
	must(admin.CreateTopic(t.Context(), 1, 1, nil, "payroll"))(t)
	if text := b.expect(http.StatusOK, "GET", payroll+"/searches", ""); !strings.Contains(text, `"searches":[]`) {
		t.Fatalf("the new topic has searches: %.100s", text)
	}
	fill("new")
}

// largeSearchesPerTopic is how many searches from saveLargeSearch fit into the 64 KiB of a topic.
const largeSearchesPerTopic = 4

// saveLargeSearch saves a search that takes almost 16 KiB as JSON.
func (b *browser) saveLargeSearch(status int, topic, name string) {
	b.t.Helper()
	search := fmt.Sprintf(`{"name":%q,"query":%q}`, name, strings.Repeat(`"`, 8100))
	b.expect(status, "POST", ownCluster+"/topics/"+topic+"/searches", search)
}

func TestConsoleLimitsTheSizeOfSearches(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole)
	defer n.stop()
	b := newBrowser(t, n, "127.0.0.1")
	create := func(topic string) {
		b.expect(http.StatusOK, "POST", ownCluster+"/topics", `{"name":"`+topic+`","partitions":1}`)
	}
	const fitting = 16 // topics, in the 1 MiB of a cluster
	for i := range fitting {
		topic := fmt.Sprint("t", i)
		create(topic)
		for j := range largeSearchesPerTopic {
			b.saveLargeSearch(http.StatusOK, topic, fmt.Sprint(j))
		}
		if i == 0 {
			b.saveLargeSearch(http.StatusTooManyRequests, topic, "more")
		}
	}
	create("new")
	b.saveLargeSearch(http.StatusTooManyRequests, "new", "0")
	b.saveLargeSearch(http.StatusOK, "t0", "0") // replaces one

	b.expect(http.StatusOK, "DELETE", ownCluster+"/topics/t0", "")
	create("t0")
	for j := range largeSearchesPerTopic {
		b.saveLargeSearch(http.StatusOK, "new", fmt.Sprint(j))
	}
	b.saveLargeSearch(http.StatusTooManyRequests, "t0", "0")
	b.expect(http.StatusOK, "DELETE", ownCluster+"/topics/t1", "")
	b.saveLargeSearch(http.StatusOK, "t0", "0")
	b.await(ownCluster+"/topics/t2/searches", containing(`"name":"3"`))
}

func TestConsoleStoresSearchesWithoutHTMLEscaping(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	newBrowser(t, n, "127.0.0.1").login("alice").
		expect(http.StatusOK, "POST", payroll+"/searches", `{"name":"a","query":"`+strings.Repeat("<", 8000)+`"}`)
}

func TestConsoleThrottlesSearchChangesPerUser(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, "listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw" user_bob="pw";`)
	defer n.stop()
	producePayroll(t, n)
	const search = `{"name":"a","query":"q=a"}`
	alice := newBrowser(t, n, "127.0.0.1").login("alice")
	const burst, slack = 120, 20 // the slack covers ten minutes of refill
	saved := 0
	for ; saved < burst+slack; saved++ {
		if status, _ := alice.send("POST", payroll+"/searches", search); status != http.StatusOK {
			mustEqual(t, status, http.StatusTooManyRequests)
			break
		}
	}
	if saved < burst || saved == burst+slack {
		t.Errorf("%d changes were accepted, want about %d", saved, burst)
	}
	newBrowser(t, n, "127.0.0.1").login("bob").expect(http.StatusOK, "POST", payroll+"/searches", search)
}
