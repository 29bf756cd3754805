package schema

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// node is a broker process with a schema registry, and a directory for the tools' files.
type node struct {
	t                   *testing.T
	bootstrap, url, dir string
}

func startNode(t *testing.T, settings ...string) *node {
	t.Helper()
	address := "127.0.0.1:" + clitest.ClosedPort(t)
	n := &node{t: t, url: "http://" + address, dir: t.TempDir()}
	n.bootstrap = clitest.StartBroker(t, 1, append(settings, "schema.registry.listener="+n.url)...).Bootstrap
	clitest.AwaitPort(t, address)
	return n
}

// run runs the binary and returns its standard output, its standard error and its exit code.
func (n *node) run(stdin string, args ...string) (stdout, stderr string, code int) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, clitest.Binary(n.t), args...)
	var out, errOut bytes.Buffer
	cmd.Dir, cmd.Env = n.dir, append(os.Environ(), "SCHEMA_REGISTRY_URL="+n.url)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &out, &errOut
	if err := cmd.Run(); cmd.ProcessState == nil {
		n.t.Fatal(err)
	}
	return out.String(), errOut.String(), cmd.ProcessState.ExitCode()
}

// expect runs a command line that has no quoted arguments, checks its exit code and that its output contains each of
// want, and returns its standard output.
func (n *node) expect(code int, line string, want ...string) string {
	n.t.Helper()
	stdout, stderr, got := n.run("", strings.Fields(line)...)
	if got != code || slices.ContainsFunc(want, func(s string) bool { return !strings.Contains(stdout+stderr, s) }) {
		n.t.Fatalf("brolga %s: exit code %d, want %d and %q in:\n%s%s", line, got, code, want, stdout, stderr)
	}
	return stdout
}

func (n *node) write(name, text string) {
	n.t.Helper()
	if err := os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o600); err != nil {
		n.t.Fatal(err)
	}
}

// tool returns the arguments of a console producer or consumer.
func (n *node) tool(name, topic string, properties ...string) []string {
	args := []string{name, "--bootstrap-server", n.bootstrap, "--topic", topic}
	for _, p := range append(properties, "schema.registry.url="+n.url) {
		args = append(args, "--property", p)
	}
	return args
}

func (n *node) produce(format, topic, lines string, properties ...string) {
	n.t.Helper()
	args := append(n.tool("kafka-"+format+"-console-producer", topic, properties...), "--sync", "--timeout", "0")
	if _, stderr, code := n.run(lines, args...); code != 0 {
		n.t.Fatalf("%s producer: exit code %d: %s", format, code, stderr)
	}
}

func (n *node) consume(format, topic string, count int, properties ...string) string {
	n.t.Helper()
	args := n.tool("kafka-"+format+"-console-consumer", topic, properties...)
	stdout, stderr, code := n.run("", append(args, "--from-beginning", "--max-messages", fmt.Sprint(count), "--group", topic+"-readers")...)
	if code != 0 {
		n.t.Fatalf("%s consumer: exit code %d: %s", format, code, stderr)
	}
	return stdout
}

func order(fields string) string {
	return `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}` + fields + `]}`
}

func TestConsoleToolsRoundTrip(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	const proto = `syntax = "proto3"; package shop; message Other { bool b = 1; } message Order { int32 id = 1; string note = 2; }`
	const jsonSchema = `{"type":"object","properties":{"id":{"type":"integer"}},"required":["id"]}`
	for _, c := range []struct {
		format, topic, lines string
		produce, consume     []string
		want                 string // if it differs from lines
	}{
		{format: "avro", topic: "avro", lines: `{"id":1,"note":{"string":"a"}}` + "\n" + `{"id":2,"note":null}` + "\n",
			produce: []string{"value.schema=" + order(`,{"name":"note","type":["null","string"]}`)}},
		{format: "avro", topic: "keys", lines: "\"k\"|{\"id\":1}\n\"k\"|-\n", want: "\"k\"\t3\t{\"id\":1}\t2\n\"k\"\t3\tnull\tnull\n",
			produce: []string{"value.schema=" + order(""), `key.schema="string"`, "parse.key=true", "key.separator=|", "null.marker=-"},
			consume: []string{"print.key=true", "print.schema.ids=true"}},
		{format: "avro", topic: "plain-keys", lines: "7\t{\"id\":1}\n",
			produce: []string{"value.schema.id=2", "parse.key=true", "key.serializer=org.apache.kafka.common.serialization.IntegerSerializer"},
			consume: []string{"print.key=true", "key.deserializer=org.apache.kafka.common.serialization.IntegerDeserializer"}},
		{format: "protobuf", topic: "proto", lines: `{"id":1,"note":"a"}` + "\n",
			produce: []string{"value.schema=" + proto, "value.schema.full.name=shop.Order"}},
		{format: "protobuf", topic: "header", lines: `{"id":0,"note":""}` + "\n", produce: []string{"value.schema=" + proto, // an empty payload
			"value.schema.full.name=shop.Order", "value.schema.id.serializer=io.confluent.kafka.serializers.schema.id.HeaderSchemaIdSerializer",
			"value.subject.name.strategy=io.confluent.kafka.serializers.subject.RecordNameStrategy"}},
		{format: "json-schema", topic: "json", lines: `{"id":1}` + "\n", produce: []string{"value.schema=" + jsonSchema}},
	} {
		if c.topic == "keys" { // the value's schema gets ID 2
			n.write("order.avsc", order(""))
			n.expect(0, "schema register keys-value order.avsc", "ID 2")
		}
		n.produce(c.format, c.topic, c.lines, c.produce...)
		if c.want == "" {
			c.want = c.lines
		}
		if got := n.consume(c.format, c.topic, strings.Count(c.lines, "\n"), c.consume...); got != c.want {
			t.Errorf("topic %s: got %q, want %q", c.topic, got, c.want)
		}
	}
	n.expect(0, "schema list", "shop.Order", "keys-key")
	n.produce("json-schema", "json", `{"id":2}`, "use.latest.version=true")

	for _, c := range []struct {
		line, want string
		properties []string
	}{
		{`{"id":"x"}`, "value on line number 1", []string{"value.schema=" + order("")}},
		{`{"id":1}`, "Must provide the value schema", nil},
		{`{"id":1}`, "Invalid value schema", []string{"value.schema={"}},
		{`{"id":1}`, "error code: 40401", []string{"value.schema=" + order(""), "auto.register.schemas=false"}},
		{`{"id":1}`, "rule set", []string{"value.schema=" + order(""), `value.rule.set={"domainRules":[{"name":"encrypt","mode":"WRITEREAD"}]}`}},
	} {
		_, stderr, code := n.run(c.line, n.tool("kafka-avro-console-producer", "rejected", c.properties...)...)
		if code != 1 || !strings.Contains(stderr, c.want) {
			t.Errorf("%q: exit code %d and %q, want 1 and %q", c.properties, code, stderr, c.want)
		}
	}
	n.expect(1, "schema list rejected-value", "40401")
}

func TestSchemaLifecycle(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.write("v1.avsc", order(""))
	n.write("v2.json", order(`,{"name":"note","type":"string","default":""}`))
	n.write("bad.avsc", order(`,{"name":"size","type":"int"}`))
	n.expect(0, "schema check a/b v1.avsc", "has no versions")
	n.expect(0, "schema register a/b v1.avsc", "version 1 with schema ID 1")
	n.expect(1, "schema diff a/b", "only one version")
	n.expect(1, "schema check a/b bad.avsc", "not compatible", "BACKWARD", "size", "(compared with version 1)")
	n.expect(1, "schema register a/b bad.avsc", "error code: 409")
	n.expect(0, "schema check a/b v2.json", "is compatible")
	n.expect(0, "schema register a/b v2.json", "version 2")
	n.expect(0, "schema get a/b", `"note"`)
	n.expect(0, "schema get --id 1", `"name": "Order"`)
	n.expect(0, "schema diff a/b", "--- a/b version 1", `+      "name": "note"`)
	n.expect(0, "schema diff a/b v2.json", "identical")
	n.expect(2, "schema delete a/b --version=", "Invalid version") // an unset shell variable must not delete the subject
	n.expect(1, "schema delete a/b --permanent", "--yes")
	n.expect(0, "schema delete -y a/b --version 2", "Soft-deleted version 2")
	n.expect(0, "schema list a/b --deleted", "2 (deleted)")
	n.expect(0, "schema delete a/b --permanent --yes", "Permanently deleted")
	n.expect(1, "schema get --id 1", "40403")
	n.expect(1, "schema list --registry 127.0.0.1:"+clitest.ClosedPort(t), "failed to reach the schema registry")
	n.expect(2, "schema lsit", "unknown command")
}

func TestCheckAgainstRecords(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	status := func(symbols string) string {
		return order(`,{"name":"status","type":{"type":"enum","name":"Status","symbols":[` + symbols + `]}}`)
	}
	n.write("new.avsc", status(`"OPEN"`))
	lines := `{"id":0,"status":"VOID"}` + "\n" + strings.Repeat(`{"id":1,"status":"OPEN"}`+"\n", 5)
	n.produce("avro", "orders", lines, "value.schema="+status(`"OPEN","VOID"`))
	n.consume("avro", "orders", 1)
	check := "schema check new.avsc --topic orders --bootstrap-server " + n.bootstrap
	n.expect(1, check, "not compatible", "cannot read 1 of the last 6 records", "VOID", `partition 0, offset 0: {"id":0`,
		"Groups that consume orders: orders-readers")
	n.expect(1, check+" --records 5", "not compatible", "can read the last 5 records")
	n.expect(0, "schema check other new.avsc --records 5 --topic orders --bootstrap-server "+n.bootstrap)
	n.run("not Avro", "kafka-console-producer", "--bootstrap-server", n.bootstrap, "--topic", "orders")
	n.expect(1, check+" --records 1 --json", "no schema ID", `"unreadable": 1`)
	n.expect(1, "schema check new.avsc --topic typo --bootstrap-server "+n.bootstrap, "does not exist")
	if topics := n.expect(0, "topics --list --bootstrap-server "+n.bootstrap); strings.Contains(topics, "typo") {
		t.Error("the check created a topic")
	}
}

func TestLastRecordsAreTheNewestCommittedOnes(t *testing.T) {
	t.Parallel()
	n := startNode(t, "num.partitions=3")
	producer, err := kgo.NewClient(kgo.SeedBrokers(n.bootstrap), kgo.TransactionalID("t"), kgo.AllowAutoTopicCreation(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("t"))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	next := 0
	write := func(partition int32, count int, end kgo.TransactionEndTry) {
		var records []*kgo.Record
		for range count {
			records = append(records, &kgo.Record{Partition: partition, Value: fmt.Append(nil, next), Timestamp: time.UnixMilli(int64(1e12 + next))})
			next++
		}
		if err := producer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if err := producer.EndTransaction(t.Context(), end); err != nil {
			t.Fatal(err)
		}
	}
	write(0, 20, kgo.TryCommit) // 0 to 19
	write(1, 8, kgo.TryCommit)  // 20 to 27
	write(1, 50, kgo.TryAbort)
	write(2, 1, kgo.TryAbort) // this transaction begins only after the markers of the previous ones are written
	env, _, _ := clitest.Env("")
	cluster, err := adminclient.New(env, connection.Props{}, n.bootstrap)
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	for count, want := range map[int]string{10: "27 26 25 24 23 22 21 20 19 18", 1: "27"} {
		records, err := lastRecords(t.Context(), cluster, "t", count)
		var got []string
		for _, r := range records {
			got = append(got, string(r.Value))
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("last %d: %v, %v; want %s", count, got, err, want)
		}
	}
}

func (n *node) put(path, body string) {
	n.t.Helper()
	req, _ := http.NewRequest(http.MethodPut, n.url+path, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		n.t.Fatalf("PUT %s: %v", path, err)
	}
	if err := resp.Body.Close(); err != nil {
		n.t.Fatalf("PUT %s: closing the response: %v", path, err)
	}
	if resp.StatusCode != http.StatusOK {
		n.t.Fatalf("PUT %s: got %s, want 200", path, resp.Status)
	}
}

func TestExportAndImportPreserveIDs(t *testing.T) {
	t.Parallel()
	source, target, conflicting := startNode(t), startNode(t), startNode(t)
	source.write("gone.avsc", `"string"`)
	source.write("money.proto", `syntax = "proto3"; message Money { int64 cents = 1; }`)
	source.write("order.proto", `syntax = "proto3"; import "money.proto"; message Order { Money total = 1; }`)
	source.write("v1.avsc", order(""))
	source.write("v2.avsc", order(`,{"name":"size","type":"int"}`))
	source.put("/config", `{"compatibility":"FULL"}`)
	source.put("/config/orders", `{"compatibility":"NONE"}`)
	for _, line := range []string{
		"register gone gone.avsc", "delete gone --permanent --yes", "register z-money money.proto",
		"register a-order order.proto --reference money.proto=z-money:1", "register orders v1.avsc", "register orders v2.avsc",
		"delete -y orders --version 1", "register :.dev:orders v2.avsc", "register old v1.avsc", "delete -y old",
	} {
		source.expect(0, "schema "+line)
	}
	source.put("/mode/orders", `{"mode":"READONLY"}`)
	exported := source.expect(0, "schema export", "Exported 6 versions of 5 subjects")

	target.write("export.json", exported)
	target.expect(0, "schema import export.json --dry-run", "6 versions would be imported")
	target.expect(0, "schema import export.json", "Imported 6 versions")
	target.expect(0, "schema import export.json", "Imported 0 versions; 6 already existed")
	if again := target.expect(0, "schema export"); again != exported {
		t.Errorf("the target exports\n%s\nwant\n%s", again, exported)
	}
	target.write("new.avsc", `"int"`)
	target.expect(0, "schema register new new.avsc", "ID 6")

	conflicting.write("export.json", exported)
	for _, typ := range []string{"int", "long"} {
		conflicting.write("s.avsc", `"`+typ+`"`)
		conflicting.expect(0, "schema register "+typ+" s.avsc")
	}
	before := conflicting.expect(0, "schema export")
	conflicting.expect(1, "schema import export.json", "Nothing was imported", "ID 2")
	conflicting.write("cut.json", exported[:len(exported)/2])
	conflicting.expect(1, "schema import cut.json", "not a valid export")
	if after := conflicting.expect(0, "schema export"); after != before {
		t.Errorf("a rejected import changed the registry:\n%s", after)
	}
}

func TestBrokerValidatesSchemas(t *testing.T) {
	t.Parallel()
	builtIn := startNode(t)
	external := *builtIn
	external.bootstrap = clitest.StartBroker(t, 1, "confluent.schema.registry.url="+builtIn.url).Bootstrap
	for topic, n := range map[string]*node{"built-in": builtIn, "external": &external} {
		on := " --bootstrap-server " + n.bootstrap + " --topic " + topic
		n.expect(0, "topics --create --config confluent.value.schema.validation=true"+on)
		n.expect(0, "topics --describe"+on, "confluent.value.schema.validation=true")
		n.produce("avro", topic, `{"id":1}`, "value.schema="+order(""))
		_, stderr, _ := n.run("plain", strings.Fields("kafka-console-producer --sync"+on)...)
		if !strings.Contains(stderr, "InvalidRecordException") {
			t.Errorf("%s: a record without a schema: %q, want InvalidRecordException", topic, stderr)
		}
		args := n.tool("kafka-avro-console-producer", topic, `value.schema="int"`, "value.subject.name.strategy=TopicRecordNameStrategy")
		if _, stderr, _ := n.run("1", append(args, "--sync")...); !strings.Contains(stderr, "InvalidRecordException") {
			t.Errorf("%s: a schema of another subject: %q, want InvalidRecordException", topic, stderr)
		}
		n.expect(0, "get-offsets"+on, topic+":0:1")
	}
}

func TestDetectType(t *testing.T) {
	for _, c := range []struct {
		path, text string
		want       schema.Type
	}{
		{"a.json", order(""), schema.Avro}, {"-", `"string"`, schema.Avro}, {"a.json", `["null","int"]`, schema.Avro},
		{"a.json", `{"type":"object"}`, schema.JSON}, {"-", `{"oneOf":[]}`, schema.JSON},
		{"a.json", `{"$schema":"x","type":"string"}`, schema.JSON},
		{"-", "// comment\nmessage A {}", schema.Protobuf}, {"a.proto", "", schema.Protobuf},
	} {
		if got := detectType(c.path, c.text); got != c.want {
			t.Errorf("%s with %s: %s, want %s", c.path, c.text, got, c.want)
		}
	}
}

func FuzzParseArchive(f *testing.F) {
	f.Add([]byte(`{"format":1,"versions":[{"subject":"a","version":1,"id":1,"schema":"s","references":[{"subject":"a","version":1}]}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		a, err := parseArchive(text)
		var plain archive
		if err == nil && (json.Unmarshal(text, &plain) != nil || len(plain.Versions) != len(a.Versions)) {
			t.Errorf("%d versions after sorting %d", len(a.Versions), len(plain.Versions))
		}
	})
}

func TestTakeOverFirstListsUnusableSchemas(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.expect(0, "kafka-topics --create --topic _schemas --partitions 1 --config cleanup.policy=compact --bootstrap-server "+n.bootstrap)
	var records strings.Builder
	for subject, members := range map[string]string{
		"good":      `"id":1,"schema":"\"int\""`,
		":.dev:bad": `"id":2,"schema":"\"Missing\"","deleted":true`,
		"remote":    `"id":3,"schemaType":"JSON","schema":"{\"$ref\":\"https://example.com/a\"}"`,
		"orphan":    `"id":4,"schema":"\"A\"","references":[{"name":"A","subject":"gone","version":1}]`,
	} {
		fmt.Fprintf(&records, `{"keytype":"SCHEMA","subject":%q,"version":1,"magic":1}`+"\t", subject)
		fmt.Fprintf(&records, `{"subject":%q,"version":1,%s}`+"\n", subject, members)
	}
	if _, stderr, code := n.run(records.String(), n.tool("kafka-console-producer", "_schemas", "parse.key=true")...); code != 0 {
		t.Fatal(stderr)
	}
	out := n.expect(0, "schema take-over --yes", ":.dev:bad (ID 2) cannot be decoded", "remote (ID 3) cannot be evolved",
		"orphan (ID 4) cannot be decoded", "Checked 4 versions", "3 problems")
	if strings.Index(out, "Took over") < strings.Index(out, "Checked") {
		t.Errorf("the list does not come first:\n%s", out)
	}
}
