package proctest

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

func TestMain(m *testing.M) { Main(m) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestReservedAndUsedPortsAreNotAssigned(t *testing.T) {
	var ports, others Ports
	defer others.Release()
	port, err := ports.Reserve(2)
	check(t, err)
	if others.reserve(port) || others.reserve(port+1) {
		t.Error("a port was reserved twice")
	}
	l, err := net.Listen("tcp", loopback(port))
	check(t, err)
	defer l.Close()
	ports.Release()
	if others.reserve(port) {
		t.Error("a port with a listener was reserved")
	}
}

func TestStopKillsAProcessThatIgnoresTheSignal(t *testing.T) {
	p, err := Start(exec.Command("sleep", "3600"))
	check(t, err)
	if err := p.Stop(syscall.SIGCONT, time.Millisecond); err == nil || p.Running() {
		t.Errorf("got %v and running = %v, want an error and a killed process", err, p.Running())
	}
}

func TestEarlyExitIsReportedAndLogged(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	for range 2 {
		p, err := StartLogged(exec.Command("sh", "-c", "echo out; echo err >&2; exit 3"), log)
		check(t, err)
		err = p.AwaitReady(t.Context(), func(context.Context) error { return errors.New("not ready") })
		if err == nil || !strings.Contains(err.Error(), "exit status 3") {
			t.Errorf("got %v, want the exit status", err)
		}
	}
	if text, err := os.ReadFile(log); string(text) != "out\nerr\nout\nerr\n" {
		t.Errorf("got %q, %v; want the output of both runs", text, err)
	}
}

func TestBrokerDoesNotSeeTheFreeSpaceOfTheHost(t *testing.T) {
	binary, err := Binary()
	check(t, err)
	var ports Ports
	defer ports.Release()
	var address, controller string
	check(t, ports.Assign(&address, &controller))
	dir := t.TempDir()
	file, log := filepath.Join(dir, "server.properties"), filepath.Join(dir, "log")
	node := CombinedNode(1, []string{controller}, "PLAINTEXT://"+address)
	check(t, WriteConfig(file, append(node, "log.dirs="+dir+"/data", "console.listener=none", "metrics.listener=none")))
	check(t, Format(binary, file))
	p, err := StartLogged(exec.Command(binary, "server", file), log)
	check(t, err)
	defer p.Kill()
	check(t, p.AwaitBroker(t.Context(), address))

	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	check(t, err)
	defer client.Close()
	resp, err := kmsg.NewPtrDescribeLogDirsRequest().RequestWith(t.Context(), client.SeedBrokers()[0])
	check(t, err)
	want, err := diskspace.Fake(dir)
	check(t, err)
	if len(resp.Dirs) != 1 {
		t.Errorf("got log directories %+v, want 1", resp.Dirs)
	} else if got := resp.Dirs[0]; got.TotalBytes != want.Total {
		t.Errorf("got %d total bytes, want %d", got.TotalBytes, want.Total)
	} else if got.UsableBytes != want.Usable {
		t.Errorf("got %d usable bytes, want %d", got.UsableBytes, want.Usable)
	}
	check(t, p.Stop(syscall.SIGTERM, waittest.Timeout))
	if text, err := os.ReadFile(log); !strings.Contains(string(text), "WARN Reporting fake free space") {
		t.Errorf("got %q, %v; want a warning", text, err)
	}
}
