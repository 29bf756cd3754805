package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// TestCancelAbortsAWaitingStart verifies that canceling the context aborts Start at each point where it waits for
// unresponsive controllers, and releases its ports, directories and goroutines.
func TestCancelAbortsAWaitingStart(t *testing.T) { // not parallel, because it inspects all goroutines
	const voters = "controller.quorum.voters=2@127.0.0.1:2,3@127.0.0.1:3"
	broker := []string{"process.roles=broker", voters}
	voter := []string{"listeners=PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0", voters + ",1@127.0.0.1:1"}
	const id = "MkU3OEVBNTcwNTJENDM2Qg"
	for name, c := range map[string]struct {
		settings  []string
		clusterID string
		sockets   int // sockets opened by the preflight and while waiting
	}{
		"a broker asks for the cluster id": {broker, "", 1 + 0},
		"a voter waits for the others":     {voter, "", 2 + 1},
		"a broker waits to be registered":  {broker, id, 1 + 1},
		"a voter waits for a leader":       {voter, id, 2 + 2},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			all := append(settings(dir, "controller.listener.names=C",
				"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT"), c.settings...)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var sockets []*net.TCPListener
			o := Options{
				Log: slog.New(slog.DiscardHandler), ClusterID: c.clusterID, Space: diskspace.Fake,
				Listen: func(address string) (net.Listener, error) {
					l, err := net.Listen("tcp", address)
					if err == nil {
						sockets = append(sockets, l.(*net.TCPListener))
					}
					return l, err
				},
				Dial: func(string, time.Duration) (net.Conn, error) {
					cancel()
					return nil, syscall.ECONNREFUSED
				},
			}
			before := runtime.NumGoroutine()
			if _, err := Start(ctx, must(config.Load(config.Standalone(), all))(t), o); !errors.Is(err, context.Canceled) {
				t.Fatalf("Start() = %v, want context.Canceled", err)
			}
			if len(sockets) != c.sockets {
				t.Errorf("got %d listeners, want %d", len(sockets), c.sockets)
			}
			checkReleased(t, sockets, dir, before)
		})
	}
}

// TestFailedStartReleasesWhatItTook makes each phase of the start fail in turn.
func TestFailedStartReleasesWhatItTook(t *testing.T) { // not parallel, because it inspects all goroutines
	for name, c := range map[string]struct {
		setting     string
		failsListen int // the number of the call that fails; the preflight makes the first two
		want        string
	}{
		"before the data directories": {setting: "audit.log.file={dir}/missing/audit.log", want: "audit.log.file"},
		"before the metadata log":     {failsListen: 4, want: "Failed to listen on C"},
		"before the parts":            {setting: "storage.url=file://{dir}/store", want: "storage.url"},
		"while the broker joins":      {setting: "listeners=PLAINTEXT://127.0.0.1:1,C://127.0.0.1:0", failsListen: 4, want: "on PLAINTEXT"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			all := append(settings(dir, singleVoter...), strings.Fields(strings.ReplaceAll(c.setting, "{dir}", dir))...)
			var sockets []*net.TCPListener
			o := Options{
				Log: slog.New(slog.DiscardHandler), Space: diskspace.Fake,
				Listen: func(string) (net.Listener, error) {
					if len(sockets)+1 == c.failsListen {
						return nil, syscall.EADDRINUSE
					}
					l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
					sockets = append(sockets, l.(*net.TCPListener))
					return l, nil
				},
				Dial: func(string, time.Duration) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
			}

			before := runtime.NumGoroutine()
			_, err := Start(t.Context(), must(config.Load(config.Standalone(), all))(t), o)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("Start() = %v, want %q", err, c.want)
			}
			checkReleased(t, sockets, dir, before)
		})
	}
}

// checkReleased verifies that a node has closed its sockets and unlocked its directory, and that the number of goroutines is back.
func checkReleased(t *testing.T, sockets []*net.TCPListener, dir string, goroutines int) {
	t.Helper()
	for _, l := range sockets {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("closing %s = %v, want it to be closed already", l.Addr(), err)
		}
	}
	must(vfs.OS.Lock(filepath.Join(dir, ".lock")))(t).Close()
	waittest.Until(t, "the goroutines of the node have ended", func() bool { return runtime.NumGoroutine() <= goroutines })
}
