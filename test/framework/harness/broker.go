package harness

import (
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Broker is a broker in a separate process: brolga or, with COMPAT_TARGET=kafka, Apache Kafka. Its data is kept across
// restarts.
type Broker struct {
	Address string // host:port of the client listener
	Dir     string // directory for data and other files
	// Wrapper is a command prefix that is used to launch the broker, starting with the next restart.
	Wrapper []string

	target    target
	overrides map[string]string
	process   *Process
	log       string    // output of earlier processes
	peers     []*Broker // the other nodes of a Cluster
}

// target abstracts how one kind of broker is run.
type target interface {
	// command returns the command that starts a broker with these properties and with data in dir,
	// which it may format.
	command(t testing.TB, dir string, props map[string]string) *exec.Cmd
	// stopTimeout returns the timeout and the expected exit code for a shutdown with SIGTERM.
	stopTimeout() (limit time.Duration, code int)
}

// Start starts a broker on the loopback interface. Overrides are key=value broker configs. The defaults are adapted to
// a single node: internal topics have one replica, and the first rebalance of a group is not delayed.
func Start(t testing.TB, overrides ...string) *Broker {
	t.Helper()
	if Kafka() {
		return StartKafka(t, overrides...)
	}
	if Profile() != "" {
		return startProfile(t, overrides)
	}
	return startTarget(t, brolga{}, overrides)
}

// StartKafka starts Apache Kafka regardless of COMPAT_TARGET.
func StartKafka(t testing.TB, overrides ...string) *Broker {
	t.Helper()
	return startTarget(t, apacheKafka{port: FreePort(t)}, overrides)
}

func startTarget(t testing.TB, kind target, overrides []string) *Broker {
	t.Helper()
	b := &Broker{
		Address: net.JoinHostPort("127.0.0.1", strconv.Itoa(FreePort(t))),
		Dir:     t.TempDir(),
		target:  kind,
		overrides: map[string]string{
			"node.id":                                          "1",
			"process.roles":                                    "broker,controller",
			"offsets.topic.replication.factor":                 "1",
			"offsets.topic.num.partitions":                     "5",
			"transaction.state.log.replication.factor":         "1",
			"transaction.state.log.min.isr":                    "1",
			"share.coordinator.state.topic.replication.factor": "1",
			"share.coordinator.state.topic.min.isr":            "1",
			"group.initial.rebalance.delay.ms":                 "0",
		},
	}
	b.overrides["listeners"] = "PLAINTEXT://" + b.Address
	b.set(overrides)
	// The test may configure several listeners. Address refers to the first.
	_, first, _ := strings.Cut(b.overrides["listeners"], "://")
	b.Address, _, _ = strings.Cut(first, ",")
	b.launch(t)
	b.await(t)
	return b
}

func (b *Broker) nodes() []*Broker { return append([]*Broker{b}, b.peers...) }

func (b *Broker) set(overrides []string) {
	for _, o := range overrides {
		key, value := cut(o)
		b.overrides[key] = value
	}
}

// launch starts the process.
func (b *Broker) launch(t testing.TB) {
	t.Helper()
	cmd := b.target.command(t, b.Dir, b.overrides)
	if b.Wrapper != nil {
		cmd.Path, cmd.Args = command(t, b.Wrapper[0]), slices.Concat(b.Wrapper, cmd.Args)
	}
	b.process = start(t, cmd)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("broker log:\n%s", tail(b.Log(), 16<<10))
		}
	})
}

// await waits until every node responds.
func (b *Broker) await(t testing.TB) {
	t.Helper()
	for _, node := range b.nodes() {
		if err := node.process.AwaitBroker(t.Context(), node.Address); err != nil {
			t.Fatalf("the broker did not start: %v", err)
		}
	}
}

// Pid returns the process ID.
func (b *Broker) Pid() int { return b.process.Pid() }

// Log returns the output of the broker, including earlier processes.
func (b *Broker) Log() string {
	return b.log + b.process.Stdout.String() + b.process.Stderr.String()
}

// Kill kills the broker with SIGKILL.
func (b *Broker) Kill() {
	for _, peer := range b.peers {
		peer.Kill()
	}
	b.process.Kill()
	b.log = b.Log()
	b.process.Stdout, b.process.Stderr = &Output{}, &Output{}
}

// Stop stops the broker with SIGTERM and fails the test if it takes too long or the exit code
// is wrong.
func (b *Broker) Stop(t testing.TB) {
	t.Helper()
	for _, node := range b.nodes() {
		node.process.Signal(syscall.SIGTERM)
	}
	limit, want := b.target.stopTimeout()
	for _, node := range b.nodes() {
		if code := node.process.Wait(t, limit); code != want {
			t.Fatalf("the broker exited with code %d", code)
		}
	}
	b.Kill()
}

// Restart starts a stopped or killed broker with the same data and port, and with additional
// overrides.
func (b *Broker) Restart(t testing.TB, overrides ...string) {
	t.Helper()
	for _, node := range b.nodes() {
		node.set(overrides)
		node.launch(t)
	}
	b.await(t)
}

// brolga runs the built executable.
type brolga struct{}

func (brolga) stopTimeout() (time.Duration, int) { return 20 * time.Second, 0 }

func (brolga) command(t testing.TB, dir string, props map[string]string) *exec.Cmd {
	t.Helper()
	cmd := proctest.Standalone(Binary(t), dir+"/data", proctest.Lines(props)...)
	cmd.Dir = dir
	return cmd
}

func cut(override string) (key, value string) {
	key, value, ok := strings.Cut(override, "=")
	if !ok {
		panic(fmt.Sprintf("BUG: override %q has no =", override))
	}
	return key, value
}

// tail returns the last n bytes of s.
func tail(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return "…" + s[len(s)-n:]
}
