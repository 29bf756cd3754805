package testbrokers

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// server is an ephemeral server and the process that was started to run it, which is either the server or its parent.
type server struct {
	BootstrapServers, SchemaRegistryURL, HTTPProxyURL, ConsoleURL, MetricsURL, ClusterID, DataDir, Version string
	Listeners                                                                                              map[string]string
	PID                                                                                                    int

	cmd    *exec.Cmd
	tmp    string // TMPDIR
	pipe   io.Closer
	stdout *bufio.Reader
	stderr *harness.Output
}

func command(t *testing.T, args ...string) *exec.Cmd {
	return exec.Command(harness.Binary(t), append([]string{"server", "--ephemeral"}, args...)...)
}

// start runs cmd from a thread that exits immediately, as a worker of a thread pool may, and reads the addresses.
func start(t *testing.T, cmd *exec.Cmd) *server {
	t.Helper()
	s := &server{cmd: cmd, tmp: t.TempDir(), stderr: &harness.Output{}}
	r, w, err := os.Pipe()
	check(t, err)
	cmd.Env, cmd.Dir, cmd.Stdout = append(os.Environ(), "TMPDIR="+s.tmp), s.tmp, w
	if cmd.Stderr == nil {
		cmd.Stderr = s.stderr
	}
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		started <- cmd.Start()
	}()
	check(t, <-started)
	w.Close()
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		r.Close()
		awaitEmpty(t, s.tmp)
	})
	check(t, r.SetReadDeadline(time.Now().Add(3*time.Minute)))
	s.pipe, s.stdout = r, bufio.NewReader(r)
	line, err := s.stdout.ReadBytes('\n')
	if err != nil || json.Unmarshal(line, s) != nil {
		t.Fatalf("first line %q: %v\n%s", line, err, s.stderr)
	}
	return s
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func awaitEmpty(t *testing.T, dir string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			return fmt.Errorf("%s contains %v: %v", dir, left, err)
		}
		return nil
	})
}

// awaitGone waits until the data is deleted and the server has exited.
func (s *server) awaitGone(t *testing.T) {
	t.Helper()
	awaitEmpty(t, s.tmp)
	waittest.Eventually(t, func() error {
		if _, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", s.PID)); err == nil {
			return errors.New("the server is still running")
		}
		return nil
	})
}

// roundTrip produces a record to a new topic and consumes it in a group.
func (s *server) roundTrip(t *testing.T) *kadm.Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	c, err := kgo.NewClient(kgo.SeedBrokers(s.BootstrapServers), kgo.AllowAutoTopicCreation(), kgo.MetadataMinAge(20*time.Millisecond),
		kgo.ConsumeTopics("t"), kgo.ConsumerGroup("g"), kgo.FetchMaxWait(100*time.Millisecond))
	check(t, err)
	t.Cleanup(c.Close)
	check(t, c.ProduceSync(ctx, &kgo.Record{Topic: "t", Value: []byte("hello")}).FirstErr())
	if got := c.PollFetches(ctx).Records(); len(got) != 1 || string(got[0].Value) != "hello" {
		t.Fatalf("consumed %v", got)
	}
	c.LeaveGroup()
	return kadm.NewClient(c)
}

func get(t *testing.T, url string) string {
	t.Helper()
	resp, err := http.Get(url)
	check(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: %s, %v: %s", url, resp.Status, err, body)
	}
	return string(body)
}

func TestServersAreReadyAndIndependent(t *testing.T) {
	t.Parallel()
	servers := []*server{start(t, command(t)), start(t, command(t, "--override", "num.partitions=4"))}
	for i, s := range servers {
		m, err := s.roundTrip(t).Metadata(t.Context(), "t")
		check(t, err)
		if got, want := len(m.Topics["t"].Partitions), []int{1, 4}[i]; got != want || m.Cluster != s.ClusterID {
			t.Errorf("%d partitions in cluster %s, want %d in %s", got, m.Cluster, want, s.ClusterID)
		}
		if s.PID != s.cmd.Process.Pid {
			t.Errorf("the reported PID is %d, want %d", s.PID, s.cmd.Process.Pid)
		}
		if filepath.Dir(s.DataDir) != s.tmp {
			t.Errorf("the data directory is %s, want it in %s", s.DataDir, s.tmp)
		}
		if got := s.Listeners["PLAINTEXT"]; got != s.BootstrapServers {
			t.Errorf("the PLAINTEXT listener is at %q, want %q", got, s.BootstrapServers)
		}
		get(t, s.ConsoleURL)
		get(t, s.MetricsURL)
		get(t, s.HTTPProxyURL+"/topics")
		resp, err := http.Post(fmt.Sprintf("%s/subjects/s%d/versions", s.SchemaRegistryURL, i), "application/json",
			strings.NewReader(`{"schema":"\"string\""}`))
		check(t, err)
		resp.Body.Close()
		if got, want := strings.TrimSpace(get(t, s.SchemaRegistryURL+"/subjects")), fmt.Sprintf(`["s%d"]`, i); got != want {
			t.Errorf("subjects = %s, want %s", got, want)
		}
	}
}

func TestDisabledListenersAreOmitted(t *testing.T) {
	t.Parallel()
	s := start(t, command(t, "--override=schema.registry.listener=none", "--override=console.listener=none",
		"--override=metrics.listener=none", "--override=http.proxy.listener=none"))
	if s.HTTPProxyURL+s.SchemaRegistryURL+s.ConsoleURL+s.MetricsURL != "" {
		t.Errorf("addresses: %+v", s)
	}
}

// TestVersionIsTheSameEverywhere compares brolga version with the log, the console and the metrics.
func TestVersionIsTheSameEverywhere(t *testing.T) {
	t.Parallel()
	out, err := exec.Command(harness.Binary(t), "version").Output()
	check(t, err)
	m := regexp.MustCompile(`^brolga (\d+\.\d+\.\d+\S*) \(commit (\S+)\)`).FindStringSubmatch(string(out))
	if m == nil {
		t.Fatalf("brolga version printed %q", out)
	}
	s := start(t, command(t, "--verbose"))
	s.stderr.Until(t, waittest.Timeout, "the version", func(log string) bool { return strings.Contains(log, "Starting "+m[0]) })
	for url, want := range map[string]string{
		s.MetricsURL: fmt.Sprintf("brolga_build_info{commit=%q,version=%q} 1", m[2], m[1]),
		strings.TrimSuffix(s.ConsoleURL, "/") + "/api/v1/meta": strings.TrimPrefix(m[0], "brolga "),
	} {
		if !strings.Contains(get(t, url), want) {
			t.Errorf("%s does not contain %s", url, want)
		}
	}
	if s.Version != m[1] {
		t.Errorf("version in the addresses = %q, want %q", s.Version, m[1])
	}
}

func TestCleansUpAfterASignal(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGKILL} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			cmd := command(t, "--verbose")
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			s := start(t, cmd)
			check(t, syscall.Kill(-s.PID, sig)) // the whole group, as a terminal or a CI runner does
			if rest, err := io.ReadAll(s.stdout); err != nil || len(rest) > 0 {
				t.Errorf("more on standard output: %q, %v", rest, err)
			}
			if err := cmd.Wait(); sig != syscall.SIGKILL {
				if left, _ := os.ReadDir(s.tmp); err != nil || len(left) > 0 {
					t.Errorf("exited with %v and left %v\n%s", err, left, s.stderr)
				}
			}
			s.awaitGone(t)
		})
	}
}

// TestCleansUpWhenTheParentIsKilled also closes the server's pipes, which makes its last log lines raise SIGPIPE.
func TestCleansUpWhenTheParentIsKilled(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("sh", "-c", `"$0" server --ephemeral --verbose & wait`, harness.Binary(t))
	r, w, err := os.Pipe()
	check(t, err)
	cmd.Stderr = w
	s := start(t, cmd)
	s.roundTrip(t)
	check(t, errors.Join(r.Close(), w.Close(), s.pipe.Close(), cmd.Process.Kill()))
	s.awaitGone(t)
}

// TestOutlivesTheThreadThatStartedIt relies on start, whose thread exits. The second server shows that the first has
// had time to notice.
func TestOutlivesTheThreadThatStartedIt(t *testing.T) {
	t.Parallel()
	s := start(t, command(t))
	clock := start(t, exec.Command("sh", "-c", `"$0" server --ephemeral & wait`, harness.Binary(t)))
	check(t, clock.cmd.Process.Kill())
	clock.awaitGone(t)
	s.roundTrip(t)
}

// TestExitsIfTheParentIsAlreadyGone starts the server only after its parent has exited.
func TestExitsIfTheParentIsAlreadyGone(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("sh", "-c", `exec 3<&0; (read -r line <&3; exec "$0" server --ephemeral) &`, harness.Binary(t))
	tmp := t.TempDir()
	gate, open, err := os.Pipe()
	check(t, err)
	r, w, err := os.Pipe()
	check(t, err)
	defer r.Close()
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = append(os.Environ(), "TMPDIR="+tmp), gate, w, w
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	check(t, errors.Join(cmd.Run(), gate.Close(), w.Close(), open.Close(), r.SetReadDeadline(time.Now().Add(waittest.Timeout))))
	if out, err := io.ReadAll(r); err != nil || !bytes.Contains(out, []byte("parent process has already exited")) {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM)
		t.Errorf("output %q, %v", out, err)
	}
	awaitEmpty(t, tmp)
}

func TestExitsIfNobodyReadsTheAddresses(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	check(t, err)
	defer w.Close()
	check(t, r.Close())
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	cmd, tmp := exec.CommandContext(ctx, harness.Binary(t), "server", "--ephemeral"), t.TempDir()
	cmd.Env, cmd.Stdout = append(os.Environ(), "TMPDIR="+tmp), w
	check(t, cmd.Run())
	awaitEmpty(t, tmp)
}

func TestRejectedStartLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	own := t.TempDir()
	file := filepath.Join(own, "server.properties")
	check(t, os.WriteFile(file, []byte("log.dirs="+own), 0o600))
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer busy.Close()
	for args, want := range map[string]string{
		file:                                 "Remove log.dirs",
		"--override log.dirs=" + own:         "Remove log.dirs",
		"--override log.dir=" + own:          "Remove log.dirs",
		"--override metadata.log.dir=" + own: "Remove log.dirs",
		"--override num.partitions=many":     "Invalid value many",
		"--control " + file:                  "Remove log.dirs",
		"--control --override typo=1":        "unknown keys [typo]",
		"--topic a/b":                        "failed to create topic",
		"--nodes 0":                          "expected a positive number",
		"--nodes 101":                        "between 1 and 100",
		"--nodes 3 --override node.id=7":     "cannot share an ID",

		"--nodes 3 --override metrics.listener=http://127.0.0.1:9404":                                        "cannot share an ID or a port",
		"--nodes 3 --override authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer": "would deny the nodes",
		"--max-replication-factor 0": "expected a positive number",
		"--apply missing.yaml":       "missing.yaml",
		"one two":                    "USAGE",
		"--override listeners=PLAINTEXT://" + busy.Addr().String(): "Failed to listen",
		"--control --override controller.quorum.voters=1@127.0.0.1:1 --override controller.listener.names=CONTROLLER " +
			"--override listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0": "cannot be part of a cluster",
	} {
		cmd, tmp := command(t, strings.Fields(args)...), t.TempDir()
		var stderr bytes.Buffer
		cmd.Env, cmd.Stderr = append(os.Environ(), "TMPDIR="+tmp), &stderr
		out, _ := cmd.Output()
		if code := cmd.ProcessState.ExitCode(); code != 1 {
			t.Errorf("%s: exit code %d, want 1: %s", args, code, &stderr)
		}
		if len(out) > 0 {
			t.Errorf("%s: printed %q, want nothing", args, out)
		}
		if left, _ := os.ReadDir(tmp); len(left) > 0 {
			t.Errorf("%s: left %v, want nothing", args, left)
		}
		if !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: the error is %q, want %q", args, &stderr, want)
		}
	}
	if left, _ := os.ReadDir(own); len(left) != 1 {
		t.Errorf("the user's directory contains %v", left)
	}
}
