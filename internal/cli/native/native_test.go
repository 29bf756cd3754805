package native

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/model/config"
)

// shell runs `brolga profile` and `brolga try`, with a home directory of its own.
type shell struct {
	t        *testing.T
	home     string
	stdin    string
	terminal bool
	try      func(*Call) error
	broker   config.Properties // if set, the shell is in the container of this broker
}

func newShell(t *testing.T) *shell {
	s := &shell{t: t, home: t.TempDir()}
	s.try = func(c *Call) error {
		c.Env.Outf("<%s %s>%s", c.Target.Servers, c.Target.Props.Protocol(), c.Target.Props["sasl.jaas.config"])
		return nil
	}
	t.Chdir(t.TempDir())
	return s
}

// expect runs a line, which may start with variables, and returns its standard output and error.
func (s *shell) expect(line string, code int, want string) (string, string) {
	s.t.Helper()
	env, stdout, stderr := clitest.Env(s.stdin)
	variables, args := map[string]string{"HOME": s.home}, strings.Fields(line)
	for ; strings.Contains(args[0], "="); args = args[1:] {
		name, value, _ := strings.Cut(args[0], "=")
		variables[name] = value
	}
	env.Console, env.Getenv = s.terminal, func(name string) string { return variables[name] }
	if s.broker != nil {
		env.ContainerConfig = func() (config.Properties, map[string]string, error) { return s.broker, nil, nil }
	}
	try := New(env, Spec{
		Use: "try [local]", Args: cobra.MaximumNArgs(1), Connect: ClusterAndRegistry, Effect: Destroys,
		Local: func(_ *Call, args []string) bool { return len(args) > 0 },
		Run:   func(c *Call, _ []string) error { return s.try(c) },
	})
	got := Execute(env, Family("brolga", "", try, ProfileCommand(env)), args)
	if output := stdout.String() + stderr.String(); got != code || !strings.Contains(output, want) {
		s.t.Errorf("%s: exit code %d, want %d and %q:\n%s", line, got, code, want, output)
	}
	return stdout.String(), stderr.String()
}

func (s *shell) write(name, text string) {
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s *shell) profiles() string { return filepath.Join(s.home, ".config/brolga/profiles.json") }

func TestPrecedence(t *testing.T) {
	s := newShell(t)
	s.expect("try", 0, "<localhost:9092 PLAINTEXT>")
	s.expect("BROLGA_SASL_PASSWORD=pw profile create prod -b p:1,p:2 --sasl-user u --use", 0, "Saved")
	s.expect("profile create dev -b d:1 --tls", 0, "--profile dev")
	s.write("other", "bootstrap.servers=f:1")
	s.write("secured", "bootstrap.servers=f:1\nsecurity.protocol=SSL")
	s.write("tls", "security.protocol=SSL")
	for line, want := range map[string]string{
		"try":              "<p:1,p:2 SASL_PLAINTEXT>",
		"try -b SSL://p:1": "<p:1 SASL_PLAINTEXT>",
		"BROLGA_COMMAND_CONFIG=secured try -b x:1": "<x:1 PLAINTEXT>",
		"try --tls":                                     "<p:1,p:2 SASL_SSL>",
		"try -b p:2":                                    "<p:2 SASL_PLAINTEXT>",
		"try -b p:2,x:1":                                "<p:2,x:1 PLAINTEXT>",
		"try -b PLAINTEXT://:1":                         "<localhost:1 PLAINTEXT>",
		"try -b x:1 --profile prod":                     "<x:1 SASL_PLAINTEXT>",
		"--profile dev try":                             "<d:1 SSL>",
		"try --command-config other":                    "<f:1 PLAINTEXT>",
		"try --command-config tls":                      "<p:1,p:2 SSL>",
		"BROLGA_PROFILE=dev try":                        "<d:1 SSL>",
		"BROLGA_PROFILE=prod try -b x:1":                "<x:1 PLAINTEXT>",
		"BROLGA_BOOTSTRAP_SERVER=e:1 try":               "<e:1 PLAINTEXT>",
		"BROLGA_BOOTSTRAP_SERVER=e:1 try -b x:1":        "<x:1 PLAINTEXT>",
		"BROLGA_BOOTSTRAP_SERVER=e:1 try --profile dev": "<d:1 SSL>",
		"BROLGA_BOOTSTRAP_SERVER=e:1 try local":         "< PLAINTEXT>",
		"BROLGA_COMMAND_CONFIG=tls try local -b x:1":    "<x:1 SSL>",
		"try local --profile dev":                       "<d:1 SSL>",
	} {
		if out, _ := s.expect(line, 0, want); strings.Contains(out, `"pw"`) != strings.Contains(want, "SASL") {
			t.Errorf("%s has the wrong credentials: %s", line, out)
		}
	}
	for _, flags := range []string{
		"--bootstrap-server=", "--profile=", "-b ,", "-b host", "--sasl-user u", "--tls-key k", "--request-timeout 0s",
		"--profile prod --command-config other",
	} {
		s.expect("try "+flags, ExitUsage, "Usage:")
	}
}

func TestDefaultInABrokersContainer(t *testing.T) {
	const one, three = "1@k1:29093", "1@k1:29093,2@k2:29093,3@k3:29093"
	s := newShell(t)
	for _, c := range []struct{ line, voters, protocols, outside, want string }{
		{"try", three, "IN:PLAINTEXT,OUT:PLAINTEXT", "127.0.0.1:9092", "k1:19092"},
		{"try", three, "IN:PLAINTEXT,OUT:PLAINTEXT", "k1:9093", "k1:19092"},
		{"try", three, "IN:PLAINTEXT,OUT:PLAINTEXT", "k1:9092", DefaultServer},
		{"try", three, "IN:SSL,OUT:PLAINTEXT", "127.0.0.1:9092", DefaultServer},
		{"try --tls", three, "IN:PLAINTEXT,OUT:SSL", "127.0.0.1:9092", DefaultServer},
		{"try --tls", three, "IN:SSL,OUT:SSL", "127.0.0.1:9092", "k1:19092"},
		{"try", one, "IN:PLAINTEXT,OUT:PLAINTEXT", "localhost:9092", DefaultServer},
		{"try", one, "IN:PLAINTEXT,OUT:PLAINTEXT", "host.docker.internal:9092", "k1:19092"},
		{"try --tls", one, "IN:SSL,OUT:SSL", "127.0.0.1:9092", DefaultServer},
		{"BROLGA_BOOTSTRAP_SERVER=e:1 try", three, "IN:PLAINTEXT,OUT:PLAINTEXT", "127.0.0.1:9092", "e:1"},
	} {
		_, port, _ := strings.Cut(c.outside, ":")
		s.broker = config.Properties{
			"process.roles": "broker,controller", "node.id": "1", "controller.quorum.voters": c.voters, "controller.listener.names": "C",
			"listeners": "C://:29093,IN://:19092,OUT://:" + port, "advertised.listeners": "IN://k1:19092,OUT://" + c.outside,
			"listener.security.protocol.map": "C:PLAINTEXT," + c.protocols, "inter.broker.listener.name": "IN",
			"ssl.keystore.location": "broker.p12",
		}
		s.expect(c.line, 0, "<"+c.want+" ")
	}
}

func TestBadProfilesNeverSelectTheDefault(t *testing.T) {
	s := newShell(t)
	s.expect("profile create a", 0, "")
	s.expect("profile create a", 1, "already exists")
	for _, line := range []string{"try --profile b", "BROLGA_PROFILE=b try", "profile use b", "profile delete b -y"} {
		s.expect(line, 1, "does not exist")
	}
	for _, text := range []string{"", "{}", "null", `{"profiles":{"a":{}}}`, `{"profiles":{},"curent":"a"}`, `{"profiles":{}}}`} {
		s.write(s.profiles(), text)
		s.expect("try", 1, "damaged")
		s.expect("profile create b", 1, "damaged")
		s.expect("try local", 0, "")
	}
}

func TestProfilesArePrivateAndWorkFromAnyDirectory(t *testing.T) {
	s := newShell(t)
	s.write("secrets", "password=hunter2")
	s.write("client", `security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="${file:secrets:password}";
config.providers=file
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
ssl.truststore.location=ca.pem
vendor.token=hunter2`)
	s.expect("profile create a --command-config client --registry https://u:hunter2@r", 1, "ca.pem")
	s.expect("profile create a --command-config client --registry http://u:hunter2@r --use", 0, "")
	ca, _ := filepath.Abs("ca.pem")
	t.Chdir(t.TempDir())
	s.expect("try", 0, "hunter2")
	for _, line := range []string{"profile show", "profile show a --json", "profile list --json"} {
		if out, _ := s.expect(line, 0, ca); strings.Contains(out, "hunter2") {
			t.Errorf("%s prints a secret:\n%s", line, out)
		}
	}
	for path, want := range map[string]os.FileMode{s.profiles(): 0o600, filepath.Dir(s.profiles()): 0o700} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s does not have mode %v: %v, %v", path, want, info, err)
		}
	}
	s.expect("profile delete a -y", 0, "current profile")
	s.expect("profile list --json", 0, "[]")
}

func TestConcurrentChangesKeepAllProfiles(t *testing.T) {
	s := newShell(t)
	var creating sync.WaitGroup
	for i := range 8 {
		creating.Go(func() { s.expect(fmt.Sprint("profile create p", i), 0, "") })
	}
	creating.Wait()
	for i := range 8 {
		s.expect(fmt.Sprint("profile show p", i), 0, "")
	}
}

func FuzzParseProfiles(f *testing.F) {
	f.Add([]byte(`{"current":"a","profiles":{"a":{"bootstrap.servers":"a:1"}}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := parseProfiles(text)
		if err != nil {
			return
		}
		written, _ := json.Marshal(file)
		if _, err := parseProfiles(written); err != nil {
			t.Errorf("%s cannot be read back: %v", written, err)
		}
	})
}

// startRegistry serves a registry whose only subject is the caller's password.
func startRegistry(t *testing.T, clusterID string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); r.URL.Path == "/subjects" {
			fmt.Fprintf(w, "[%q]", password)
		} else {
			fmt.Fprintf(w, `{"scope":{"clusters":{"kafka-cluster":%q}}}`, clusterID)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func printSubjects(c *Call) error {
	subjects, err := Subjects(c.Context(), c)
	c.Env.Outf("%q", subjects)
	return err
}

func TestOtherRegistriesDoNotGetTheProfilesPassword(t *testing.T) {
	s, own, other := newShell(t), startRegistry(t, ""), startRegistry(t, "")
	s.try = printSubjects
	for _, login := range []string{"--sasl-user", "--registry-user"} {
		s.expect("BROLGA_SASL_PASSWORD=pw BROLGA_REGISTRY_PASSWORD=pw profile create a --use --replace "+login+" u --registry "+own, 0, "")
		s.expect("try", 0, `["pw"]`)
		s.expect("try --registry "+other, 0, `[""]`)
	}
	s.expect("try --profile a --registry "+other, 0, `[""]`)
}

func startFake(t *testing.T, opts ...kfake.Opt) string {
	cluster, err := kfake.NewCluster(append(opts, kfake.NumBrokers(1), kfake.ClusterID("own"))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	return cluster.ListenAddrs()[0]
}

func TestOnlyTheClustersOwnRegistryIsDiscovered(t *testing.T) {
	s := newShell(t)
	s.try = printSubjects
	s.expect("try -b "+embedded.New(t, embedded.WithSchemaRegistry()).BootstrapServers(), 0, "[]")
	s.expect("try -b "+embedded.New(t).BootstrapServers(), 1, "no running broker has a built-in registry; name one with --registry")
	s.expect("try -b "+startFake(t), 1, "no running broker has a built-in registry; name one with --registry")
	s.try = func(c *Call) error {
		_, err := c.registryOf(c.Context(), "own", startRegistry(t, "other"))
		return err
	}
	s.expect("try", 1, "belongs to another cluster")
}

func TestListenerURL(t *testing.T) {
	broker := kadm.BrokerDetail{Host: "192.0.2.1"}
	if got, err := listenerURL("http://0.0.0.0:8081", broker); got != "http://192.0.2.1:8081" {
		t.Errorf("a wildcard: got %q, %v", got, err)
	}
	if got, err := listenerURL("http://127.0.0.1:8081", broker); err == nil {
		t.Errorf("another host's loopback address: got %q", got)
	}
}

func TestOnlyYesConfirms(t *testing.T) {
	s := newShell(t)
	s.try = func(c *Call) error {
		proceed, err := c.Confirm("Proceed?")
		c.Env.Outf("%t", proceed)
		return err
	}
	s.stdin = "y\n"
	s.expect("try -b k:1", 1, "falseThis changes the cluster at k:1.\nError: confirmation is required")
	s.expect("try -y", 0, "true")
	s.expect("try -y --dry-run", 0, "false")
	s.terminal = true
	for answer, code := range map[string]int{"y\n": 0, " YES \n": 0, "\n": 1, "": 1, "yet\n": 1} {
		s.stdin = answer
		s.expect("try -b k:1", code, fmt.Sprint(code == 0)+"This changes the cluster at k:1")
	}
}

func TestJSONIsAloneOnStandardOutput(t *testing.T) {
	s := newShell(t)
	s.expect("try --json", 1, "no JSON result")
	type embedded struct{ List []int }
	type document struct {
		embedded
		Value []byte
		Map   map[string]int
		Time  time.Time `json:",omitzero"`
	}
	original := &document{}
	s.try = func(c *Call) error {
		c.Env.Outln("progress")
		c.Set("all", []*document{original})
		return nil
	}
	out, _ := s.expect("--json try", 0, "progress")
	const want = `{"all":[{"List":[],"Value":null,"Map":{}}],"changed":false,"dryRun":false}`
	if got := strings.Join(strings.Fields(out), ""); got != want || original.List != nil {
		t.Errorf("got %s from %#v, want %s", got, original, want)
	}
}

func TestTablesEscapeControlCharacters(t *testing.T) {
	s := newShell(t)
	s.try = func(c *Call) error {
		c.Table(nil, [][]string{{"é\x1b[2J\n\t\xff\u202e", "b"}})
		return nil
	}
	s.expect("try", 0, `é\x1b[2J\n\t\xff\u202e   b`)
}

func TestARegistryFromAnotherSourceMustServeTheCluster(t *testing.T) {
	s, broker := newShell(t), startFake(t)
	s.try = printSubjects
	s.expect("profile create a --use -b "+broker, 0, "")
	for owner, code := range map[string]int{"own": 0, "other": 1} {
		registry := startRegistry(t, owner)
		s.write("registry", "schema.registry.url="+registry)
		s.write("both", "bootstrap.servers=x:1\nschema.registry.url="+registry)
		variable := "SCHEMA_REGISTRY_URL=" + registry
		for _, line := range []string{
			variable + " try", variable + " try -b " + broker, "try --command-config registry", "try --command-config both -b " + broker,
		} {
			s.expect(line, code, "")
		}
		s.expect("try --command-config both", 0, "")
		s.expect("try --registry "+registry, 0, "")
	}
}
