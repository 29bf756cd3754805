package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"runtime"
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
			for _, l := range sockets {
				if err := l.Close(); !errors.Is(err, net.ErrClosed) {
					t.Errorf("closing %s = %v, want it to be closed already", l.Addr(), err)
				}
			}
			must(vfs.OS.Lock(filepath.Join(dir, ".lock")))(t).Close()
			waittest.Until(t, "the goroutines of the node have ended", func() bool { return runtime.NumGoroutine() <= before })
		})
	}
}
