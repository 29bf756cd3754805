package ops

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// runOwnCommand runs one of brolga's own commands in this process.
func runOwnCommand(t *testing.T, change func(*process.Env), args ...string) (code int, stdout, stderr string) {
	t.Helper()
	env := process.SystemEnv()
	var out, errs bytes.Buffer
	env.Stdout, env.Stderr = &out, &errs
	if change != nil {
		change(env)
	}
	run := map[string]func(*process.Env, []string) int{"config": RunConfig, "doctor": RunDoctor, "secure": RunSecure}[args[0]]
	code = process.Run(env, func(env *process.Env) int { return run(env, args[1:]) })
	return code, out.String(), errs.String()
}

// runBrolga runs the built binary and fails the test unless it exits with 0.
func runBrolga(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command(clitest.Binary(t), args...).CombinedOutput(); err != nil {
		t.Fatalf("brolga %s: %v, want exit code 0\n%s", strings.Join(args, " "), err, out)
	}
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// jsonSettings runs `brolga config --json` and returns the settings by name.
func jsonSettings(t *testing.T, change func(*process.Env), args ...string) map[string]setting {
	t.Helper()
	code, out, errs := runOwnCommand(t, change, append([]string{"config", "--json"}, args...)...)
	if code != 0 {
		t.Fatalf("exit %d: %s", code, errs)
	}
	var list []setting
	if err := json.Unmarshal([]byte(out), &list); err != nil {
		t.Fatal(err)
	}
	settings := map[string]setting{}
	for _, s := range list {
		settings[s.Name] = s
	}
	return settings
}

func (s setting) is(t *testing.T, value, source, from string) {
	t.Helper()
	if s.text() != value || s.Source != source || s.From != from {
		t.Errorf("%s is %s from %s %s, want %s from %s %s", s.Name, s.text(), s.Source, s.From, value, source, from)
	}
}

func TestConfigFromFile(t *testing.T) {
	file := writeFile(t, "process.roles=broker,controller\nnode.id=7\nlog.retention.hours=5\nnum.partitions=2\n"+
		"config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"+
		"broker.rack=${env:BROLGA_TEST_RACK}\n"+
		"ssl.key.password=geheim\nsome.plugin.secret=geheim\nlog.dirs=/data\n")
	t.Setenv("BROLGA_TEST_RACK", "r7")
	all := jsonSettings(t, nil, file, "--override", "num.partitions=9")
	all["broker.rack"].is(t, "r7", fromFile, file)
	all["log.retention.hours"].is(t, "5", fromFile, file)
	all["broker.id"].is(t, "7", fromFile, file)
	all["num.partitions"].is(t, "9", fromCommandLine, "")
	all["log.retention.bytes"].is(t, "-1", fromDefault, "")
	all["ssl.key.password"].is(t, "[hidden]", fromFile, file)
	all["some.plugin.secret"].is(t, "[hidden]", fromFile, file)
	all["ssl.keystore.key"].is(t, "null", fromDefault, "")
	if want := len(config.BrokerDefs()); len(all) < want/2 {
		t.Errorf("%d keys of %d", len(all), want)
	}
	_, text, _ := runOwnCommand(t, nil, "config", file, "--changed", "--name", "log.*.hours", "--name", "secret")
	if strings.Count(text, "\n") != 3 || strings.Contains(text, "geheim") || !strings.Contains(text, "(unknown, ignored)") {
		t.Errorf("changed: %s", text)
	}
}

func TestConfigFromContainerEnvironment(t *testing.T) {
	inContainer := func(env *process.Env) {
		env.ContainerConfig = func() (config.Properties, map[string]string, error) {
			return config.Properties{"process.roles": "broker,controller", "node.id": "1", "num.partitions": "4"},
				map[string]string{"num.partitions": "KAFKA_NUM_PARTITIONS"}, nil
		}
	}
	all := jsonSettings(t, inContainer)
	all["num.partitions"].is(t, "4", fromEnvironment, "KAFKA_NUM_PARTITIONS")
	all["node.id"].is(t, "1", fromDefault, "")
	if !strings.Contains(all["node.id"].Note, "image") {
		t.Errorf("%+v", all["node.id"])
	}
}

func TestConfigReportsErrorsWithoutUsage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{filepath.Join(t.TempDir(), "missing")}, "File not found"},
		{[]string{writeFile(t, "node.id=1\n")}, `Missing required configuration "process.roles"`},
		{[]string{"--broker", "1"}, "--broker requires --bootstrap-server"},
		{[]string{"--loud"}, "unknown flag: --loud"},
		{[]string{"a", "b"}, "Expected at most one configuration file, got 2: a b"},
		{[]string{"--bootstrap-server", "localhost:1"}, "No broker is reachable: localhost:1 refuses connections"},
		{[]string{"--bootstrap-server", "no.such.host.invalid:1"}, "unknown host no.such.host.invalid"},
	} {
		code, out, errs := runOwnCommand(t, nil, append([]string{"config"}, c.args...)...)
		if code != 1 || out != "" || strings.Count(errs, "\n") != 1 || !strings.Contains(errs, c.want) {
			t.Errorf("%v: exit %d, %q, %q", c.args, code, out, errs)
		}
	}
}

func TestConfigFromRunningBroker(t *testing.T) {
	t.Parallel()
	b := clitest.StartBroker(t, 1)
	for _, entity := range [][]string{{"--entity-default", "log.retention.ms=123456"}, {"--entity-name=1", "log.cleaner.threads=2"}} {
		runBrolga(t, "kafka-configs", "--bootstrap-server", b.Bootstrap, "--alter", "--entity-type", "brokers",
			entity[0], "--add-config", entity[1])
	}
	all := jsonSettings(t, nil, "--bootstrap-server", b.Bootstrap)
	all["log.retention.ms"].is(t, "123456", fromAllBrokers, "")
	all["log.cleaner.threads"].is(t, "2", fromBroker, "")
	all["log.retention.bytes"].is(t, "-1", fromDefault, "")
	if s := all["log.dirs"]; s.Source != fromFile || filepath.Base(s.From) != "server.properties" {
		t.Errorf("%+v", s) // the source is found by inspecting the broker's process
	}
	code, _, errs := runOwnCommand(t, nil, "config", "--bootstrap-server", b.Bootstrap, "--broker", "5")
	if code != 1 || !strings.Contains(errs, "Broker 5 not found") {
		t.Errorf("exit %d, %s", code, errs)
	}
}
