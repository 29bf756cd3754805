//go:build integration

package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// The names need quotes, and look like options.
const (
	oddGroup     = `-it's *`
	oddGroupPath = "/groups/-it%27s%20%2A"
	oddGroupWord = `"-it's *"`
)

const seedTwin = `
brolga topic create src dst back dlq cut -p 2; brolga topic create typed a.b a-b gone
brolga kafka-topics $B --create --topic moved --replica-assignment 1:2,1:2
for topic in src cut; do
  for i in 0 1 2 3 4 5 6 7; do
    echo '{"key":"k'$i'","value":"{\"n\":'$i'}","partition":'$((i%2))',"timestamp":'$((4000000000000+i*1000))',"headers":{"h":"a,b"}}'
  done | brolga produce $topic --input json
done
echo '{"key":"binary","value":"AP/+","valueEncoding":"base64","partition":0,"timestamp":4000000009000}' | brolga produce src --input json
echo '{"type":"record","name":"R","fields":[{"name":"n","type":"int"}]}' | brolga schema register typed-value - --type avro
for i in 1 2 3; do brolga produce dlq -p 0 -k k$i --value dead$i -H __connect.errors.topic=back -H __connect.errors.partition=1; done
for group in ` + oddGroupWord + ` other x y; do brolga consume src --group="$group"; done`

// Scripts that print a part of a cluster's state.
const (
	exported = "brolga export"
	offsets  = "brolga group describe --json -- " + oddGroupWord + ` | grep -E '"(topic|partition|committed[A-Za-z]*)"'`
	listed   = "brolga group list --json | grep -v waitMs"
	starts   = "brolga kafka-get-offsets $B --topic cut --time earliest"
	replicas = "brolga kafka-topics $B --describe --topic moved | grep -o 'Leader.*Replicas: [0-9,]*'"
	brokers  = "brolga kafka-configs $B --describe --entity-type brokers"
	schemas  = `brolga schema export | grep -v '"guid"\|"ts"'`
	hanging  = "brolga kafka-transactions $B list | grep -c Ongoing"
	worker   = "true" // see twin.inspect
)

func recordsOf(topic string) string {
	return "brolga consume " + topic + ` --raw --format '%p %o %k %v %h{%k=%v }\n' && brolga consume ` + topic + " --since 2090-01-01 --raw"
}

// offer is a request whose response has a command.
type offer struct {
	route, path, body string // the operation's ID; its path below the cluster, in which PLAN and PRODUCER are replaced
	state             string // a script whose output the change affects, or for a view, text that the page and the command show
	before            string // a script to run first
}

const acl = `"principal":"User:o'x","resource":"TOPIC","name":"src","operation":"DESCRIBE_CONFIGS"`

// changes are made by the page in one cluster, and by the page's command in its twin.
func changes() []offer {
	reset, produce := oddGroupPath+"/reset", "/topics/dst/messages"
	return []offer{
		{"createTopic", "/topics", `{"name":"-new","partitions":3,"replicationFactor":2,"configs":{"cleanup.policy":"compact,delete"}}`,
			exported, ""},
		{"cloneTopic", "/topics/-new/clone", `{"name":"clone"}`, exported, ""},
		{"changeTopicConfigs", "/topics/-new/configs", `{"set":{"retention.ms":"60000"},"unset":["cleanup.policy"]}`, exported, ""},
		{"addPartitions", "/topics/-new/partitions", `{"total":4}`, exported, ""},
		{"deleteTopic", "/topics/a.b", "", exported, ""},
		{"bulkTopics", "/topics/bulk", `{"action":"config","topics":["clone","gone"],"set":{"retention.ms":"70000"}}`, exported, ""},
		{"bulkTopics", "/topics/bulk", `{"action":"delete","topics":["-new","gone","missing"]}`, exported, ""},
		{"deleteRecords", "/topics/cut/delete-records", `{"offsets":[{"partition":0,"offset":"1"},{"partition":1,"offset":"2"}]}`, starts, ""},
		{"deleteRecords", "/topics/cut/delete-records", `{"timestamp":"4000000005500","partitions":[0]}`, starts, ""},
		{"purgeTopic", "/topics/cut/purge", "{}", starts, ""},
		{"produceMessages", produce, `{"messages":[{"key":"it's","value":"two\nlines","headers":[{"name":"a","value":null}]},` +
			`{"key":"it's","timestamp":"4000000000001"},{"value":"AP8=","encoding":"base64","partition":1}],"copies":2}`, recordsOf("dst"), ""},
		{"produceMessages", "/topics/typed/messages", `{"messages":[{"value":"{\"n\":1}","valueSchema":{"subject":"typed-value"}}]}`,
			recordsOf("typed"), ""},
		{"produceMessages", "/topics/typed/messages", `{"messages":[{"key":"k","value":"{\"n\":2}","valueSchema":{"id":1}},{"value":"text"}]}`,
			recordsOf("typed"), ""},
		{"resendMessages", "/topics/src/messages/resend",
			`{"topic":"dst","messages":[{"partition":0,"offset":"4"},{"partition":1,"offset":"1"}]}`, recordsOf("dst"), ""},
		{"resendMessages", "/topics/src/messages/resend", `{"partition":1,"topic":"dst","messages":[{"partition":0,"offset":"1"}]}`,
			recordsOf("dst"), ""},
		{"copyMessages", "/topics/src/messages/copy", `{"to":"dst","position":"oldest","keepPartition":true,"keepTimestamp":true}`,
			recordsOf("dst"), ""},
		{"copyMessages", "/topics/src/messages/copy", `{"to":"dst","position":"oldest","partitions":[1],"filter":"value.n > 2"}`,
			recordsOf("dst"), ""},
		{"copyMessages", "/topics/typed/messages/copy", `{"to":"a-b","position":"oldest"}`, recordsOf("a-b"), ""},
		{"redrive", "/topics/dlq/redrive", `{"records":[{"partition":0,"offset":"0"},{"partition":0,"offset":"2"}]}`,
			`brolga consume back --format '%p %o %k %v\n'`, ""},
		{"redrive", "/topics/dlq/redrive", `{"again":true,"byKey":true,"q":"dead1"}`, `brolga consume back --format '%p %o %k %v\n'`, ""},
		{"resetGroup", reset, `{"to":"earliest"}`, offsets, ""},
		{"resetGroup", reset, `{"to":"offset","offset":"3","scope":[{"topic":"src","partitions":[1]}]}`, offsets, ""},
		{"resetGroup", reset, `{"to":"shift","shift":"-2"}`, offsets, ""},
		{"resetGroup", reset, `{"to":"time","timestamp":"4000000004500"}`, offsets, ""},
		{"resetGroup", reset, `{"to":"duration","durationMs":"90000"}`, offsets, ""},
		{"resetGroup", reset, `{"to":"group","fromGroup":"other"}`, offsets, ""},
		{"changeGroupConfigs", oddGroupPath + "/configs", `{"set":{"lag.warning.ms":"7200000"}}`, exported, ""},
		{"changeGroupConfigs", oddGroupPath + "/configs", `{"deadLetterTopic":"dlq.odd"}`, exported, ""},
		{"deleteGroupOffsets", oddGroupPath + "/delete-offsets", `{"topic":"src","partitions":[0]}`, offsets, ""},
		{"deleteGroup", oddGroupPath, "", listed, ""},
		{"deleteGroups", "/groups/delete", `{"groups":["x","y","missing"]}`, listed, ""},
		{"addAcl", "/acls", `{` + acl + `,"permission":"DENY","pattern":"PREFIXED","host":"10.0.0.1"}`, exported, ""},
		{"addAcl", "/acls", `{` + acl + `,"permission":"ALLOW","pattern":"LITERAL"}`, exported, ""},
		{"removeAcl", "/acls/remove", `{` + acl + `,"permission":"ALLOW","pattern":"LITERAL","host":"*"}`, exported,
			`brolga acl create --principal "o'x" --topic src --operation describe-configs --prefixed`},
		{"addAclPreset", "/acls/preset", `{"principal":"User:p","producer":true,"consumer":true,"topics":["src","dst"],"group":"g",` +
			`"transactionalId":"t","idempotent":true,"pattern":"PREFIXED"}`, exported, ""},
		{"changeRole", "/roles", `{"name":"team","members":["User:a","User:b c"]}`, exported, ""},
		{"deleteRole", "/roles/team", "", exported, ""},
		{"createUser", "/users", `{"name":"a b","mechanism":"SCRAM-SHA-256","password":"secret"}`, "brolga user list", ""},
		{"setPassword", "/users", `{"name":"a b","mechanism":"SCRAM-SHA-512","password":"secret"}`, "brolga user list", ""},
		{"deleteUser", "/users/a%20b", "", "brolga user list", ""},
		{"changeQuotas", "/quotas", `{"entity":{"user":"a b","clientId":""},"set":[{"key":"producer_byte_rate","value":2e7}]}`, exported, ""},
		{"registerSchema", "/subjects/a%20b/versions", `{"type":"JSON","schema":"{\"title\": \"it's\"}"}`, schemas, ""},
		{"registerSchema", "/subjects/uses/versions", `{"schema":"[\"null\",\"R\"]","references":[{"name":"R","subject":"typed-value",` +
			`"version":1}]}`, schemas, ""},
		{"setGlobalCompatibility", "/schema-registry/config", `{"compatibility":"FULL"}`, schemas, ""},
		{"setSubjectCompatibility", "/subjects/a%20b/config", `{"compatibility":"NONE"}`, schemas, ""},
		{"deleteSubject", "/subjects/uses/delete", `{"version":1,"permanent":true}`, schemas, ""},
		{"saveSubscription", "/telemetry/subscriptions", `{"name":"s","metrics":["org.apache"],"intervalMs":5000}`,
			"brolga kafka-client-metrics $B --describe", ""},
		{"deleteSubscription", "/telemetry/subscriptions/s", "", "brolga kafka-client-metrics $B --list", ""},
		{"changeBrokerConfigs", "/brokers/1/configs", `{"set":{"log.cleaner.threads":"2"}}`, brokers, ""},
		{"changeThrottle", "/throttle", `{"bytesPerSecond":"9000000"}`, brokers,
			"brolga kafka-configs $B --alter --broker 2 --add-config leader.replication.throttled.rate=8000000"},
		{"reassign", "/reassignments", `{"partitions":[{"topic":"moved","partition":0,"replicas":[2,1]},` +
			`{"topic":"moved","partition":1,"replicas":[2,1]}]}`, replicas, ""},
		{"electLeaders", "/topics/moved/elect-leaders", `{}`, replicas, ""},
		{"abortTransaction", "/transactions/PRODUCER/abort", `{"epoch":0}`, hanging, ""},
		{"createBackup", "/backups", `{"name":"first"}`, "brolga backup list | grep -c 'first .*omplete'", ""},
		{"restoreTopic", "/restore/topic", `{"backup":"first","topic":"src","as":"restored"}`, recordsOf("restored"), ""},
		{"createConnector", "/connectors/etl", `{"name":"it's","config":{"connector.class":"Db"}}`, worker, ""},
		{"editConnector", "/connectors/etl/db", `{"set":{"port":"2"}}`, worker, ""},
		{"changeConnector", "/connectors/etl/db", `{"action":"pause"}`, worker, ""},
		{"deleteConnector", "/connectors/etl/db", "", worker, ""},
		{"startBalancing", "/balancing", `{"plan":"PLAN","query":{"kind":"maintenance","brokers":[2],"force":true}}`, replicas, ""},
	}
}

// views offer commands that show what the page shows.
func views() []offer {
	return []offer{
		{route: "listAcls", path: "/acls", state: "User:p"},
		{route: "getAccess", path: "/access?resource=TOPIC&name=src2&operation=READ", state: "User:p"},
		{route: "listUsers", path: "/users", state: "SCRAM-SHA-512", before: "echo secret | brolga user create c --password-file -"},
		{route: "listRoles", path: "/roles", state: "User:member", before: "brolga role add team User:member"},
		{route: "listQuotas", path: "/quotas", state: "producer_byte_rate"},
		{route: "getQuorum", path: "/quorum", state: "Leader"},
		{route: "getGroup", path: "/groups/other", state: "src", before: "brolga produce src --value late"},
		{route: "getTelemetry", path: "/telemetry", state: "shown",
			before: "brolga kafka-client-metrics $B --alter --name shown --interval 5000"},
	}
}

// notRun has the other routes whose response can contain a command.
func notRun() map[string]string {
	const none = "it leaves the command empty"
	return map[string]string{
		"logout": none, "removeCluster": none, "controlTail": none, "saveSearch": none, "removeSearch": none, "testNotification": none,
		"removeOthersCluster": none, "stopStream": none,
		"getMessagesCommand": "see compareRecords", "planBalancing": "it has the command of startBalancing",
		"getOverview": "see TestDemo", "controlLab": "see TestDemo", "controlDemo": "see TestDemo",
		"retryJobs": "see TestJobsTab", "skipJobs": "see TestJobsTab",
		"addCluster":      "its command starts another console",
		"changeBalancing": "it needs an operation that is still running", "finishRestore": "it needs a restored cluster",
		"listMirrors":         "it needs a source cluster",
		"listRecommendations": "it has only steps, which are doctor's; see TestRemediesRepairWithoutWeakening",
	}
}

// methods returns the HTTP method of each route whose response can contain a command.
func methods(t *testing.T) map[string]string {
	var api struct {
		Paths      map[string]map[string]json.RawMessage
		Components struct{ Schemas map[string]json.RawMessage }
	}
	text, err := os.ReadFile(filepath.Join(harness.Root(t), "docs/reference/console-openapi.json"))
	if err != nil || json.Unmarshal(text, &api) != nil {
		t.Fatal("failed to read openapi.json", err)
	}
	property, found := regexp.MustCompile(`[cC]ommand": \{`), map[string]string{}
	for _, operations := range api.Paths {
		for method, operation := range operations {
			var seen []string
			for todo := []json.RawMessage{operation}; len(todo) > 0; todo = todo[1:] {
				if property.Match(todo[0]) {
					found[field(string(operation), "operationId")] = strings.ToUpper(method)
				}
				for _, ref := range fields(string(todo[0]), "$ref") {
					if !slices.Contains(seen, ref) {
						seen, todo = append(seen, ref), append(todo, api.Components.Schemas[filepath.Base(ref)])
					}
				}
			}
		}
	}
	return found
}

func TestEveryConsoleCommandIsCovered(t *testing.T) {
	offering, covered := methods(t), notRun()
	for _, o := range append(changes(), views()...) {
		covered[o.route] = "run"
	}
	for route := range offering {
		if covered[route] == "" {
			t.Errorf("%s can offer a command: add it to changes or views", route)
		}
	}
	for route := range covered {
		if offering[route] == "" {
			t.Errorf("%s offers no command", route)
		}
	}
}

func TestConsoleCommandsHaveTheEffectOfThePage(t *testing.T) {
	if harness.Kafka() {
		t.Skip("it needs brolga's ephemeral clusters")
	}
	t.Parallel()
	method := methods(t)
	page, cli := startTwin(t), startTwin(t)
	for _, w := range []*twin{page, cli} {
		w.run(seedTwin)
		producer := harness.NewFranz(t, w.address, kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute))
		w.check(producer.BeginTransaction())
		w.check(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "moved"}).FirstErr())
	}
	cli.compareRecords()
	for _, o := range changes() {
		if !harness.Full() && !strings.HasSuffix(o.route, "Messages") {
			continue // the pipes are the most fragile commands, and depend on no earlier change
		}
		t.Run(o.route, func(t *testing.T) { compareChange(page.in(t), cli.in(t), method[o.route], o) })
	}
	cli.user.exits(0, field(cli.send("GET", "/connect", ""), "text"), "hello$")
	if !harness.Full() {
		return
	}
	for _, o := range views() {
		cli.run(o.before)
		waittest.Eventually(t, func() error {
			shown := cli.send("GET", o.path, "")
			if !strings.Contains(strings.ToLower(shown), strings.ToLower(o.state)) {
				return fmt.Errorf("%s lacks %s: %s", o.path, o.state, shown)
			}
			return cli.user.try(0, field(shown, "command"), o.state)
		})
	}
}

func compareChange(page, cli *twin, method string, o offer) {
	if o.before != "" {
		page.run(o.before)
		cli.run(o.before)
	}
	before := page.inspect(o.state)
	page.request(method, o, "")
	command := field(cli.request(method, o, "?dryRun=true"), "command")
	out, err := cli.user.command(command).CombinedOutput()
	if strings.Contains(string(out), "confirmation is required") { // a terminal would ask
		out, err = cli.user.command(command + " --yes").CombinedOutput()
	}
	if err != nil || command == "" {
		page.Fatalf("%s: %v\n%s", command, err, out)
	}
	waittest.Eventually(page.T, func() error {
		if want, got := page.inspect(o.state), cli.inspect(o.state); want == before || got != want {
			return fmt.Errorf("%s\nbefore:\n%s\nafter the page:\n%s\nafter the command:\n%s", command, before, want, got)
		}
		return nil
	})
}

// request sends an offer, with the IDs that differ between the twins.
func (w *twin) request(method string, o offer, query string) string {
	if strings.Contains(o.path, "PRODUCER") {
		open, err := w.admin.DescribeTransactions(w.Context(), "open")
		w.check(err)
		o.path = strings.Replace(o.path, "PRODUCER", fmt.Sprint(open["open"].ProducerID), 1)
	}
	if _, plan, ok := strings.Cut(o.body, `"PLAN","query":`); ok {
		o.body = strings.Replace(o.body, "PLAN", field(w.send("POST", "/balancing/plan", strings.TrimSuffix(plan, "}")), "id"), 1)
	}
	return w.send(method, o.path+query, o.body)
}

// compareRecords checks that the command of the Records tab prints the records that the tab lists.
func (w *twin) compareRecords() {
	for _, query := range []string{"limit=3", "limit=3&position=oldest", "limit=2&position=offset&offset=1&partitions=1",
		"position=time&timestamp=4000000002000&until=4000000005000", "limit=2&filter=value.n%3C2", "q=K3&isolation=read_committed",
		"limit=2&until=4000000005000"} {
		want := fields(w.send("GET", "/topics/src/messages?"+query, ""), "timestamp")
		command := field(w.send("GET", "/topics/src/messages/command?"+query, ""), "command")
		got := fields(w.user.run(command+" --json"), "timestamp")
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) || len(want) == 0 {
			w.Errorf("%s: the page lists %v, but %s prints %v", query, want, command, got)
		}
	}
}
