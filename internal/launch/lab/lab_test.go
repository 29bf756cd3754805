package lab

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestMain lets the test binary act as the broker.
func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "server" {
		os.Exit(fakeServer(os.Args[2]))
	}
	if len(os.Args) > 2 && os.Args[1] == "kafka-storage" {
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// fakeServer runs until SIGTERM, unless its directory contains an error for it to return.
func fakeServer(file string) int {
	if why, err := os.ReadFile(filepath.Join(filepath.Dir(file), "broken")); err == nil {
		fmt.Fprint(os.Stderr, string(why))
		return 1
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	if _, err := os.Stat(filepath.Join(filepath.Dir(file), "waits")); err != nil {
		fmt.Println("INFO [KafkaRaftServer nodeId=1] Kafka Server " + readyLine)
	}
	<-signals
	return 0
}

// testLab opens a lab with three fake brokers, and returns it together with a function that returns the lab's output.
func testLab(t *testing.T) (*Lab, func() string) {
	t.Helper()
	var mu sync.Mutex
	var output bytes.Buffer
	o := defaults()
	o.Dir, o.Program, o.Console = t.TempDir(), os.Args[0], "none"
	var ports proctest.Ports
	t.Cleanup(ports.Release)
	first, err := ports.Reserve(6)
	if err != nil {
		t.Fatal(err)
	}
	o.Port = first
	o.ControllerPort = o.Port + 3
	l, err := Open(o, func(id int32, what string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintf(&output, "%d %s\n", id, what)
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l, func() string {
		mu.Lock()
		defer mu.Unlock()
		return output.String()
	}
}

func states(l *Lab) string {
	var all []string
	for _, b := range l.Brokers() {
		all = append(all, string(b.State))
	}
	return strings.Join(all, " ")
}

func TestBrokersAreStoppedKilledFrozenAndStarted(t *testing.T) {
	l, output := testLab(t)
	ctx := context.Background()
	if err := l.StartAll(ctx); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		verb view.LabVerb
		id   int32
		want string
	}{
		{view.LabStop, 2, "running stopped running"},
		{view.LabKill, 3, "running stopped stopped"},
		{view.LabStart, 2, "running running stopped"},
		{view.LabPause, 1, "paused running stopped"},
		{view.LabResume, 1, "running running stopped"},
		{view.LabPause, 1, "paused running stopped"},
		{view.LabStop, 1, "stopped running stopped"},
		{view.LabStart, 3, "stopped running running"},
	} {
		if err := l.Control(ctx, step.id, step.verb); err != nil {
			t.Fatalf("%s %d: %v", step.verb, step.id, err)
		}
		if got := states(l); got != step.want {
			t.Fatalf("after %s %d: %s, want %s", step.verb, step.id, got, step.want)
		}
	}
	if !strings.Contains(output(), "2 stopped") {
		t.Errorf("said %q", output())
	}
}

// TestStartWithoutQuorumDoesNotWait verifies that starting a broker that cannot form a quorum returns without waiting.
func TestStartWithoutQuorumDoesNotWait(t *testing.T) {
	l, _ := testLab(t)
	if err := os.WriteFile(filepath.Join(l.o.brokerDir(1), "waits"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for id, want := range []string{"starting stopped stopped", "starting running stopped"} {
		if err := l.Control(context.Background(), int32(id+1), view.LabStart); err != nil {
			t.Fatal(err)
		}
		if got := states(l); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
}

func TestInvalidCommandsAreRejected(t *testing.T) {
	l, _ := testLab(t)
	ctx := context.Background()
	for _, c := range []struct {
		verb view.LabVerb
		id   int32
		want string
	}{
		{view.LabStop, 1, "Broker 1 is not running"},
		{view.LabPause, 1, "Broker 1 is stopped, not running"},
		{view.LabStart, 4, "Unknown broker: this lab has brokers 1 to 3, not 4"},
		{view.LabStart, 0, "Unknown broker: this lab has brokers 1 to 3, not 0"},
		{"dance", 1, "Unknown broker command: dance"},
	} {
		if err := l.Control(ctx, c.id, c.verb); err == nil || err.Error() != c.want {
			t.Errorf("%s %d: %v, want %s", c.verb, c.id, err, c.want)
		}
	}
}

func TestEarlyExitReportsCause(t *testing.T) {
	l, _ := testLab(t)
	if err := os.WriteFile(filepath.Join(l.o.brokerDir(2), "broken"), []byte("The disk is full\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	err := l.StartAll(context.Background())
	if err == nil || !strings.Contains(err.Error(), "Broker 2 exited: The disk is full") {
		t.Fatal(err)
	}
}

func TestControlSocket(t *testing.T) {
	l, _ := testLab(t)
	if err := l.StartAll(context.Background()); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(socketPath(l.o.Dir))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("%v %v", info, err)
	}
	resp, err := send(l.o.Dir, request{Verb: view.LabKill, Broker: 3})
	if err != nil || resp.Brokers[2].State != view.LabStopped {
		t.Fatalf("%+v %v", resp, err)
	}
	if _, err := send(l.o.Dir, request{Verb: view.LabKill, Broker: 3}); err == nil || err.Error() != "Broker 3 is not running" {
		t.Fatal(err)
	}
	if _, err := Open(l.o, nil); err == nil || !strings.Contains(err.Error(), "running in") {
		t.Fatalf("a second lab: %v", err)
	}
	var out, errOut bytes.Buffer
	if code := runCommand([]string{"--dir", l.o.Dir, "status"}, &out, &errOut); code != 0 || !strings.Contains(out.String(), "stopped") {
		t.Fatalf("%d %s %s", code, &out, &errOut)
	}
}

func TestNoLabIsRunning(t *testing.T) {
	var out, errOut bytes.Buffer
	code := runCommand([]string{"stop", "1", "--dir", t.TempDir()}, &out, &errOut)
	if code != 1 {
		t.Fatalf("got exit code %d, want 1\n%s%s", code, &out, &errOut)
	}
	if want := "Error: No lab is running in "; !strings.HasPrefix(errOut.String(), want) {
		t.Fatalf("got stderr %q, want the prefix %q", &errOut, want)
	}
	if strings.Count(errOut.String(), "\n") != 1 {
		t.Fatalf("got stderr %q, want one line", &errOut)
	}
}

func TestPortInUseIsReported(t *testing.T) {
	taken, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	o := defaults()
	o.Dir, o.Program, o.Brokers, o.Port = t.TempDir(), os.Args[0], 1, taken.Addr().(*net.TCPAddr).Port
	if _, err := Open(o, nil); err == nil || !strings.Contains(err.Error(), "is already in use") {
		t.Fatal(err)
	}
}

func TestBrokerProperties(t *testing.T) {
	o := defaults()
	o.Dir, o.Brokers = "/lab", 4
	got := string(o.properties(2))
	for _, want := range []string{
		"process.roles=broker,controller\n", "node.id=2\n", "controller.quorum.voters=1@localhost:19193,2@localhost:19194,3@localhost:19195\n",
		"listeners=PLAINTEXT://localhost:9093,CONTROLLER://localhost:19194\n", "log.dirs=/lab/2/data\n", "offsets.topic.replication.factor=3\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
	if got := string(o.properties(4)); !strings.Contains(got, "process.roles=broker\n") ||
		strings.Contains(got, "CONTROLLER://localhost:19196") {
		t.Errorf("the fourth is a controller: %s", got)
	}
}

func TestOptionsAreChecked(t *testing.T) {
	for _, change := range []func(*Options){
		func(o *Options) {
			o.Brokers = 0
		}, func(o *Options) { o.Brokers = 16 }, func(o *Options) { o.Port = 0 }, func(o *Options) { o.ControllerPort = 65535 },
	} {
		o := defaults()
		o.Dir = t.TempDir()
		change(&o)
		if err := o.check(); err == nil {
			t.Errorf("%+v passes", o)
		}
	}
}

// TestSecuredBrokerProperties verifies that a secured lab has no plaintext listener and that the server accepts its
// files.
func TestSecuredBrokerProperties(t *testing.T) {
	o := defaults()
	o.Dir = t.TempDir()
	var err error
	if o.secured, err = o.secure(); err != nil {
		t.Fatal(err)
	}
	props, err := config.Parse(bytes.NewReader(o.properties(2)))
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(props, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range append(cfg.Listeners(), cfg.ControllerListeners()...) {
		if l.Protocol != config.SASLSSL {
			t.Errorf("%s is %s", l, l.Protocol)
		}
	}
}

func TestChangedBrokerCountIsExplained(t *testing.T) {
	for brokers, want := range map[int]string{1: "Continue with --brokers 3", 3: "", 5: "kafka-reassign-partitions"} {
		var out bytes.Buffer
		o := Options{Dir: t.TempDir(), Brokers: 3, Log: slog.New(slog.NewTextHandler(&out, nil))}
		if err := os.MkdirAll(filepath.Join(o.brokerDir(1), "data", "__cluster_metadata-0"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := o.writeProperties(filepath.Join(o.brokerDir(1), "server.properties"), 1); err != nil {
			t.Fatal(err)
		}
		o.Brokers = brokers
		err := o.checkBrokerCount()
		if err != nil {
			out.WriteString(err.Error())
		}
		if wantErr := brokers == 1; (err != nil) != wantErr {
			t.Errorf("%d brokers after 3: got error %v, want an error: %t", brokers, err, wantErr)
		}
		if got := out.String(); !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%d brokers after 3: got %q, want %q", brokers, got, want)
		}
	}
}

func runCommand(args []string, stdout, stderr io.Writer) int {
	env := process.EnvWithOutput(stdout, stderr)
	return native.Run(env, Command(env), args)
}
