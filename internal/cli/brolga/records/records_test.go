package records

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// cluster runs commands against a broker in this process.
type cluster struct {
	*testing.T
	broker   *embedded.Cluster
	registry string // the value of --registry, or ""
	terminal bool
}

func start(t *testing.T, topics ...string) cluster {
	options := []embedded.Option{embedded.WithSchemaRegistry()}
	for _, topic := range topics {
		options = append(options, embedded.WithTopic(topic, 1))
	}
	broker := embedded.New(t, options...)
	return cluster{T: t, broker: broker, registry: broker.SchemaRegistryURL()}
}

func (c cluster) register(subject, text string) {
	c.Helper()
	client, err := sr.NewClient(sr.URLs(c.registry))
	if err == nil {
		_, err = client.CreateSchema(c.Context(), subject, sr.Schema{Schema: text})
	}
	if err != nil {
		c.Fatal(err)
	}
}

func (c cluster) execute(env *process.Env, line string) int {
	env.Console, env.StdinIsTerminal, env.StdoutIsTerminal = c.terminal, c.terminal, c.terminal
	env.Getenv = func(name string) string { return map[string]string{"BROLGA_CONFIG_DIR": os.DevNull}[name] }
	words := append(strings.Fields(line), "-b", c.broker.BootstrapServers())
	if c.registry != "" {
		words = append(words, "--registry", c.registry)
	}
	commands := map[string]func(*process.Env) *cobra.Command{"produce": ProduceCommand, "consume": ConsumeCommand, "redrive": RedriveCommand}
	return native.Run(env, commands[words[0]](env), words[1:])
}

// run checks the exit code and that standard error matches a pattern, and returns standard output.
func (c cluster) run(line, stdin string, code int, stderr string) string {
	c.Helper()
	env, out, errs := clitest.Env(stdin)
	if got := c.execute(env, line); got != code || !regexp.MustCompile("(?s)"+stderr).MatchString(errs.String()) {
		c.Fatalf("%s: got exit code %d, want %d and %q:\n%s%s", line, got, code, stderr, out, errs)
	}
	return out.String()
}

func (c cluster) prints(line, want string) {
	c.Helper()
	if got := c.run(line, "", 0, ""); got != want {
		c.Errorf("%s: got %q, want %q", line, got, want)
	}
}

const (
	silent    = "^$"
	paymentV1 = `{"type":"record","name":"P","fields":[{"name":"amount","type":"int"}]}`
	paymentV2 = `{"type":"record","name":"P","fields":[{"name":"amount","type":"int"},{"name":"fee","type":"int","default":0}]}`
)

func TestProduceFollowsTheTopicsSchema(t *testing.T) {
	t.Parallel()
	c := start(t, "pay", "plain")
	c.register("pay-value", paymentV1)
	c.register("pay-key", `"string"`)
	c.run("produce pay", `{"amount": 1}`, 0, "latest version of subject pay-value")
	c.run("produce pay", "text", 1, "line 1.*does not match.*pay-value.*--raw")
	c.run(`produce pay --value {"amount":1} --key k`, "", 1, "pay-key.*--raw")
	c.run(`produce pay --tombstone --key "k"`, "", 0, "pay-key")
	c.run("produce pay --raw --key k --value-schema latest", `{"amount": 2}`, 0, silent)
	c.run("produce pay --raw", "{}\ntext", 0, silent)
	c.prints("consume pay --raw --format %k=%v;", "null=\x00\x00\x00\x00\x01\x02;\x00\x00\x00\x00\x02\x02k=null;k=\x00\x00\x00\x00\x01\x04;"+
		"null={};null=text;")
	c.run("produce plain", "text", 0, silent)
	c.run("consume plain", "", 0, silent)

	c.run("consume pay -n 2", "", 0, silent)
	got := c.run("consume pay", "", 0, "offset 3 of partition 0 was not written with the topic's schema, pay-value.*2 records")
	if want := "{\"amount\":1}\nnull\n{\"amount\":2}\n{}\ntext\n"; got != want {
		t.Errorf("a pipe got %q", got)
	}
	c.terminal = true
	got = c.run("consume pay", "", 0, "pay-key")
	if n := strings.Count(got, "[not "); n != 3 {
		t.Errorf("a terminal got %d marks, want 3:\n%s", n, got)
	}
	for _, want := range []string{"[not pay-key] k ", "[not pay-value] text\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("a terminal did not get %q:\n%s", want, got)
		}
	}
}

func TestCopyToATopicWithASchema(t *testing.T) {
	t.Parallel()
	c := start(t, "from", "same", "newer", "raw")
	c.register("from-value", paymentV1)
	c.register("same-value", paymentV1)
	for _, subject := range []string{"same-value", "newer-value", "raw-value"} {
		c.register(subject, paymentV2)
	}
	c.run("produce from", `{"amount":1}`, 0, "")
	record := c.run("consume from --json", "", 0, silent)
	const v1, v2 = "\x00\x00\x00\x00\x01\x02\n", "\x00\x00\x00\x00\x02\x02\x00\n"
	c.run("produce same --input json", record+c.run("consume from --json --raw", "", 0, silent), 0, silent)
	c.prints("consume same --raw", v1+v1)
	c.run("produce newer", record, 0, "Serializing values")
	c.prints("consume newer --raw", v2)
	c.run("produce raw --raw", record, 0, "")
	c.prints("consume raw --raw", v1)
	c.run("consume raw", "", 0, "not written with the topic's schema")

	// The same ID stands for another schema, with which the bytes are also valid.
	other := start(t, "from")
	other.register("from-value", strings.Replace(paymentV1, "amount", "age", 1))
	other.run("produce from", record, 1, "does not match")
}

func TestCopyKeepsAKeyWhoseSchemaOnlyTheSourceHas(t *testing.T) {
	t.Parallel()
	c := start(t, "from", "to")
	c.register("from-key", `"string"`)
	c.register("from-value", paymentV1)
	c.register("to-value", paymentV2)
	c.run(`produce from --key "k"`, `{"amount":1}`, 0, "")
	c.run("produce to", c.run("consume from --json", "", 0, silent), 0, "Serializing values")
	c.prints("consume to --format %k=%v", `"k"={"amount":1,"fee":0}`)

	other := start(t, "to")
	other.register("to-value", paymentV2) // it gets the ID that the key's schema has in the source
	other.run("produce to", c.run("consume from --json", "", 0, silent), 1, "schema ID of the key.*to-key")
	c.run(`produce from --key "k" --tombstone`, "", 0, "")
	other.run("produce to", c.run("consume from --json --tail 1", "", 0, silent), 1, "schema ID of the key")
}

func TestUnknownSchema(t *testing.T) {
	t.Parallel()
	c := start(t, "t")
	forbidding := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error_code":40301,"message":"denied"}`, http.StatusForbidden)
	}))
	defer forbidding.Close()
	for _, c.registry = range []string{forbidding.URL, "http://127.0.0.1:" + clitest.ClosedPort(t)} {
		c.refusesWithoutBypass("produce t --value v --request-timeout 2s", "", "failed to look up subject t-value")
		c.run("produce t --value v --raw", "", 0, silent)
		c.run("consume t --request-timeout 2s", "", 0, "not checked")
	}
	c.registry = ""
	c.broker = embedded.New(t, embedded.WithTopic("t", 1))
	c.run("produce t --value v", "", 0, silent)
	c.run("consume t", "", 0, silent)
	if _, err := c.broker.Inject(embedded.Fault{API: "DescribeConfigs", Error: "CLUSTER_AUTHORIZATION_FAILED"}); err != nil {
		t.Fatal(err)
	}
	c.run("produce t --value v", "", 0, silent)
}

func TestATopicWithoutASubjectNeedsNoStandaloneRegistry(t *testing.T) {
	t.Parallel()
	c := cluster{T: t, broker: embedded.New(t, embedded.WithTopic("t", 1), embedded.WithTopic("_schemas", 1))}
	c.run("produce t --value v", "", 0, silent)
}

func TestOnlyATopicWithASchemaNeedsTheRegistry(t *testing.T) {
	t.Parallel()
	c := start(t, "plain", "pay")
	c.register("pay-key", `"string"`)
	c.registry = ""
	properties := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(properties, []byte("basic.auth.credentials.source=UNUSABLE\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	noLogin := " --command-config " + properties
	c.run("produce plain"+noLogin, "v", 0, silent)
	c.run("consume plain"+noLogin, "", 0, silent)
	c.run("produce pay --key k"+noLogin, "v", 1, "has a schema in the subject pay-key.*--raw")
	c.run("produce pay --raw"+noLogin, "v", 0, silent)
}

func TestTerminal(t *testing.T) {
	t.Parallel()
	c := start(t, "a", "b")
	c.run("produce a --input json --allow-expired", `{"key":"k\u001b","value":"v\n\u009b\u007f\u202e","timestamp":1700000000000}`, 0, "")
	c.run("produce b --input json", `{"value":"\u202e","timestamp":-1}`, 0, "")
	c.terminal = true
	c.prints("consume a --raw", `PARTITION   OFFSET     TIME                       KEY        VALUE
0           0          2023-11-14T22:13:20.000Z   k\x1b      v\n\u009b\x7f\u202e
`)
	c.prints("consume b*", `TOPIC   PARTITION   OFFSET     TIME                       KEY        VALUE
b       0           0          -                          null       \u202e
`)
	var record struct{ Value string }
	line := c.run("consume b --json", "", 0, "")
	if err := json.Unmarshal([]byte(line), &record); err != nil || record.Value != "\u202e" {
		t.Errorf("%q has the value %q, %v; want U+202E", line, record.Value, err)
	}
	if strings.Contains(line, "\u202e") {
		t.Errorf("U+202E is not escaped in %q", line)
	}
}

func TestConsumeSelectsTopicsAndOffsets(t *testing.T) {
	t.Parallel()
	c := start(t, "ord-1", "ord-2", "other")
	c.run("produce ord-1", "1\n2\n3", 0, "")
	c.run("produce ord-2", "4\n5", 0, "")
	c.run("produce other -H a:b -H c=d:e", `{"n": 6}`, 0, silent)
	for args, want := range map[string]string{
		"ord-2 ord*": "4 5 1 2 3 ", "-r ord-[12] -n 4": "1 2 3 4 ", "ord-? --tail 1": "3 5 ", "ord-1 -o -2": "2 3 ",
	} {
		c.prints("consume "+args, strings.ReplaceAll(want, " ", "\n"))
	}
	c.prints("consume other --format %h{%k/%v;}", "a/b;c/d:e;")
	c.run("produce other --dry-run -H a:b=c", "", 0, `named "a:b"`)
	if got := c.run("consume other --json --nested", "", 0, ""); !strings.Contains(got, `"value":{"n":6}`) {
		t.Errorf("got %s", got)
	}
	c.run("consume ord.*", "", 1, "--regex")
	c.run("consume ord-[12]", "", 1, "--regex")
	c.run("consume ord* x*", "", 1, `nothing matches the pattern x\*\n`)
	c.run("consume _sch*", "", 1, "nothing matches")
	c.run("consume other -f %v", "", 1, "use --format")
	c.run("consume other -o end", "", 2, "--tail 0 --follow")

	c.prints("consume ord* -g g -n 4", "1\n2\n3\n4\n")
	c.run("produce ord-1", "6", 0, "")
	if got := c.run("consume ord* -g g --follow -n 2", "", 0, ""); got != "5\n6\n" && got != "6\n5\n" {
		t.Errorf("a member got %q", got)
	}
	c.prints("consume ord* -g g", "")

	env, _, _ := clitest.Env("")
	out, done := &clitest.Buffer{}, make(chan int)
	env.Stdout = out
	go func() { done <- c.execute(env, "consume ord* --tail 1 --follow -n 3") }()
	out.WaitLines(2)
	c.run("produce ord-2", "7", 0, "")
	if code := <-done; code != 0 || out.String() != "6\n5\n7\n" {
		t.Errorf("a follower got %q and exit code %d", out, code)
	}
}

func TestRedriveToFlag(t *testing.T) {
	t.Parallel()
	c := start(t, "failed", "work", "elsewhere")
	c.run("produce failed -k k -H reason=timeout", "1", 0, "")
	c.run("redrive failed -y", "", 1, "--to")
	c.run("redrive failed -y --to typo", "", 1, "typo does not exist")
	c.register("elsewhere-value", paymentV1)
	c.run("redrive failed --dry-run --to elsewhere", "", 0, "not checked against the schema of topic elsewhere")
	c.run("redrive failed -y --to work", "", 0, "")
	if got := c.run("redrive failed -y --to work --json", "", 0, ""); !strings.Contains(got, "alreadyRedriven") {
		t.Errorf("a second redrive printed %s", got)
	}
	c.prints("consume work elsewhere --format %t:%k:%v%h{:%k};", "work:k:1:reason;")
}

func TestSearchThatLooksLikeAFilterWarns(t *testing.T) {
	t.Parallel()
	c := start(t, "logs")
	c.run("produce logs", "value.total>5\n", 0, "")
	if got := c.run("consume logs --search value.total>5", "", 0, "use --filter"); got != "value.total>5\n" {
		t.Errorf("printed %q, want the record with that text", got)
	}
	c.run("consume logs --search total", "", 0, "^$")
}
