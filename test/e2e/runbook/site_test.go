//go:build integration

package runbook

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// site is the administrator's shell and the servers b1 to b4.
type site struct {
	*testing.T
	root     string
	subnet   string // the first three bytes of the servers' addresses, with a trailing dot
	port     int    // the first of four ports
	shell    *harness.Process
	requests chan net.Conn // from systemctl
	commands int

	nodes     map[string]*harness.Process // by address
	overrides []string                    // additional arguments of nodes that are started
}

func newSite(t *testing.T) *site {
	s := &site{
		T: t, root: t.TempDir(), subnet: fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250)), port: harness.FreePorts(t, 4),
		requests: make(chan net.Conn), nodes: map[string]*harness.Process{},
	}
	for _, dir := range []string{"admin/dist", "b1", "b2", "b3", "b4"} {
		s.check(os.MkdirAll(filepath.Join(s.root, s.local(dir), "etc/brolga"), 0o750))
	}
	systemd, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	s.check(err)
	t.Cleanup(func() { systemd.Close() })
	go func() {
		for {
			conn, err := systemd.Accept()
			if err != nil {
				return
			}
			s.requests <- conn
		}
	}()
	s.shell = harness.Shell(t, filepath.Join(s.root, "admin"))
	s.run(fmt.Sprintf("SYSTEMD_PORT=%d\n%s", systemd.Addr().(*net.TCPAddr).Port, read(t, "test/e2e/runbook/testdata/servers.sh")))
	t.Cleanup(func() {
		for address, p := range s.nodes {
			if log := p.Stdout.String(); t.Failed() {
				t.Logf("log of %s:\n%s%s", address, log[max(0, len(log)-2<<10):], p.Stderr)
			}
		}
	})
	return s
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

var serverName = regexp.MustCompile(`\bb([1-4])\b`)

// local replaces the server names, ports, absolute paths and bucket of the documents, and shortens the load test.
func (s *site) local(text string) string {
	text = strings.NewReplacer(
		":9092", fmt.Sprint(":", s.port), ":9093", fmt.Sprint(":", s.port+1), ":8080", fmt.Sprint(":", s.port+2),
		":9404", fmt.Sprint(":", s.port+3), "/etc/brolga", "etc/brolga", "/var/lib/brolga", "var/lib/brolga",
		"--num-records 1000000", "--num-records 1000", "s3://my-bucket/production", "file://"+filepath.Join(s.root, "bucket"),
	).Replace(text)
	return serverName.ReplaceAllString(text, s.subnet+"$1")
}

// run executes commands in the shell and returns their output. It fails the test if one of them fails.
func (s *site) run(commands string) string {
	s.Helper()
	s.commands++
	file, done := filepath.Join(s.root, "commands.sh"), fmt.Sprintf("finished %d\n", s.commands)
	s.check(os.WriteFile(file, []byte(s.local(commands)), 0o600))
	start := len(s.shell.Stdout.String())
	fmt.Fprintf(s.shell.Stdin, "source %s </dev/null 2>&1; echo %s", file, done)
	for deadline := time.After(waittest.Timeout); ; {
		output, finished := strings.CutSuffix(s.shell.Stdout.String()[start:], done)
		if finished {
			return output
		}
		select {
		case conn := <-s.requests:
			request, _ := bufio.NewReader(conn).ReadString('\n')
			address, args, _ := strings.Cut(strings.TrimSpace(request), " ")
			fmt.Fprintln(conn, s.systemctl(address, args))
			conn.Close()
		case <-s.shell.Done():
			s.Fatalf("a command failed:\n%s\noutput:\n%s", commands, s.shell.Stdout.String()[start:])
		case <-deadline:
			s.Fatalf("timed out:\n%s\noutput:\n%s", commands, output[max(0, len(output)-4<<10):])
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// systemctl does what systemd would, and returns "ok" on success.
func (s *site) systemctl(address, args string) string {
	switch args {
	case "enable --now brolga", "start brolga":
		s.start(address)
	case "disable --now brolga", "stop brolga":
		s.stop(address)
	case "restart brolga":
		s.stop(address)
		s.start(address)
	case "status brolga":
	default:
		return "unknown"
	}
	return "ok"
}

// start starts a node. Its listeners are bound to its own address instead of all interfaces.
func (s *site) start(address string) {
	const file = "etc/brolga/server.properties"
	dir := filepath.Join(s.root, address)
	properties, err := os.ReadFile(filepath.Join(dir, file))
	s.check(err)
	args := append([]string{file}, s.overrides...)
	for line := range strings.Lines(string(properties)) {
		if strings.Contains(line, "://:") {
			args = append(args, "--override", strings.ReplaceAll(strings.TrimSpace(line), "://:", "://"+address+":"))
		}
	}
	s.nodes[address] = harness.RunServer(s.T, dir, args...)
}

func (s *site) stop(address string) {
	s.nodes[address].Signal(syscall.SIGTERM)
	s.nodes[address].Wait(s.T, waittest.Timeout)
}

// loseDisk kills a node and deletes its data.
func (s *site) loseDisk(server string) {
	s.nodes[s.local(server)].Kill()
	s.check(os.RemoveAll(filepath.Join(s.root, s.local(server), s.local("/var/lib/brolga"))))
}

// awaitMatches repeats a command until its output has count matches of the pattern.
func (s *site) awaitMatches(command, pattern string, count int) {
	s.Helper()
	waittest.Eventually(s.T, func() error {
		output := s.run(command + " || true")
		if got := len(regexp.MustCompile("(?m)"+pattern).FindAllString(output, -1)); got != count {
			return fmt.Errorf("%s: got %d matches of %s, want %d:\n%s", command, got, pattern, count, output)
		}
		return nil
	})
}
