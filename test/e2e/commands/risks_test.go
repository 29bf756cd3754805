//go:build integration

package commands

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	grant  = `{"resource":"TOPIC","name":"t","principal":"User:reader","operation":"READ","permission":"ALLOW"}`
	denial = `{"resource":"TOPIC","name":"t","principal":"User:banned","operation":"READ","permission":"DENY"}`
	admin  = `{"resource":"CLUSTER","principal":"User:admin","operation":"ALTER","permission":"ALLOW"}`
)

// riskyChanges describes each change for the three front ends. command is empty if there is no native command. resource selects one
// change of apply's plan.
var riskyChanges = []struct{ want, request, body, command, file, resource string }{
	{
		"lowering retention.ms can discard existing records", "PATCH topics/t/configs", `{"set":{"retention.ms":"1000"}}`,
		"topic alter t --set retention.ms=1000", "topics: [{name: t, configs: {retention.ms: 1000}}]", "t",
	},
	{
		"", "PATCH topics/t/configs", `{"set":{"retention.ms":"-1"}}`,
		"topic alter t --set retention.ms=-1", "topics: [{name: t, configs: {retention.ms: -1}}]", "t",
	},
	{
		"lowering retention.bytes", "POST topics/bulk", `{"action":"config","topics":["t","kept"],"set":{"retention.bytes":"1"}}`,
		"topic alter t --set retention.bytes=1", "topics: [{name: t, configs: {retention.bytes: 1}}]", "t",
	},
	{
		"compaction will discard", "PATCH topics/t/configs", `{"set":{"cleanup.policy":"compact"}}`,
		"topic alter t --set cleanup.policy=compact", "topics: [{name: t, configs: {cleanup.policy: compact}}]", "t",
	},
	{
		"an unclean leader election", "PATCH topics/t/configs", `{"set":{"unclean.leader.election.enable":"true"}}`,
		"topic alter t --set unclean.leader.election.enable=true", "topics: [{name: t, configs: {unclean.leader.election.enable: true}}]", "t",
	},
	{
		"the default of retention.ms applies", "PATCH topics/kept/configs", `{"unset":["retention.ms"]}`,
		"topic alter kept --unset retention.ms", "topics: [{name: kept}]", "kept",
	},
	{
		"in topics that use the default", "PATCH brokers/default/configs", `{"set":{"log.retention.ms":"1000"}}`,
		"", "configs: {log.retention.ms: 1000, log.retention.bytes: -1}", "of the cluster",
	},
	{
		"the default of log.retention.bytes applies", "PATCH brokers/default/configs", `{"unset":["log.retention.bytes"]}`,
		"", "configs: {}", "of the cluster",
	},
	{"all of its records", "DELETE topics/t", "", "topic delete t", "topics: []", "t"},
	{"all of its records", "POST topics/bulk", `{"action":"delete","topics":["t","kept"]}`, "topic delete t kept", "topics: []", "t"},
	{"may lose access", "POST acls/remove", grant, "acl delete --principal reader", "acls: []", "allow User:reader to Read topic t"},
	{"may gain access", "POST acls/remove", denial, "acl delete --principal banned --deny", "acls: []", "deny User:banned to Read topic t"},
	{
		"lock yourself out", "POST acls/remove", admin,
		"acl delete --principal admin", "acls: []", "allow User:admin to Alter cluster kafka-cluster",
	},
	{"no longer authenticate as reader", "DELETE users/reader", "", "user delete reader", "users: []", "reader"},
	{
		"limits will no longer apply", "POST quotas", `{"entity":{"user":"reader"},"remove":["producer_byte_rate"]}`,
		"", "quotas: []", `user="reader"`,
	},
}

func TestEveryFrontEndReportsTheSameRisks(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no console")
	}
	t.Parallel()
	console := "http://" + freeAddress(t)
	broker := harness.Start(t, authorizer, superUser, "console.allow.anonymous=true", "console.listener="+console)
	s := newShell(t, broker.Address)
	s.run(`P=secret brolga apply - <<< '
configs: {log.retention.bytes: -1}
topics: [{name: t}, {name: kept, configs: {retention.ms: -1}}]
users: [{name: reader, passwordEnv: P}, {name: peer, passwordEnv: P}]
quotas: [{user: reader, limits: {producer_byte_rate: 1000}}]
acls:
- {principal: "User:reader", resource: topic, name: t, operations: [Read]}
- {principal: "User:banned", resource: topic, name: t, operations: [Read], permission: deny}
- {principal: "User:admin", resource: cluster, operations: [Alter]}
- {principal: "User:peer", resource: cluster, operations: [ClusterAction]}'`)
	var list struct{ Clusters []struct{ ID string } }
	waittest.Eventually(t, func() error { return request(t, "GET", console+"/api/v1/clusters", "", &list) })
	fromConsole := func(route, body string) string {
		method, path, _ := strings.Cut(route, " ")
		var done struct{ Risks []string }
		waittest.Eventually(t, func() error { // the console's metadata may lag
			return request(t, method, console+"/api/v1/clusters/"+list.Clusters[0].ID+"/"+path+"?dryRun=true", body, &done)
		})
		return phrases(done.Risks)
	}
	fromCommand := func(command string) string {
		var change struct{ Warnings []string }
		s.check(json.Unmarshal([]byte(s.run("brolga "+command+" --dry-run --json")), &change))
		return phrases(change.Warnings)
	}
	for _, c := range riskyChanges {
		risks := fromConsole(c.request, c.body)
		if !strings.Contains(risks, c.want) || (risks == "") != (c.want == "") {
			t.Errorf("%s %s: the console reports %q, want %q", c.request, c.body, risks, c.want)
		}
		if c.command != "" {
			if got := fromCommand(c.command); got != risks {
				t.Errorf("brolga %s reports %q, and the console %q", c.command, got, risks)
			}
		}
		if got := plannedRisk(s, c.file, c.resource); got != risks {
			t.Errorf("brolga apply reports %q for %s, and the console %q", got, c.file, risks)
		}
	}

	// Because pruning does not name its users, apply skips one that the others warn about.
	risks := fromConsole("DELETE users/peer", "")
	if got := fromCommand("user delete peer"); got != risks || !strings.Contains(risks, "nodes may depend") {
		t.Errorf("brolga user delete reports %q, and the console %q", got, risks)
	}
	s.exits(0, "brolga apply - --dry-run --prune users <<< 'users: []'", "peer is not pruned")
}

// phrases turns sentences into the form of apply's plan.
func phrases(sentences []string) string {
	var all []string
	for _, sentence := range sentences {
		all = append(all, strings.ToLower(sentence[:1])+strings.TrimSuffix(sentence[1:], "."))
	}
	return strings.Join(all, "; ")
}

// plannedRisk returns the risk of changing a resource, with a file that has one section and everything else of that kind pruned.
func plannedRisk(s shell, file, resource string) string {
	s.Helper()
	kinds, _, _ := strings.Cut(file, ":")
	if kinds == "topics" {
		kinds += ",configs"
	}
	var plan struct{ Changes []struct{ Name, Risk string } }
	s.check(json.Unmarshal([]byte(s.run("brolga apply - --dry-run --json --prune "+kinds+" <<< '"+file+"'")), &plan))
	for _, change := range plan.Changes {
		if change.Name == resource {
			return change.Risk
		}
	}
	s.Fatalf("%s does not change %s: %+v", file, resource, plan)
	return ""
}

// request sends a request to the console, and decodes a successful response.
func request(t *testing.T, method, url, body string, into any) error {
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("%s %s: %s: %s", method, url, resp.Status, text)
	}
	return json.NewDecoder(resp.Body).Decode(into)
}
