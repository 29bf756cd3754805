package config

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/config"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// jsonSettings runs `brolga config --json` and returns the settings by name.
func jsonSettings(t *testing.T, change func(*process.Env), args ...string) map[string]nodeinfo.Setting {
	t.Helper()
	code, out, errs := clitest.RunOwnCommand(t, runConfig, change, append([]string{"--json"}, args...)...)
	if code != 0 {
		t.Fatalf("exit %d: %s", code, errs)
	}
	var list []nodeinfo.Setting
	if err := json.Unmarshal([]byte(out), &list); err != nil {
		t.Fatal(err)
	}
	settings := map[string]nodeinfo.Setting{}
	for _, s := range list {
		settings[s.Name] = s
	}
	return settings
}

func checkSetting(t *testing.T, s nodeinfo.Setting, value, source, from string) {
	t.Helper()
	if s.Text() != value {
		t.Errorf("%s is %s, want %s", s.Name, s.Text(), value)
	}
	if s.Source != source || s.From != from {
		t.Errorf("%s is from %s %s, want from %s %s", s.Name, s.Source, s.From, source, from)
	}
}

func TestConfigNamesBrolgasOwnDefaults(t *testing.T) {
	file := clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=7\nbroker.heartbeat.interval.ms=700\n")
	for key, want := range map[string]string{
		"broker.session.timeout.ms":    "9000  default (brolga's default: 3000)\n",
		"default.replication.factor":   "1  default (brolga's default: automatic)\n",
		"broker.heartbeat.interval.ms": "700  file " + file + "\n",
		"log.retention.bytes":          "-1  default\n",
	} {
		if _, text, _ := clitest.RunOwnCommand(t, runConfig, nil, file, "--name", key); !strings.Contains(text, key+"  "+want) {
			t.Errorf("the output for %s lacks %q:\n%s", key, want, text)
		}
	}
}

func TestConfigFromFile(t *testing.T) {
	file := clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=7\nlog.retention.hours=5\nnum.partitions=2\n"+
		"config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"+
		"broker.rack=${env:BROLGA_TEST_RACK}\n"+
		"ssl.key.password=geheim\nsome.plugin.secret=geheim\nlog.dirs=/data\n")
	t.Setenv("BROLGA_TEST_RACK", "r7")
	all := jsonSettings(t, nil, file, "--override", "num.partitions=9")
	checkSetting(t, all["broker.rack"], "r7", nodeinfo.FromFile, file)
	checkSetting(t, all["log.retention.hours"], "5", nodeinfo.FromFile, file)
	checkSetting(t, all["broker.id"], "7", nodeinfo.FromFile, file)
	checkSetting(t, all["num.partitions"], "9", nodeinfo.FromCommandLine, "")
	checkSetting(t, all["log.retention.bytes"], "-1", nodeinfo.FromDefault, "")
	checkSetting(t, all["ssl.key.password"], "[hidden]", nodeinfo.FromFile, file)
	checkSetting(t, all["some.plugin.secret"], "[hidden]", nodeinfo.FromFile, file)
	checkSetting(t, all["ssl.keystore.key"], "null", nodeinfo.FromDefault, "")
	if want := len(config.BrokerDefs()); len(all) < want/2 {
		t.Errorf("%d keys of %d", len(all), want)
	}
	_, text, _ := clitest.RunOwnCommand(t, runConfig, nil, file, "--changed", "--name", "log.*.hours,secret", "--name", "x.y")
	if n := strings.Count(text, "\n"); n != 3 {
		t.Errorf("--changed printed %d lines, want 3:\n%s", n, text)
	}
	if strings.Contains(text, "geheim") {
		t.Errorf("--changed reveals the secret:\n%s", text)
	}
	if !strings.Contains(text, "(unknown, ignored)") {
		t.Errorf("--changed does not mark the unknown key:\n%s", text)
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
	checkSetting(t, all["num.partitions"], "4", nodeinfo.FromEnvironment, "KAFKA_NUM_PARTITIONS")
	checkSetting(t, all["node.id"], "1", nodeinfo.FromDefault, "")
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
		{[]string{clitest.WriteProperties(t, "node.id=1\n")}, `Missing required configuration "process.roles"`},
		{[]string{"--bootstrap-server", "localhost:1"}, "No broker is reachable: localhost:1 refuses connections"},
		{[]string{"--bootstrap-server", "no.such.host.invalid:1"}, "unknown host no.such.host.invalid"},
	} {
		code, out, errs := clitest.RunOwnCommand(t, runConfig, nil, c.args...)
		if code != 1 {
			t.Errorf("%v: exit code %d, want 1: %s", c.args, code, errs)
		}
		if out != "" {
			t.Errorf("%v: printed %q, want nothing", c.args, out)
		}
		if strings.Count(errs, "\n") != 1 || !strings.Contains(errs, c.want) {
			t.Errorf("%v: the error is %q, want one line with %q", c.args, errs, c.want)
		}
	}
}

func TestConfigFromRunningBroker(t *testing.T) {
	t.Parallel()
	b := clitest.StartBroker(t, 1)
	for _, entity := range [][]string{{"--entity-default", "log.retention.ms=123456"}, {"--entity-name=1", "log.cleaner.threads=2"}} {
		clitest.RunBrolga(t, "kafka-configs", "--bootstrap-server", b.Bootstrap, "--alter", "--entity-type", "brokers",
			entity[0], "--add-config", entity[1])
	}
	all := jsonSettings(t, nil, "--bootstrap-server", b.Bootstrap)
	checkSetting(t, all["log.retention.ms"], "123456", nodeinfo.FromAllBrokers, "")
	checkSetting(t, all["log.cleaner.threads"], "2", nodeinfo.FromBroker, "")
	checkSetting(t, all["log.retention.bytes"], "-1", nodeinfo.FromDefault, "")
	if s := all["log.dirs"]; s.Source != nodeinfo.FromFile || filepath.Base(s.From) != "server.properties" {
		t.Errorf("%+v", s) // the source is found by inspecting the broker's process
	}
	code, _, errs := clitest.RunOwnCommand(t, runConfig, nil, "--bootstrap-server", b.Bootstrap, "--broker", "5")
	if code != 1 || !strings.Contains(errs, "Broker 5 not found") {
		t.Errorf("exit %d, %s", code, errs)
	}
}

func runConfig(env *process.Env, args []string) int { return native.Run(env, Command(env), args) }

func TestPasswordsInsideValuesAreNotPrinted(t *testing.T) {
	for line, wantCode := range map[string]int{
		"storage.s3.endpoint=http://key:hunter2@minio":                         1,
		"confluent.schema.registry.url=http://one,http://user:hunter2@two":     0,
		"sasl.oauthbearer.jwks.endpoint.url=https://user:hunter2@idp/keys":     0,
		`sasl.jaas.config=M required username="${env:PATH}" password=hunter2;`: 0,
	} {
		file := clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=7\nconfig.providers=env\n"+
			"config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"+line)
		code, out, errs := clitest.RunOwnCommand(t, runConfig, nil, file, "--changed")
		if code != wantCode || strings.Contains(out+errs, "hunter2") {
			t.Errorf("%s: exit %d: %s%s", line, code, out, errs)
		}
	}
}
