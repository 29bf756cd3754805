package apply

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// cluster is a broker with an authorizer, a schema registry and an additional SCRAM listener.
type cluster struct {
	t                      *testing.T
	plain, scram, registry string
	variables              map[string]string
}

func start(t *testing.T) *cluster {
	t.Parallel()
	return startAnother(t)
}

func startAnother(t *testing.T) *cluster {
	c := &cluster{t: t, scram: "127.0.0.1:" + clitest.ClosedPort(t), registry: "127.0.0.1:" + clitest.ClosedPort(t)}
	c.variables = map[string]string{"SHOP_PASSWORD": "s3cret-1", "BROLGA_SASL_PASSWORD": "s3cret-2", "BROLGA_CONFIG_DIR": t.TempDir()}
	c.plain = clitest.StartBroker(t, 1, "listeners={{listeners}},SASL_PLAINTEXT://"+c.scram,
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256", "schema.registry.listener=http://"+c.registry, "console.allow.anonymous=true",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:root").Bootstrap
	clitest.AwaitPort(t, c.registry)
	return c
}

// run runs a command line with a file on standard input. It checks the exit code and parts of the output, and returns standard output.
func (c *cluster) run(line, file string, code int, want ...string) string {
	c.t.Helper()
	env, out, errs := clitest.Env(file)
	env.Getenv = func(name string) string { return c.variables[name] }
	words := strings.Fields(line)
	address := c.plain
	if strings.Contains(line, "--sasl-user") {
		address = c.scram
	}
	commands := map[string]func(*process.Env) *cobra.Command{"apply": ApplyCommand, "diff": DiffCommand, "export": ExportCommand}
	got := native.Run(env, commands[words[0]](env), append(words[1:], "-b", address, "--registry", "http://"+c.registry))
	all := out.String() + errs.String()
	if got != code {
		c.t.Fatalf("brolga %s: got exit code %d, want %d:\n%s", line, got, code, all)
	}
	if strings.Contains(all, "s3cret") {
		c.t.Fatalf("brolga %s: the output reveals the password:\n%s", line, all)
	}
	for _, part := range want {
		if !strings.Contains(all, part) {
			c.t.Fatalf("brolga %s: the output lacks %q:\n%s", line, part, all)
		}
	}
	return out.String()
}

// unchangedBy is like run, and also checks that the cluster stays the same.
func (c *cluster) unchangedBy(line, file string, code int, want ...string) {
	c.t.Helper()
	before := c.run("export", "", 0)
	c.run(line, file, code, want...)
	if after := c.run("export", "", 0); after != before {
		c.t.Fatalf("brolga %s changed the cluster from\n%s\nto\n%s", line, before, after)
	}
}

func guideExamples(t *testing.T) (first, complete string) {
	text, err := os.ReadFile("../../../../docs/use/apply.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(text), -1)
	return blocks[0][1], blocks[1][1]
}

func TestGuideAppliesOnceAndSurvivesAnExport(t *testing.T) {
	c := start(t)
	first, complete := guideExamples(t)
	c.run("apply -", first, 0, "+ topic orders\n    partitions: 6\n    retention.ms: 604800000\nApplied 1 change.\n")
	c.unchangedBy("diff -", complete, native.ExitDifferences, "+ role order-writers")
	c.unchangedBy("apply - --dry-run --yes", complete, 0, "+ user shop")
	var r result
	if err := json.Unmarshal([]byte(c.run("apply -f - --json", complete, 0)), &r); err != nil {
		t.Fatal(err)
	}
	if len(r.Changes) != 10 {
		t.Fatalf("got %d changes, want 10: %+v", len(r.Changes), r.Changes)
	}
	if !r.Changes[9].Applied {
		t.Fatalf("the last change was not applied: %+v", r.Changes[9])
	}
	c.unchangedBy("apply -", complete, 0, "No changes.", "neither compared nor changed", "--prune configs: retention.ms of orders")

	exported := c.run("export", "", 0, "Group:checkout", "patternType: prefixed", "10485760", "compatibility: FULL", "2097152",
		`share.retry.backoff.ms: "1000"`)
	c.run("diff - --prune "+strings.Join(prunable(), ","), exported, 0)
	c.run("diff -", c.run("export --json", "", 0), 0)
	other := startAnother(t)
	other.unchangedBy("apply -", exported, 1, "add passwordEnv")
	other.run("apply -", strings.Replace(exported, "name: shop\n", "name: shop\n    passwordEnv: SHOP_PASSWORD\n", 1), 0)
	other.run("export", "", 0, exported)
}

func TestGroupConfigs(t *testing.T) {
	c := start(t)
	const file = `
topics:
  - {name: dlq.jobs, configs: {errors.deadletterqueue.group.enable: true}}
groups:
  - {name: a, configs: {share.delivery.delay.ms: 1d, errors.deadletterqueue.topic.name: dlq.jobs}}
  - {name: b, configs: {share.retry.backoff.ms: 1s}}`
	c.unchangedBy("apply -", "groups: [{name: a, configs: {retention.ms: 1}}]", 1, "unknown group config")
	c.unchangedBy("apply -", "groups: [{name: a}, {name: a}]", 1, "already")
	c.unchangedBy("apply -", "groups: [{name: a, configs: {share.delivery.count.limit: 99}}]", 1, "must be in the range")
	c.run("apply -", file, 0, "+ group a\n", "share.delivery.delay.ms: (default) -> 86400000")
	c.unchangedBy("apply -", file, 0, "No changes.")
	const fewer = "groups: [{name: a, configs: {share.delivery.delay.ms: 1d}}]"
	c.unchangedBy("apply -", fewer, 0, "No changes.", "errors.deadletterqueue.topic.name of a")
	c.run("apply - --prune configs --yes", fewer, 0, "dlq.jobs -> (default)", "Applied 1 change.")
	c.run("apply - --prune groups --yes", fewer, 0, "~ group b\n", "1000 -> (default)", "Applied 1 change.")
	c.run("diff - --prune groups", fewer, 0)
	c.run("apply -", "groups: [{name: c, configs: {share.delivery.order: key, share.failed.records: drop}}]", 0,
		"(default) -> key", "dropped one after another")
	c.run("apply -", "groups: [{name: d, configs: {share.retry.backoff.max.ms: 500}}]", 0, "share.retry.backoff.max.ms has no effect")
	c.run("export", "", 0, "share.delivery.order: key")
}

func TestDeadLetterTopicsAreCreatedSafeAndNotPruned(t *testing.T) {
	c := start(t)
	const file = "topics: [{name: dlq.jobs, configs: {errors.deadletterqueue.group.enable: true, retention.bytes: 1000}}]"
	c.run("apply -", file, 0, "retention.ms: 1209600000", "max.message.bytes: 100000000", "cleanup.policy: delete", "retention.bytes: 1000")
	c.run("export", "", 0, `retention.ms: "1209600000"`)
	c.run("diff - --prune configs", file, 0)
	c.run("apply - --prune topics --yes", "topics: [{name: jobs}]", 0, "Topic dlq.jobs is not pruned")
	c.run("export", "", 0, "dlq.jobs")
}

func TestDeadLetterWarnings(t *testing.T) {
	c := start(t)
	const group = "groups: [{name: a, configs: {errors.deadletterqueue.topic.name: %s}}]\n"
	const topic = "topics: [{name: %s, configs: {errors.deadletterqueue.group.enable: true}}]\n"
	const prefix = "configs: {errors.deadletterqueue.topic.name.prefix: dead.}\n"
	for file, want := range map[string]string{
		fmt.Sprintf(group, "dlq.a"):                             "it does not exist",
		fmt.Sprintf(group, "dlq.a") + "topics: [{name: dlq.a}]": "it lacks errors.deadletterqueue.group.enable=true",
		fmt.Sprintf(group+topic, "dead.a", "dead.a"):            `its name does not start with "dlq."`,
		fmt.Sprintf(group+topic, "dlq.a", "dlq.a"):              "",
		fmt.Sprintf(group+topic+prefix, "dead.a", "dead.a"):     "",
	} {
		env, _, errs := clitest.Env(file)
		native.Run(env, ApplyCommand(env), []string{"-", "--dry-run", "-b", c.plain})
		if got := errs.String(); !strings.Contains(got, want) || strings.HasPrefix(got, "Warning: Group a: ") != (want != "") {
			t.Errorf("%s\ngot %q, want the warning %q", file, got, want)
		}
	}
}

func TestOneRejectedEntryPreventsAllChanges(t *testing.T) {
	c := start(t)
	c.run("apply -", `{topics: [{name: old, partitions: 3}], schemas: [{subject: s, type: avro, schema: '"int"'}]}`, 0)
	c.unchangedBy("apply - --yes", `topics:
- {name: valid}
- {name: old, partitions: 2, replicationFactor: 2}
- {name: wide, replicationFactor: 3}
acls: [{principal: "User:a", resource: topic, name: "a*", operations: [Read], permission: deny}]
quotas: [{user: a, limits: {producer_byte_rate: 1.5}}]
schemas:
- {subject: s, type: avro, schema: '"string"'}
- {subject: new, type: avro, schema: '"long"'}
- {subject: new, type: avro, schema: '"int"'}
`, 1, "stdin:3: topic old has 3", "stdin:3: the replication factor", "stdin:4:", "stdin:5:", "stdin:6:", "stdin:8:", "stdin:10:")
}

func TestDiscardingRecordsNeedsConfirmation(t *testing.T) {
	c := start(t)
	c.run("apply -", "topics: [{name: t}, {name: kept, configs: {retention.ms: -1}}]", 0)
	c.run("apply -", "{topics: [{name: t, partitions: 2}], configs: {log.retention.ms: 704800000}}", 0, "Applied 2 changes")
	for _, file := range []string{
		"topics: [{name: new}, {name: t, configs: {retention.ms: 604800000}}]", "topics: [{name: t, configs: {cleanup.policy: compact}}]",
		"configs: {log.retention.ms: 1000}", "configs: {log.cleanup.policy: compact}", "topics: [{name: kept}]",
	} {
		c.unchangedBy("apply - --prune configs", file, 1, "DESTRUCTIVE", "discard", "--yes")
	}
	out := c.run("apply - --yes", "{configs: {log.retention.ms: 1000}, topics: [{name: t, configs: {retention.ms: -1}}]}", 0)
	if !strings.HasPrefix(out, "~ topic t") {
		t.Errorf("the default was lowered before the topic was protected:\n%s", out)
	}
	out = c.run("apply - --yes --prune configs", "{configs: {log.retention.ms: -1, log.retention.bytes: 9}, topics: [{name: t}]}", 0)
	if !regexp.MustCompile(`(?s)log.retention.ms.*~ topic t.*log.retention.bytes`).MatchString(out) {
		t.Errorf("the topic inherited the default before it was raised:\n%s", out)
	}
}

// A broker describes a topic with its own defaults, even if it has no replica of it.
func TestRiskIsJudgedByTheDefaultsOfTheReplicas(t *testing.T) {
	t.Parallel()
	nodes := embedded.New(t, embedded.WithNodes(3), embedded.WithNodeConfig(2, "log.retention.ms", "1000"),
		embedded.WithNodeConfig(3, "log.retention.ms", "1000"))
	client, err := kgo.NewClient(kgo.SeedBrokers(nodes.Addrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "t", NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{2, 1}}}}}
	if resp, err := create.RequestWith(t.Context(), client); err != nil || resp.Topics[0].ErrorCode != 0 {
		t.Fatal(resp, err)
	}
	for _, address := range nodes.Addrs() {
		waittest.Eventually(t, func() error {
			env, _, _ := clitest.Env("topics: [{name: t}]")
			if code := native.Run(env, DiffCommand(env), []string{"-", "-b", address}); code != 0 {
				return fmt.Errorf("exit code %d", code)
			}
			return nil
		})
	}
	for i := range 12 {
		c := &cluster{t: t, plain: nodes.Addrs()[i%3], registry: "localhost:1", variables: map[string]string{"BROLGA_CONFIG_DIR": t.TempDir()}}
		c.run("apply -", "topics: [{name: t, configs: {retention.ms: 86400000}}]", 1, "DESTRUCTIVE")
	}
}

func TestOnlyPruneDeletes(t *testing.T) {
	c := start(t)
	_, complete := guideExamples(t)
	c.run("apply -", complete, 0)
	c.run("apply -", "{topics: [{name: _tool}], quotas: [{user: <default>, clientId: x, limits: {request_percentage: 99.5}}]}", 0)
	const empty = "{configs: {}, topics: [], groups: [], users: [], roles: [], acls: [], quotas: []}"
	c.unchangedBy("apply - --yes", empty, 0, "No changes.", "--prune acls")
	c.unchangedBy("apply - --yes --prune topics", "acls: []", 1, "has no topics section")
	for _, kind := range prunable() {
		c.unchangedBy("apply - --prune "+kind, empty, 1, "--yes")
		c.run("apply - --yes --prune "+kind, empty, 0, "Applied")
	}
	if left := c.run("export", "", 0, "_tool", "orders-value"); regexp.MustCompile("shop|customers|2097152|99.5").MatchString(left) {
		t.Errorf("got\n%s", left)
	}
}

func TestPasswordsAreComparedAndAdministratorsKept(t *testing.T) {
	c := start(t)
	c.run("apply -", `
users:
- {name: root, passwordEnv: BROLGA_SASL_PASSWORD}
- {name: ops, passwordEnv: BROLGA_SASL_PASSWORD}
- {name: viewer, passwordEnv: BROLGA_SASL_PASSWORD}
- {name: peer, passwordEnv: BROLGA_SASL_PASSWORD}
- {name: shop, passwordEnv: SHOP_PASSWORD, mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]}
acls:
- {principal: "User:peer", resource: cluster, operations: [ClusterAction], host: 10.0.0.1}
- {principal: "User:ops", resource: cluster, operations: [Alter]}
- {principal: "User:viewer", resource: cluster, operations: [Describe, Create]}`, 0)
	const shop = "users: [{name: shop, passwordEnv: SHOP_PASSWORD, mechanisms: [SCRAM-SHA-512]}]"
	c.run("diff - --sasl-user ops", shop, 0)
	c.variables["SHOP_PASSWORD"] = c.variables["BROLGA_SASL_PASSWORD"]
	c.unchangedBy("apply - --sasl-user viewer", shop+"\ntopics: [{name: t}]", 1, "requires Alter")
	c.run("apply - --sasl-user ops", shop, 0, "Applied 2 changes")
	c.run("diff - --sasl-user ops", shop, 0)
	c.run("diff - --sasl-user shop --sasl-mechanism SCRAM-SHA-256", "topics: []", 0)
	c.run("export --only acls --sasl-user shop", "", 1, "CLUSTER_AUTHORIZATION_FAILED")
	c.run("apply - --reset-passwords", shop, 0, "Applied 2 changes")
	c.run("apply - --sasl-user ops --prune users --yes", "users: []", 0, "ops is not pruned", "root is not pruned", "Applied 3 changes")
	c.run("diff - --prune users", "users: []", native.ExitDifferences, "peer is not pruned")
	c.run("apply -", `acls: [{principal: "User:*", resource: cluster, operations: [ClusterAction]}]`, 0)
	c.run("diff - --prune users", "users: []", native.ExitDifferences, "root is not pruned", "- user ops")
	c.run("diff - --sasl-user ops --prune acls", "acls: []", native.ExitDifferences, "lock yourself out")
	c.run("diff -", `acls: [{principal: "User: ops", resource: cluster, operations: [All], permission: deny}]`, 1, "stray space")
}

func TestExportWarnsAboutRegistrySettings(t *testing.T) {
	c := start(t)
	c.run("apply -", `schemas:
- {subject: s, type: avro, schema: '"int"', compatibility: FULL}
- {subject: ":.c:s", type: avro, schema: '"int"'}`, 0)
	for _, put := range []struct{ path, body string }{
		{"config/:.c:", `{"compatibility":"NONE"}`},
		{"config/s", `{"normalize":true}`},
		{"mode/s", `{"mode":"READONLY"}`}, // last, because a read-only subject rejects configuration changes
	} {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+c.registry+"/"+put.path, strings.NewReader(put.body))
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			t.Fatalf("PUT /%s: %s", put.path, resp.Status)
		}
	}
	c.run("export", "", 0, "context :.c:: compatibilityLevel=NONE", "subject s: mode=READONLY, normalize=true.")
}

func TestReferencesSurviveOtherVersionNumbers(t *testing.T) {
	c := start(t)
	const file = `schemas:
- {subject: z, type: protobuf, schema: 'syntax = "proto3"; message Z {}'}
- {subject: z, type: protobuf, schema: 'syntax = "proto3"; message Z { int32 a = 1; }', label: second}
- {subject: z, type: protobuf, schema: 'syntax = "proto3"; message Z { int32 a = 1; int32 b = 2; }'}
- {subject: z, type: protobuf, schema: 'syntax = "proto3"; message Z { int32 a = 1; int32 c = 3; }', compatibility: BACKWARD}
- subject: a/b
  type: protobuf
  schema: 'syntax = "proto3"; import "z.proto"; message A { Z z = 1; }'
  references: [{name: z.proto, subject: z, label: second}]
  metadata: '{"properties": {"owner": "shop"}}'
`
	c.run("apply -", file, 0, "Applied 6 changes")
	c.run("diff -", file, 0)
	c.run("diff -", strings.Join(strings.Split(file, "\n")[:2], "\n"), 0, "latest version remains 4")
	exported := c.run("export", "", 0, "label: v2", "owner")
	other := startAnother(t)
	other.run("apply -", exported, 0, "Applied 5 changes")
	other.run("export", "", 0, strings.ReplaceAll(exported, "label: v2", "label: v1"))
}

func TestDirectoryWithVariablesAndSchemaFiles(t *testing.T) {
	c := start(t)
	top := t.TempDir()
	err := os.CopyFS(top, fstest.MapFS{
		"kafka/a.yaml":   {Data: []byte("topics:\n- name: ${STAGE}-a\nusers: [{name: shop, passwordFile: password}]")},
		"kafka/b.yaml":   {Data: []byte("topics:\n\n- name: b\nschemas: [{subject: b-value, file: ../schemas/b.avsc}]")},
		"kafka/password": {Data: []byte("s3cret")},
		"schemas/b.avsc": {Data: []byte(`"int"`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	line := "apply " + top + "/kafka --env STAGE"
	c.run(line, "", 2, "STAGE of --env is empty or not set")
	c.variables["STAGE"] = "prod"
	c.unchangedBy(line, "", 1, "b.yaml:4: failed to read the schema", "--allow-dir")
	line += " --allow-dir " + top + "/schemas"
	c.run(line+" --dry-run --json", "", 0, `"file": "`+top+`/kafka/b.yaml",`+"\n"+`      "line": 3`)
	c.run(line, "", 0, "+ topic prod-a", "file: "+top+"/schemas/b.avsc", "passwordFile: "+top+"/kafka/password")
	c.run(line+" --prune topics", "", 0, "No changes.")
}
