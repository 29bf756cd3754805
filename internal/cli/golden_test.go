//go:build integration

package cli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

var (
	recordDir   = flag.String("record", "", "record golden files into this directory instead of comparing")
	recordTool  = flag.String("record-tool", "", "program that runs the original tool: PROGRAM TOOL ARGS…")
	recordAs    = flag.String("record-version", "", "record as this version of the tools, instead of the one in goldenVersions")
	onlyCase    = flag.String("case", "", "run only the cases whose name contains this (setup steps always run)")
	showDiffers = flag.Bool("show", false, "print what was printed, not only that it differs")
)

// goldenVersions maps each scenario to the Kafka version that it was recorded with.
var goldenVersions = map[string]string{
	"topics":                    "4.4.0",
	"get_offsets":               "4.4.0",
	"console_producer":          "4.4.0",
	"console_consumer":          "4.4.0",
	"consumer_groups":           "4.4.0",
	"consumer_protocol":         "4.4.0",
	"storage":                   "4.4.0",
	"delete_records":            "4.4.0",
	"log_dirs":                  "4.4.0",
	"groups":                    "4.4.0",
	"cluster":                   "4.4.0",
	"api_versions":              "4.4.0",
	"broker_api_versions":       "4.4.0",
	"configs":                   "4.4.0",
	"dump_log":                  "4.4.0",
	"producer_perf":             "4.4.0",
	"consumer_perf":             "4.4.0",
	"verifiable_producer":       "4.4.0",
	"verifiable_consumer":       "4.4.0",
	"features":                  "4.4.0",
	"metadata_quorum":           "4.4.0",
	"leader_election":           "4.4.0",
	"three_brokers":             "4.4.0",
	"reassign":                  "4.4.0",
	"replica_verification":      "4.4.0",
	"lab":                       "4.4.0",
	"run_class":                 "4.4.0",
	"e2e_latency":               "4.4.0",
	"transactions":              "4.4.0",
	"quotas":                    "4.4.0",
	"acls":                      "4.4.0",
	"client_metrics":            "4.4.0",
	"delegation_tokens":         "4.4.0",
	"streams_groups":            "4.4.0",
	"streams_application_reset": "4.4.0",
	"share_groups":              "4.4.0",
	"console_share_consumer":    "4.4.0",
	"share_consumer_perf":       "4.4.0",
	"verifiable_share_consumer": "4.4.0",
}

func TestGolden(t *testing.T) {
	t.Parallel()
	files, err := os.ReadDir(filepath.Join("testdata", "scenarios"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if goldenVersions[strings.TrimSuffix(file.Name(), ".txt")] == "" {
			t.Errorf("scenario %s never runs, want it listed in goldenVersions", file.Name())
		}
	}
	for name, version := range goldenVersions {
		if *recordAs != "" {
			version = *recordAs
		}
		t.Run(name, func(t *testing.T) {
			if os.Getenv("BROLGA_TEST_BOOTSTRAP") == "" { // an external broker is shared
				t.Parallel()
			}
			runScenario(t, name, version)
		})
	}
}

func runScenario(t *testing.T, name, version string) {
	steps := readScenario(t, filepath.Join("testdata", "scenarios", name+".txt"))
	r := &replay{
		t:          t,
		tool:       name,
		golden:     filepath.Join("testdata", "golden", version, name),
		dir:        t.TempDir(),
		deadPort:   clitest.ClosedPort(t),
		background: map[string]*toolProcess{},
		variables:  map[string]string{"sasl": cmp.Or(os.Getenv("BROLGA_TEST_SASL"), "127.0.0.1:"+clitest.ClosedPort(t))},
		members:    map[string]func(){},
	}
	if *recordDir != "" {
		r.golden = filepath.Join(*recordDir, version, name)
	}
	switch addr := os.Getenv("BROLGA_TEST_BOOTSTRAP"); {
	case !needsBroker(steps):
	case addr != "": // for example the Kafka that golden files are recorded with
		r.Broker = clitest.Broker{Bootstrap: addr, Controller: os.Getenv("BROLGA_TEST_CONTROLLER")}
	default:
		r.Broker = clitest.StartBroker(t, max(clusterSizes[name], 1), r.expand(strings.Join(brokerSettings[name], "\n")))
		r.served = servedAPIs(t, r.Bootstrap)
	}
	defer r.stopAll()
	for _, s := range steps {
		r.run(s)
	}
	if r.ran == 0 && *onlyCase == "" && r.served != nil {
		t.Error("all cases were skipped, want at least one to run")
	}
}

// clusterSizes lists the scenarios that need several brokers.
var clusterSizes = map[string]int{"three_brokers": 3}

// brokerSettings holds the additional broker settings of each scenario. It must match record-golden.sh.
var brokerSettings = map[string][]string{
	"acls": {"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"},
	"delegation_tokens": {
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
		"listeners={{listeners}},SASL_PLAINTEXT://{{sasl}}", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "delegation.token.secret.key=secret",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
			`user_alice="a" user_bob="b" user_carol="c";`,
		"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
	},
	// These release records, and expect them again in their order. Kafka needs no setting for that.
	"console_share_consumer":    {"group.share.retry.backoff.ms=0"},
	"verifiable_share_consumer": {"group.share.retry.backoff.ms=0"},
}

func needsBroker(steps []step) bool {
	for _, s := range steps {
		if s.verb != "file" && s.verb != "tree" && !s.has("nobroker") {
			return true
		}
	}
	return false
}

// replay runs a scenario.
type replay struct {
	t      *testing.T
	tool   string
	golden string
	dir    string
	clitest.Broker
	served     map[string]bool // names of the APIs that brolga supports; nil without a broker or with an external one
	ran        int             // the number of cases that were not skipped
	deadPort   string
	background map[string]*toolProcess
	variables  map[string]string // the address of the SASL listener, and the values of capture steps
	members    map[string]func() // by streams group: the function that makes its member leave
}

func (r *replay) run(s step) {
	switch s.verb {
	case "file":
		r.writeFile(s.name, s.text)
	case "tree":
		if err := os.CopyFS(filepath.Join(r.dir, s.name), os.DirFS(filepath.Join("testdata", s.name))); err != nil {
			r.t.Fatal(err)
		}
	case "setup":
		out := r.command(s)
		if out.exit != 0 {
			r.t.Fatalf("line %d: %v exited %d: %s%s", s.line, s.args, out.exit, out.stdout, out.stderr)
		}
	case "start":
		r.background[s.name] = r.spawn(s)
	case "stop":
		p := r.background[s.name]
		delete(r.background, s.name)
		_ = p.cmd.Process.Signal(syscall.SIGINT)
		p.wait()
	case "join":
		member := clitest.StreamsMember{Group: s.name, Process: "instance-1", Topology: clitest.CountingTopology(s.name, s.text)}
		r.members[s.name] = member.Join(r.t, r.Bootstrap)
	case "leave":
		r.members[s.name]()
	case "until":
		r.until(s)
	case "capture":
		out := r.command(s)
		match := regexp.MustCompile(s.text).FindStringSubmatch(out.stdout)
		if match == nil {
			r.t.Fatalf("line %d: %q is not printed:\n%s%s", s.line, s.text, out.stdout, out.stderr)
		}
		r.variables[s.name] = match[1]
	case "await":
		r.await(s.flags[0], s.flags[1], s.flags[2])
	case "case":
		r.runCase(s)
	}
}

func (r *replay) runCase(s step) {
	for _, f := range s.flags {
		if spec, ok := strings.CutPrefix(f, "file:"); ok {
			name, text, _ := strings.Cut(spec, " ")
			r.writeFile(name, text)
		}
	}
	if !strings.Contains(s.name, *onlyCase) {
		return
	}
	if reason := r.skipReason(s); reason != "" {
		r.t.Run(s.name, func(t *testing.T) { t.Skip(reason) })
		return
	}
	r.ran++
	out := r.command(s)
	path := filepath.Join(r.golden, s.name+".txt")
	if *recordDir != "" {
		r.record(path, s, out)
		return
	}
	r.t.Run(s.name, func(t *testing.T) {
		r.compare(t, path, s, out)
	})
}

// absent maps WHAT in the flag absent:WHAT to the reason why such cases are skipped although brolga supports their API.
// All other cases run unless they need one of unsupportedAPIs.
var absent = map[string]string{
	"static-quorum": "every quorum of brolga takes controllers in and out, also one from controller.quorum.voters (kraft.version 0 in Kafka)",
	"share-start": "where a share group begins is stored as soon as it is decided or moves; " +
		"Kafka stores it with the next change only, so its START-OFFSET is behind",
	"late-topic": "a topic that is created for a client is in the answer to it, and no warning says that it is not there yet",
}

// unsupportedAPIs are the only APIs for which a case with the flag needs:API may be skipped.
var unsupportedAPIs = map[string]bool{}

// skipReason returns why a case cannot run, or "" if it can.
func (r *replay) skipReason(s step) string {
	if (s.has("controller") || strings.Contains(strings.Join(s.args, " "), "{{controller}}")) && r.Controller == "" {
		return "the broker has no listener for controllers"
	}
	if r.served == nil {
		return ""
	}
	for _, flag := range s.flags {
		if api, ok := strings.CutPrefix(flag, "needs:"); ok && !r.served[api] {
			if !unsupportedAPIs[api] {
				r.t.Errorf("line %d: brolga does not advertise %s, which is not listed in unsupportedAPIs", s.line, api)
			}
			return "brolga does not serve " + api + " yet"
		}
		if what, ok := strings.CutPrefix(flag, "absent:"); ok {
			return absent[what]
		}
	}
	return ""
}

func (r *replay) writeFile(name, text string) {
	if err := os.WriteFile(filepath.Join(r.dir, name), []byte(r.fill(text)), 0o644); err != nil {
		r.t.Fatal(err)
	}
}

func (r *replay) fill(s string) string {
	return strings.NewReplacer("{{bootstrap}}", r.Bootstrap, "{{dir}}", r.dir, "{{deadport}}", r.deadPort, "{{controller}}",
		r.Controller).Replace(r.expand(s))
}

// expand replaces {{NAME}} with the value of each variable.
func (r *replay) expand(s string) string {
	for name, value := range r.variables {
		s = strings.ReplaceAll(s, "{{"+name+"}}", value)
	}
	return s
}

type output struct {
	stdout, stderr string
	exit           int
}

func (r *replay) command(s step) output {
	p := r.spawn(s)
	if s.count > 0 {
		p.out.WaitLines(s.count)
		_ = p.cmd.Process.Signal(syscall.SIGINT)
	}
	return p.wait()
}

// spawn runs our tool in a child process, or Kafka's tool when recording.
func (r *replay) spawn(s step) *toolProcess {
	args := make([]string, len(s.args))
	for i, a := range s.args {
		args[i] = r.fill(a)
	}
	var cmd *exec.Cmd
	if *recordDir != "" {
		cmd = exec.Command(*recordTool, args...)
		cmd.Env = os.Environ()
	} else {
		cmd = exec.Command(clitest.Binary(r.t))
		cmd.Args = args // the program name selects the tool
		// The race detector would delay the exit of every process by a second.
		cmd.Env = append(os.Environ(), "GORACE=atexit_sleep_ms=0 halt_on_error=1")
	}
	p := &toolProcess{cmd: cmd}
	cmd.Stdin = strings.NewReader(s.stdin)
	cmd.Stdout, cmd.Stderr = &p.out, &p.err
	if err := cmd.Start(); err != nil {
		r.t.Fatal(err)
	}
	return p
}

func (r *replay) stopAll() {
	for _, p := range r.background {
		_ = p.cmd.Process.Kill()
		p.wait()
	}
}

func (r *replay) until(s step) {
	waittest.EventuallyEvery(r.t, 100*time.Millisecond, func() error {
		if out := r.command(s); !strings.Contains(out.stdout, s.text) {
			return fmt.Errorf("line %d: %q is not printed:\n%s%s", s.line, s.text, out.stdout, out.stderr)
		}
		return nil
	})
}

// await polls, because the broker under test may be any Kafka.
func (r *replay) await(group, state, members string) {
	cl, err := kgo.NewClient(kgo.SeedBrokers(r.Bootstrap))
	if err != nil {
		r.t.Fatal(err)
	}
	defer cl.Close()
	adm := kadm.NewClient(cl)
	ctx, cancel := context.WithTimeout(context.Background(), waittest.Timeout)
	defer cancel()
	waittest.EventuallyEvery(r.t, 50*time.Millisecond, func() error {
		described, err := adm.DescribeGroups(ctx, group)
		if err != nil {
			return err
		}
		g := described[group]
		if got := fmt.Sprintf("%s %d", g.State, len(g.Members)); got != state+" "+members {
			return fmt.Errorf("group %s is %q, want %s %s", group, got, state, members)
		}
		return nil
	})
}

type toolProcess struct {
	cmd *exec.Cmd
	out clitest.Buffer
	err clitest.Buffer
}

func (p *toolProcess) wait() output {
	timer := time.AfterFunc(time.Minute, func() { _ = p.cmd.Process.Kill() })
	defer timer.Stop()
	err := p.cmd.Wait()
	exit := 0
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		exit = failed.ExitCode()
	} else if err != nil {
		exit = -2
	}
	return output{p.out.String(), p.err.String(), exit}
}

// servedAPIs returns the names of the APIs that a broker supports.
func servedAPIs(t *testing.T, addr string) map[string]bool {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(addr))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), cl)
	if err != nil {
		t.Fatal(err)
	}
	served := map[string]bool{}
	for _, k := range resp.ApiKeys {
		served[kmsg.NameForKey(k.ApiKey)] = true
	}
	return served
}
