package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// step is a command line. The steps run in order against one broker, which the current profile selects.
type step struct {
	line string
	code int
	// asks is true if the command needs confirmation, and then changes something.
	asks bool
}

// anyCode is for a command whose findings depend on the machine.
const anyCode = -1

var steps = []step{
	{line: "version"},
	{line: "profile create other -b $SOURCE"},
	{line: "profile use test"},
	{line: "profile list"},
	{line: "profile show other"},
	{line: "profile delete other", asks: true},
	{line: "topic create dead"},
	{line: "topic list"},
	{line: "topic describe dead"},
	{line: "produce dead --header __connect.errors.topic=events"},
	{line: "consume dead"},
	{line: "redrive dead", asks: true},
	{line: "topic alter dead --set retention.ms=3600000", asks: true},
	{line: "topic add-partitions dead --total 2", asks: true},
	{line: "topic delete-records dead --all", asks: true},
	{line: "topic delete dead", asks: true},
	{line: "group list"},
	{line: "group describe billing"},
	{line: "group alter billing --set consumer.session.timeout.ms=50s"},
	{line: "group reset-offsets billing --to-latest", asks: true},
	{line: "group delete-offsets billing --topic unused", asks: true},
	{line: "group delete billing", asks: true},
	{line: "acl create --principal shop --producer --topic orders"},
	{line: "acl list"},
	{line: "acl delete --principal shop", asks: true},
	{line: "user create shop --password-file $DIR/password"},
	{line: "user set-password shop --password-file $DIR/password"},
	{line: "user list"},
	{line: "user delete shop", asks: true},
	{line: "diff $DIR/cluster.yaml", code: native.ExitDifferences},
	{line: "apply $DIR/cluster.yaml"},
	{line: "export"},
	{line: "role add readers User:a User:b"},
	{line: "role list readers"},
	{line: "role explain --operation Read --topic orders"},
	{line: "role remove readers User:a", asks: true},
	{line: "role delete readers", asks: true},
	{line: "schema register s $DIR/s.avsc"},
	{line: "schema list s"},
	{line: "schema get s"},
	{line: "schema check s $DIR/s.avsc"},
	{line: "schema diff s 1"},
	{line: "schema export"},
	{line: "schema import $DIR/schemas.json"},
	{line: "schema take-over"},
	{line: "schema delete s", asks: true},
	{line: "backup create nightly"},
	{line: "backup list"},
	{line: "backup verify nightly"},
	{line: "backup copy nightly --to file://$DIR/copy"},
	{line: "restore cluster $DIR/new.properties --lazy --from file://$DIR/store"},
	{line: "restore topic orders --as restored"},
	{line: "restore status"},
	{line: "restore finish", asks: true},
	{line: "backup create spare"},
	{line: "backup delete spare", asks: true},
	{line: "storage check"},
	{line: "storage status"},
	{line: "storage claim"},
	{line: "storage adopt"},
	{line: "storage repair"},
	{line: "storage accept-loss orders-0", code: native.ExitFailure},
	{line: "mirror assess $DIR/mirrors/old.properties"},
	{line: "mirror create old"},
	{line: "mirror update old --throttle 1M"},
	{line: "mirror list"},
	{line: "mirror status old"},
	{line: "mirror pause old"},
	{line: "mirror resume old"},
	{line: "mirror copy-access $DIR/mirrors/old.properties", asks: true},
	{line: "mirror failover old", asks: true},
	{line: "mirror delete old", asks: true},
	{line: "table create events"},
	{line: "table list"},
	{line: "table describe events"},
	{line: "table view events"},
	{line: "table stop events"},
	{line: "table reset events --to earliest", asks: true},
	{line: "table delete events", asks: true},
	{line: "client-errors"},
	{line: "cluster status"},
	{line: "cluster rebalance"},
	{line: "cluster replication-factor 1 --topic orders"},
	{line: "cluster recommission 1"},
	{line: "cluster maintenance 1 --end"},
	{line: "cluster cancel"},
	{line: "config --broker 1 --profile test"},
	{line: "doctor", code: anyCode},
	{line: "secure --check"},
	{line: "health http://$CLOSED", code: native.ExitFailure},
}

var withoutStep = exemptions{
	"cluster (decommission|throttle)":              "it needs several brokers",
	"mirror (verify|sync-group|promote|copy-back)": "it waits for the source for seconds; see test/e2e/mirror",
	"job .*":                         "it needs a queue with workers; see test/e2e/commands",
	"lab .*":                         "it needs a running lab",
	"work":                           "it runs until it is stopped; see test/e2e/commands",
	"log accept-loss|quorum recover": "it needs a stopped node; see TestCommandsOnAStoppedNode",
}

// notAsking lists the commands with --yes whose steps do not reach the question.
var notAsking = exemptions{
	"apply|mirror (create|update)": "it asks only about some changes",
	"schema take-over|storage .*":  "a healthy cluster gives it nothing to do",
	"cluster .*":                   "a single broker gives it nothing to do",
}

func TestEveryCommandHasAStep(t *testing.T) {
	root := newRoot()
	for _, s := range steps {
		if cmd, _, _ := root.Find(words(s.line)); hasFlag(cmd, "yes") && s.asks == notAsking.cover(pathOf(cmd)) {
			t.Errorf("brolga %s must either ask or have an exemption", s.line)
		}
	}
	for _, cmd := range nativeCommands(newRoot()) {
		path := pathOf(cmd)
		has := slices.ContainsFunc(steps, func(s step) bool { return strings.HasPrefix(s.line+" ", path+" ") })
		if hasFlag(cmd, "json") && has == withoutStep.cover(path) {
			t.Errorf("brolga %s needs either a step or an exemption", path)
		}
	}
}

func mustRun(t *testing.T, line string) string {
	t.Helper()
	r := run(line)
	if r.code != 0 {
		t.Fatalf("brolga %s: %+v", line, r)
	}
	return r.stdout
}

// startCluster prepares what the steps need, and sets their variables.
func startCluster(t *testing.T) {
	const authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:ANONYMOUS"
	dir, registry := t.TempDir(), "127.0.0.1:"+clitest.ClosedPort(t)
	t.Setenv("BROLGA_CONFIG_DIR", dir)
	t.Setenv("DIR", dir)
	t.Setenv("SOURCE", clitest.StartBroker(t, 1, authorizer).Bootstrap)
	t.Setenv("CLOSED", "127.0.0.1:"+clitest.ClosedPort(t))
	for name, text := range map[string]string{
		"cluster.yaml":           "topics: [{name: orders, partitions: 1}]",
		"s.avsc":                 `"string"`,
		"schemas.json":           `{"format":1,"versions":[{"subject":"imported","version":1,"id":900,"schema":"\"int\""}]}`,
		"mirrors/old.properties": "bootstrap.servers=$SOURCE\nmirror.topics=.*\nmirror.groups=.*",
		"new.properties":         "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://$CLOSED\nlog.dirs=$DIR/new",
		"password":               "a long password",
		"store/.keep":            "",
		"copy/.keep":             "",
	} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(os.ExpandEnv(text)), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	broker := clitest.StartBroker(t, 1, authorizer, "storage.url=file://"+dir+"/store", "mirror.config.dir="+dir+"/mirrors",
		"schema.registry.listener=http://"+registry, "offsets.topic.num.partitions=1", "console.allow.anonymous=true",
		"tables.url=file://"+dir+"/tables", "tables.listener=none", "tables.allowed.topics=events")
	clitest.AwaitPort(t, registry)
	mustRun(t, "profile create test --use -b "+broker.Bootstrap)
	mustRun(t, "topic create events unused")
	mustRun(t, "consumer-groups --group billing --reset-offsets --to-earliest --topic events --topic unused --execute --bootstrap-server "+
		broker.Bootstrap)
	mustRun(t, os.ExpandEnv("acls --bootstrap-server $SOURCE --add --allow-principal User:a --operation Read --topic t"))
}

// clusterState returns what the commands of a family can change.
func clusterState(t *testing.T, family string) string {
	switch family {
	case "profile", "backup":
		return mustRun(t, family+" list --json")
	case "group":
		return run("group describe billing").stdout
	case "topic", "produce", "redrive":
		return mustRun(t, "export") + run("consume dead").stdout + mustRun(t, "consume events")
	case "restore":
		suspended := strings.Contains(mustRun(t, "restore status"), "suspended")
		return fmt.Sprint(mustRun(t, "export"), suspended, fileState(os.ExpandEnv("$DIR/new")))
	case "table":
		return mustRun(t, "export") + fileState(os.ExpandEnv("$DIR/tables"))
	case "mirror":
		stable := regexp.MustCompile(`"(name|state|throttle\w*)": .*`)
		return fmt.Sprint(mustRun(t, "export"), stable.FindAllString(mustRun(t, "mirror list --json"), -1))
	}
	return mustRun(t, "export")
}

// fileState returns the names and checksums of the files in a directory, which need not exist.
func fileState(dir string) string {
	var state strings.Builder
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if content, _ := os.ReadFile(path); len(content) > 0 {
			fmt.Fprintln(&state, path, crc32.ChecksumIEEE(content))
		}
		return nil
	})
	return state.String()
}

func TestCommandsFollowTheConventions(t *testing.T) {
	startCluster(t)
	for _, s := range steps {
		t.Run(s.line, func(t *testing.T) { s.check(t, func() string { return clusterState(t, words(s.line)[0]) }) })
	}
}

func (s step) check(t *testing.T, state func() string) {
	line := os.ExpandEnv(s.line)
	cmd, args, _ := newRoot().Find(words(line))
	checkCompletion(t, cmd, args)
	if hasFlag(cmd, "bootstrap-server") && cmd.Parent().Name() != "profile" {
		for flags, want := range map[string]string{" -b $CLOSED": os.Getenv("CLOSED"), " --profile missing": "does not exist"} {
			r := run(line + os.ExpandEnv(flags))
			if r.code != native.ExitFailure {
				t.Errorf("brolga %s%s exited with %d, want %d: %+v", s.line, flags, r.code, native.ExitFailure, r)
			}
			if !strings.Contains(r.stdout+r.stderr, want) {
				t.Errorf("brolga %s%s printed %q, want it to contain %q", s.line, flags, r.stdout+r.stderr, want)
			}
			if strings.Contains(r.stderr, "Exception") {
				t.Errorf("brolga %s%s must not name an exception: %s", s.line, flags, r.stderr)
			}
		}
	}
	if cmd.Parent().Name() == "schema" && run(line+os.ExpandEnv(" --registry $CLOSED")).code != native.ExitFailure {
		t.Errorf("brolga %s ignores --registry", s.line)
	}
	flags, before := " --json", ""
	if hasFlag(cmd, "yes") {
		flags += " --yes"
	}
	expectJSON := func(flags string) {
		r := run(line + flags)
		if r.code != s.code && s.code != anyCode {
			t.Errorf("brolga %s%s exited with %d, want %d: %+v", s.line, flags, r.code, s.code, r)
		}
		if !json.Valid([]byte(r.stdout)) || r.stdout == "null\n" {
			t.Errorf("brolga %s%s must print JSON other than null: %+v", s.line, flags, r)
		}
	}
	if hasFlag(cmd, "dry-run") {
		before = state()
		expectJSON(" --json --dry-run")
		expectJSON(flags + " --dry-run")
		if s.asks {
			if r := run(line); r.code != native.ExitFailure || !strings.Contains(r.stderr, "--yes") {
				t.Errorf("brolga %s must ask for --yes: %+v", s.line, r)
			}
		}
		if after := state(); after != before {
			t.Errorf("brolga %s made a change with --dry-run or without --yes:\n%s\n\n%s", s.line, before, after)
		}
	}
	expectJSON(flags)
	if s.asks && state() == before {
		t.Errorf("brolga %s --yes changed nothing", s.line)
	}
}

// checkCompletion verifies that the first argument is offered, if it names something that exists.
func checkCompletion(t *testing.T, cmd *cobra.Command, args []string) {
	isName := regexp.MustCompile(`^\S+ \[?(TOPIC|GROUP|USER|SUBJECT|ROLE|NAME|ID)`).MatchString(cmd.Use)
	if !isName || len(args) == 0 || args[0][0] == '-' || slices.Contains([]string{"create", "add", "register"}, cmd.Name()) {
		return
	}
	offered := run(cobra.ShellCompNoDescRequestCmd + " " + pathOf(cmd) + ` ""`).stdout
	if !slices.Contains(strings.Fields(offered), args[0]) {
		t.Errorf("%s does not complete %s: %q", cmd.CommandPath(), args[0], offered)
	}
}

// startServer runs `brolga server` until it is ready at address.
func startServer(t *testing.T, address string, args string) *proctest.Process {
	server := clitest.StartProcess(t, "broker", exec.Command(clitest.Binary(t), words("server "+args+
		" --override console.listener=none --override metrics.listener=none --override schema.registry.listener=none"+
		" --override http.proxy.listener=none --override tables.listener=none")...))
	clitest.AwaitPort(t, address)
	return server
}

// Without a file or an override, as in a container, the configuration is not loaded from a server's arguments.
func TestConfigWithoutArgumentsFollowsTheMachine(t *testing.T) {
	cmd := exec.Command(clitest.Binary(t), "config", "--name", "num.replica.fetchers")
	cmd.Env = append(os.Environ(), "GOMAXPROCS=8", "GOMEMLIMIT=1GiB")
	out, err := cmd.CombinedOutput()
	if err != nil || !regexp.MustCompile(`num.replica.fetchers +4 +default`).Match(out) {
		t.Errorf("want the four fetchers that a server would have, got %v: %s", err, out)
	}
}

func TestCommandsOnAStoppedNode(t *testing.T) {
	dir, address := t.TempDir(), "127.0.0.1:"+clitest.ClosedPort(t)
	settings := "--override log.dirs=" + dir + " --override listeners=PLAINTEXT://" + address
	server := startServer(t, address, settings)
	mustRun(t, "console-producer --topic t --bootstrap-server "+address)
	if err := server.Stop(syscall.SIGTERM, time.Minute); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(filepath.Join(dir, "t-0", "00000000000000000000.log"), 20); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"log accept-loss " + dir + "/t-0", "quorum recover " + settings} {
		step{line: line, asks: true}.check(t, func() string { return fileState(dir) })
	}
	if err := os.Truncate(filepath.Join(dir, "t-0", "00000000000000000000.log"), 20); err != nil {
		t.Fatal(err)
	}
	step{line: "log accept-loss " + dir, asks: true}.check(t, func() string { return fileState(dir) })
	if out := run("log accept-loss " + dir); out.code != 0 {
		t.Errorf("the directory still needs a repair: %+v", out)
	}
}

func TestSecurityFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("BROLGA_CONFIG_DIR", t.TempDir())
	port := clitest.ClosedPort(t)
	mustRun(t, "secure --json --dir s --port "+port)
	startServer(t, "localhost:"+port, "s/server.properties")
	props, readErr := connection.ReadProps("s/clients/client.properties")
	login, parseErr := auth.ParseJAAS(props["sasl.jaas.config"])
	if err := errors.Join(readErr, parseErr, os.WriteFile("password", []byte(login.Options["password"]+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	at, trust := " -b localhost:"+port, " --tls-ca s/ca.pem"
	mustRun(t, "profile create p --sasl-mechanism plain --sasl-user admin --sasl-password-file password"+at+trust)
	waittest.Until(t, "the profile works", func() bool { return run("role list --profile p").code == 0 })
	listener := "127.0.0.1:" + clitest.ClosedPort(t)
	clitest.StartProcess(t, "registry", exec.Command(clitest.Binary(t), words("schema-registry --profile p --listener http://"+listener)...))
	waittest.Until(t, "the registry works", func() bool { return run("schema list --profile p --registry "+listener).code == 0 })
	for flags, want := range map[string]string{
		"":       "may require TLS or SASL",
		" --tls": "certificate authority",
		trust:    "may require TLS or SASL",
		trust + " --sasl-user admin --sasl-password-file -": "rejected the credentials",
	} {
		if r := run("role list" + at + flags); r.code != native.ExitFailure || !strings.Contains(r.stderr, want) {
			t.Errorf("%q must fail with %q: %+v", flags, want, r)
		}
	}
}
