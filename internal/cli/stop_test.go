//go:build integration

package cli

import (
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// stopCommands holds, for each tool and verb, arguments that make it contact a cluster or start its main work.
// TestEveryToolStops fails if a tool is missing.
var stopCommands = map[string][]string{
	"kafka-topics":           {"--bootstrap-server ADDRESS --describe", "--bootstrap-server ADDRESS --create --topic new"},
	"kafka-console-producer": {"--bootstrap-server ADDRESS --topic t", "--bootstrap-server ADDRESS --topic t --sync"},
	"kafka-console-consumer": {"--bootstrap-server ADDRESS --topic t",
		"--bootstrap-server ADDRESS --topic t --partition 0 --offset earliest", "--bootstrap-server ADDRESS --include .*"},
	"kafka-avro-console-producer":        {"--bootstrap-server ADDRESS --topic t --property value.schema.id=1" + stopRegistry},
	"kafka-protobuf-console-producer":    {"--bootstrap-server ADDRESS --topic t --property use.latest.version=true" + stopRegistry},
	"kafka-json-schema-console-producer": {"--bootstrap-server ADDRESS --topic t --property value.schema={}" + stopRegistry},
	"kafka-avro-console-consumer":        {"--bootstrap-server ADDRESS --topic t"},
	"kafka-protobuf-console-consumer":    {"--bootstrap-server ADDRESS --topic t"},
	"kafka-json-schema-console-consumer": {"--bootstrap-server ADDRESS --topic t"},
	"schema":                             {"list --registry ADDRESS"},
	"kafka-consumer-groups": {"--bootstrap-server ADDRESS --describe --group g",
		"--bootstrap-server ADDRESS --describe --all-groups"},
	"kafka-share-groups": {"--bootstrap-server ADDRESS --describe --group g", "--bootstrap-server ADDRESS --delete --all-groups"},
	"kafka-streams-groups": {"--bootstrap-server ADDRESS --describe --group g",
		"--bootstrap-server ADDRESS --delete --all-groups"},
	"kafka-streams-application-reset": {
		"--bootstrap-server ADDRESS --application-id g --input-topics t --dry-run",
	},
	"kafka-console-share-consumer":   {"--bootstrap-server ADDRESS --topic t"},
	"kafka-share-consumer-perf-test": {"--bootstrap-server ADDRESS --topic t --num-records 1000000 --timeout 600000"},
	"kafka-get-offsets":              {"--bootstrap-server ADDRESS"},
	"kafka-storage":                  {"random-uuid"},
	"kafka-server-start":             {"DIR/server.properties"},
	"kafka-server-stop":              {"--node-id=987654321"},
	"kafka-configs":                  {"--bootstrap-server ADDRESS --describe --entity-type brokers"},
	"kafka-acls":                     {"--bootstrap-server ADDRESS --list"},
	"kafka-delegation-tokens":        {"--bootstrap-server ADDRESS --command-config /dev/null --describe"},
	"kafka-client-metrics":           {"--bootstrap-server ADDRESS --list"},
	"kafka-dump-log":                 {"--files DIR/00000000000000000000.log"},
	"kafka-delete-records":           {"--bootstrap-server ADDRESS --offset-json-file DIR/offsets.json"},
	"kafka-log-dirs":                 {"--bootstrap-server ADDRESS --describe"},
	"kafka-groups":                   {"--bootstrap-server ADDRESS --list"},
	"kafka-broker-api-versions":      {"--bootstrap-server ADDRESS"},
	"kafka-producer-perf-test": {
		"--topic t --num-records 1000000 --record-size 10 --throughput 10 --producer-props bootstrap.servers=ADDRESS",
	},
	"kafka-consumer-perf-test":        {"--bootstrap-server ADDRESS --topic t --messages 1000000 --timeout 600000"},
	"kafka-verifiable-producer":       {"--bootstrap-server ADDRESS --topic t --throughput 10"},
	"kafka-verifiable-consumer":       {"--bootstrap-server ADDRESS --topic t --group-id g"},
	"kafka-verifiable-share-consumer": {"--bootstrap-server ADDRESS --topic t --group-id g"},
	"kafka-e2e-latency":               {"--bootstrap-server ADDRESS --topic t --num-records 1000000 --producer-acks 1 --record-size 10"},
	"cluster":                         {"status --bootstrap-server ADDRESS"},
	"storage":                         {"status --bootstrap-server ADDRESS"},
	"health":                          {"http://ADDRESS"},
	"config":                          {"--bootstrap-server ADDRESS"},
	"role":                            {"add r User:a --bootstrap-server ADDRESS"},
	"mirror":                          {"promote m --bootstrap-server ADDRESS"},
	"backup":                          {"create --bootstrap-server ADDRESS", "verify --bootstrap-server ADDRESS"},
	"client-errors":                   {"-b ADDRESS"},
	"doctor":                          {"--bootstrap-server ADDRESS", "DIR/server.properties"},
	"kafka-leader-election":           {"--bootstrap-server ADDRESS --election-type preferred --all-topic-partitions"},
	"kafka-features":                  {"--bootstrap-server ADDRESS describe"},
	"kafka-metadata-quorum":           {"--bootstrap-server ADDRESS describe --status"},
	"kafka-reassign-partitions":       {"--bootstrap-server ADDRESS --list"},
	"kafka-transactions": {"--bootstrap-server ADDRESS list", "--bootstrap-server ADDRESS find-hanging --broker-id 1",
		"--bootstrap-server ADDRESS abort --topic t --partition 0 --start-offset 0"},
	"kafka-replica-verification": {"--broker-list ADDRESS --topics-include t"},
	"kafka-cluster":              {"cluster-id --bootstrap-server ADDRESS"},
	"kafka-run-class": {"kafka.admin.TopicCommand --bootstrap-server ADDRESS --list",
		"org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server ADDRESS --topic t"},
	"server":          {"DIR/server.properties"},
	"console":         {"--bootstrap ADDRESS --listener http://127.0.0.1:0"},
	"schema-registry": {"--bootstrap ADDRESS --listener http://127.0.0.1:0"},
	"lab":             {"status --dir DIR"},
	"restore": {"status --bootstrap-server ADDRESS", "finish --bootstrap-server ADDRESS --yes", "topic t --bootstrap-server ADDRESS",
		"cluster DIR/server.properties --lazy --from s3://bucket --endpoint http://ADDRESS"},
	"topic":      {"describe t -b ADDRESS"},
	"table":      {"create t -b ADDRESS"},
	"group":      {"describe g -b ADDRESS"},
	"job":        {"skip g --topic t --yes -b ADDRESS"},
	"acl":        {"list -b ADDRESS"},
	"user":       {"list -b ADDRESS"},
	"produce":    {"t -b ADDRESS"},
	"consume":    {"t --follow -b ADDRESS", "t --follow --group g -b ADDRESS"},
	"redrive":    {"t --yes -b ADDRESS"},
	"apply":      {"-f DIR/cluster.yaml -b ADDRESS"},
	"diff":       {"-f DIR/cluster.yaml -b ADDRESS"},
	"export":     {"-b ADDRESS"},
	"log":        {"accept-loss DIR/t-0 --dry-run"},
	"secure":     {"--check --bootstrap-server ADDRESS"},
	"quorum":     {"recover DIR/server.properties --dry-run"},
	"kubernetes": {"provision --bootstrap-server ADDRESS --file DIR/resources.json"},
	"container":  {"cub kafka-ready -b ADDRESS 1 600"},
}

const stopRegistry = " --property schema.registry.url=ADDRESS"

// stopInputs holds the input files of those commands. The server's quorum includes a second voter that does not exist.
var stopInputs = map[string]string{
	"resources.json": `{}`,
	"cluster.yaml":   "topics: [{name: t}]",
	"offsets.json":   `{"version":1,"partitions":[{"topic":"t","partition":0,"offset":0}]}`,
	"server.properties": "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:CLOSED1,2@127.0.0.1:CLOSED2\n" +
		"controller.listener.names=CONTROLLER\nlisteners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:CLOSED1\n" +
		"log.dirs=DIR/data\nconsole.listener=none\nmetrics.listener=none\n",
}

// clusterFault describes a faulty cluster to run the tools against.
type clusterFault struct {
	address string
	inject  func()   // causes the fault once the tools are running; nil if it exists from the start
	within  []string // optional wrapper command for the tools
}

var clusterFaults = map[string]func(t *testing.T) clusterFault{
	"no broker": func(t *testing.T) clusterFault { return clusterFault{address: "127.0.0.1:" + clitest.ClosedPort(t)} },
	"a port that never answers": func(t *testing.T) clusterFault {
		l, err := net.Listen("tcp", "127.0.0.1:0") // the kernel completes connections, but nothing reads from them
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return clusterFault{address: l.Addr().String()}
	},
	"a proxy without a broker": func(t *testing.T) clusterFault { return clusterFault{address: closingPort(t)} },
	"another protocol": func(t *testing.T) clusterFault {
		web := httptest.NewUnstartedServer(nil)
		web.Config.ErrorLog = log.New(io.Discard, "", 0)
		web.StartTLS()
		t.Cleanup(web.Close)
		return clusterFault{address: web.Listener.Addr().String()}
	},
	"names that nobody resolves": func(t *testing.T) clusterFault {
		return clusterFault{address: "kafka.example:9092", within: silentResolver(t, "timeout:30 attempts:5")}
	},
	"no group coordinator": func(t *testing.T) clusterFault {
		address, _ := startSingleBroker(t, "offsets.topic.replication.factor=3")
		return clusterFault{address: address}
	},
	"a broker that freezes": func(t *testing.T) clusterFault {
		address, broker := startSingleBroker(t)
		return clusterFault{address: address, inject: func() { _ = broker.Signal(syscall.SIGSTOP) }}
	},
	"a broker that dies": func(t *testing.T) clusterFault {
		address, broker := startSingleBroker(t)
		return clusterFault{address: address, inject: func() { broker.Kill() }}
	},
}

// closingPort returns an address that accepts each connection and closes it, as Docker's proxy does while the broker
// behind it is starting.
func closingPort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	return l.Addr().String()
}

// silentResolver returns a wrapper command that runs its arguments with a DNS server that never responds, and with the given options
// in resolv.conf.
func silentResolver(t *testing.T, options string) []string {
	t.Helper()
	const address = "127.9.9.9"
	server, err := net.ListenPacket("udp", address+":53")
	if err != nil {
		t.Skipf("cannot run a private DNS server: %v", err)
	}
	t.Cleanup(func() { server.Close() })
	conf := filepath.Join(t.TempDir(), "resolv.conf")
	if err := os.WriteFile(conf, []byte("nameserver "+address+"\noptions "+options+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	within := []string{"unshare", "--mount", "sh", "-c", "mount --bind " + conf + ` /etc/resolv.conf && exec "$@"`, "sh"}
	if out, err := exec.Command(within[0], append(within[1:], "true")...).CombinedOutput(); err != nil {
		t.Skipf("cannot run a private DNS server: %v: %s", err, out)
	}
	return within
}

func startSingleBroker(t *testing.T, overrides ...string) (string, *proctest.Process) {
	t.Helper()
	address := "127.0.0.1:" + clitest.ClosedPort(t)
	return address, startSingleBrokerAt(t, address, overrides...)
}

func startSingleBrokerAt(t *testing.T, address string, overrides ...string) *proctest.Process {
	t.Helper()
	overrides = append([]string{"listeners=PLAINTEXT://" + address}, overrides...)
	cmd := proctest.Standalone(clitest.Binary(t), t.TempDir(), overrides...)
	cmd.Dir = t.TempDir() // tables are written under the working directory
	p := clitest.StartProcess(t, "the broker", cmd)
	clitest.AwaitPort(t, address)
	return p
}

// TestEveryToolStops verifies that SIGINT and SIGTERM stop every tool within two seconds, with the JVM's exit code,
// whatever the state of the cluster. It measures latency, so it does not run in parallel.
func TestEveryToolStops(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id") // so that a restore gets as far as the store
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	var lines []string
	add := func(name string) {
		if len(stopCommands[name]) == 0 {
			t.Errorf("%s has no command line in stopCommands", name)
		}
		for _, args := range stopCommands[name] {
			lines = append(lines, name+" "+args)
		}
	}
	for _, tool := range tools() {
		add(tool.name)
	}
	env, _, _ := clitest.Env("")
	for section, commands := range families(env) {
		for _, cmd := range commands {
			// The commands for the setup never wait, and work waits for its jobs until a second signal.
			if section != setup && cmd.Name() != "work" {
				add(cmd.Name())
			}
		}
	}
	for _, name := range []string{"server", "lab", "console", "schema-registry", "quorum", "container", "kubernetes"} {
		add(name)
	}
	for name, begin := range clusterFaults {
		for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
			t.Run(name+" "+signal.String(), func(t *testing.T) {
				late := lines
				// Retry up to three times to tolerate a busy machine.
				for try := 0; try < 3 && len(late) > 0; try++ {
					late = slowToStop(t, late, signal, begin)
				}
				for _, line := range late {
					t.Errorf("brolga %s did not exit within %s", line, stopLimit)
				}
			})
		}
	}
}

const stopLimit = 2 * time.Second

// slowToStop starts all commands concurrently, injects the fault and sends the signal. It returns the commands that did
// not exit in time.
func slowToStop(t *testing.T, lines []string, signal syscall.Signal, begin func(*testing.T) clusterFault) []string {
	t.Helper()
	at := begin(t)
	var all []*stoppedTool
	for _, line := range lines {
		all = append(all, startStopped(t, line, at))
	}
	awaitIdle(all)
	if at.inject != nil {
		at.inject()
	}
	var late []string
	sent := time.Now()
	for _, s := range all {
		_ = s.cmd.Process.Signal(signal)
	}
	for _, s := range all {
		select {
		case <-s.ended:
		case <-time.After(time.Until(sent.Add(stopLimit))):
			late = append(late, s.line)
			_ = s.cmd.Process.Kill()
			<-s.ended
			continue
		}
		s.check(t, signal)
	}
	return late
}

// stoppedTool is a running tool that will be sent a signal.
type stoppedTool struct {
	line    string
	cmd     *exec.Cmd
	stdout  clitest.Buffer
	stderr  clitest.Buffer
	ended   chan struct{}
	before  bool // the tool exited before the signal
	started bool // the tool started to connect before the signal
}

func startStopped(t *testing.T, line string, at clusterFault) *stoppedTool {
	t.Helper()
	dir := t.TempDir()
	fill := strings.NewReplacer("ADDRESS", at.address, "DIR", dir, "CLOSED1", clitest.ClosedPort(t), "CLOSED2", clitest.ClosedPort(t))
	for name, text := range stopInputs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(fill.Replace(text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	command := append(append(at.within, clitest.Binary(t)), strings.Fields(fill.Replace(line))...)
	s := &stoppedTool{line: line, cmd: exec.Command(command[0], command[1:]...), ended: make(chan struct{}), started: at.within == nil}
	s.cmd.Dir = dir
	s.cmd.Stdout, s.cmd.Stderr = &s.stdout, &s.stderr
	stdin, err := s.cmd.StdinPipe() // stays open, as on a terminal
	if err != nil {
		t.Fatal(err)
	}
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = stdin.Write([]byte("x\n")) // most tools do not read stdin
	go func() {
		_ = s.cmd.Wait() // Wait's error is only the exit code
		close(s.ended)
	}()
	return s
}

// check verifies the exit code and output of a tool that exited in time.
func (s *stoppedTool) check(t *testing.T, signal syscall.Signal) {
	t.Helper()
	status := s.cmd.ProcessState.Sys().(syscall.WaitStatus)
	server := strings.HasPrefix(s.line, "server") || strings.HasPrefix(s.line, "kafka-server-start") ||
		strings.HasPrefix(s.line, "console ") || strings.HasPrefix(s.line, "schema-registry ")
	code := status.ExitStatus()
	switch {
	case status.Signaled(), code == 128+int(signal):
	case server && code == 0:
	case s.before: // exited before the signal
	default:
		t.Errorf("brolga %s exited with %d\n%s%s", s.line, code, &s.stdout, &s.stderr)
	}
	if s.started && strings.HasPrefix(s.line, "kafka-console-consumer") && !strings.Contains(s.stderr.String(), "Processed a total of ") {
		t.Errorf("brolga %s did not print the record count:\n%s%s", s.line, &s.stdout, &s.stderr)
	}
}

// awaitIdle waits until all tools have exited or stopped using CPU time. It gives up well before a DNS lookup times out.
func awaitIdle(all []*stoppedTool) {
	used := ""
	for end := time.Now().Add(4 * time.Second); time.Now().Before(end); <-time.After(300 * time.Millisecond) {
		now := ""
		for _, s := range all {
			stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.cmd.Process.Pid))
			if fields := strings.Fields(string(stat)); len(fields) > 14 {
				now += fields[13] + "+" + fields[14] + " "
			}
		}
		if now == used {
			break
		}
		used = now
	}
	for _, s := range all {
		select {
		case <-s.ended:
			s.before = true
		default:
		}
	}
}

// TestToolBeforeBroker verifies that a tool waits for a broker that is still starting, because scripts often start both
// together.
func TestToolBeforeBroker(t *testing.T) {
	t.Parallel()
	at := clusterFault{address: "127.0.0.1:" + clitest.ClosedPort(t)}
	s := startStopped(t, "kafka-topics --bootstrap-server ADDRESS --create --topic early", at)
	awaitIdle([]*stoppedTool{s})
	startSingleBrokerAt(t, at.address)
	select {
	case <-s.ended:
	case <-time.After(30 * time.Second):
		_ = s.cmd.Process.Kill()
		<-s.ended
	}
	if !strings.Contains(s.stdout.String(), "Created topic early.") {
		t.Errorf("it printed\n%s%s", &s.stdout, &s.stderr)
	}
}

// TestEveryToolWaits verifies that no tool gives up immediately or floods the terminal while its broker is down. The
// exceptions are kafka-broker-api-versions, which tries each broker only once, as Kafka's tool does, and producers that
// cannot reach their schema registry.
func TestEveryToolWaits(t *testing.T) {
	t.Parallel()
	for name, address := range map[string]string{"no broker": "127.0.0.1:" + clitest.ClosedPort(t),
		"a proxy without a broker": closingPort(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var tools sync.WaitGroup
			defer tools.Wait()
			for name, lines := range stopCommands {
				for _, args := range lines {
					if strings.HasPrefix(name, "kafka-") && strings.Contains(args, "ADDRESS") && name != "kafka-broker-api-versions" &&
						!strings.HasSuffix(args, stopRegistry) {
						started := time.Now()
						s := startStopped(t, name+" "+args, clusterFault{address: address})
						tools.Go(func() { toolWaits(t, s, started) })
					}
				}
			}
		})
	}
}

// toolWaits waits for a tool's sixth warning. It checks only that the warning is not too early, because a busy machine
// may delay it.
func toolWaits(t *testing.T, s *stoppedTool, started time.Time) {
	const warnings, soonest = 6, 1240 * time.Millisecond // backoff from 50 ms, doubling each time, minus 20% jitter
	limit := time.After(2 * time.Minute)
	for strings.Count(s.stderr.String(), " Connection to node ") < warnings {
		select {
		case <-s.ended:
			t.Errorf("%s gave up:\n%s%s", s.line, &s.stdout, &s.stderr)
			return
		case <-limit:
			t.Errorf("%s did not log that it is waiting:\n%s%s", s.line, &s.stdout, &s.stderr)
			_ = s.cmd.Process.Kill()
		case <-time.After(20 * time.Millisecond):
		}
	}
	took := time.Since(started)
	_ = s.cmd.Process.Kill()
	<-s.ended
	if took < soonest {
		t.Errorf("%s warned %d times in %v:\n%s", s.line, warnings, took, clitest.LastLines(s.stderr.String(), 20))
	}
}

// TestConsumerTimeout verifies that a consumer with a timeout exits in time, whatever the state of the cluster.
func TestConsumerTimeout(t *testing.T) {
	t.Parallel()
	faults := maps.Clone(clusterFaults)
	// A consumer resolves its bootstrap servers before its timeout begins, so the resolver has to give up.
	faults["names that nobody resolves"] = func(t *testing.T) clusterFault {
		return clusterFault{address: "kafka.example:9092", within: silentResolver(t, "timeout:2 attempts:1")}
	}
	for name, begin := range faults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			at := begin(t)
			var all []*stoppedTool
			for _, line := range []string{"kafka-console-consumer --bootstrap-server ADDRESS --topic t --timeout-ms 1500",
				"kafka-console-consumer --bootstrap-server ADDRESS --topic t --partition 0 --timeout-ms 1500",
				"kafka-consumer-perf-test --bootstrap-server ADDRESS --topic t --messages 10 --timeout 1500",
				"kafka-console-share-consumer --bootstrap-server ADDRESS --topic t --timeout-ms 1500",
				"kafka-share-consumer-perf-test --bootstrap-server ADDRESS --topic t --num-records 10 --timeout 1500"} {
				all = append(all, startStopped(t, line, at))
			}
			if at.inject != nil {
				awaitIdle(all)
				at.inject()
			}
			const limit = 20 * time.Second // the timeout, 3 s for closing, and time for a busy machine
			end := time.After(limit)
			for _, s := range all {
				select {
				case <-s.ended:
				case <-end:
					t.Errorf("brolga %s did not exit within %s", s.line, limit)
					_ = s.cmd.Process.Kill()
					<-s.ended
				}
			}
		})
	}
}
