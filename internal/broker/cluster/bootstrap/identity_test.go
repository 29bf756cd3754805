package bootstrap

import (
	"errors"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// TestIdentifyStandaloneNode checks the identity of a node with the data directories a and b, for various contents of
// a.
func TestIdentifyStandaloneNode(t *testing.T) {
	const stored, other = "MkU3OEVBNTcwNTJENDM2Qg", "q1Sh-9_ISia_zwGINzRvyQ"
	for name, c := range map[string]struct {
		formatted, logs bool
		configured      string
		want            Identity // an empty ClusterID means a generated one
		wantErr         string
	}{
		"empty":                      {want: Identity{New: true, MayFormat: true}},
		"empty with a configured id": {configured: other, want: Identity{ClusterID: other, New: true, MayFormat: true}},
		"formatting was interrupted": {formatted: true, want: Identity{ClusterID: stored, MayFormat: true}},
		"used":                       {formatted: true, logs: true, want: Identity{ClusterID: stored}},
		"another cluster":            {formatted: true, configured: other, wantErr: "but CLUSTER_ID is " + other},
		"logs without an identity":   {logs: true, wantErr: "contains logs"},
	} {
		t.Run(name, func(t *testing.T) {
			fsys := vfstest.NewMem()
			cfg, err := config.Load(config.Standalone(), []string{"log.dirs=/a,/b"})
			err = errors.Join(err, fsys.MkdirAll("/a", 0o750))
			if c.formatted {
				meta := logdir.MetaProperties{NodeID: 1, ClusterID: stored}
				err = errors.Join(err, logdir.WriteMetaProperties(fsys, "/a", meta))
			}
			if c.logs {
				err = errors.Join(err, fsys.MkdirAll("/a/orders-0", 0o750))
			}
			if err != nil {
				t.Fatal(err)
			}
			got, err := Identify(t.Context(), Options{Config: cfg, FS: fsys, Log: slog.New(slog.DiscardHandler), ClusterID: c.configured})
			if c.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("Identify() = %+v, %v, want an error with %q", got, err, c.wantErr)
				}
				return
			}
			if c.want.ClusterID == "" && len(got.ClusterID) == len(stored) {
				c.want.ClusterID = got.ClusterID
			}
			if err != nil {
				t.Fatal(err)
			}
			if got != c.want {
				t.Errorf("Identify() = %+v, want %+v", got, c.want)
			}
			if got.ClusterID == "" {
				t.Error("Identify() returned no cluster ID")
			}
		})
	}
}

// Formatting does not help a broker whose controllers are down or whose configuration has a wrong port.
func TestNewBrokerWithoutControllersAdvisesCheckingThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, err := config.Load(config.Standalone(), []string{"log.dirs=/a", "process.roles=broker", "node.id=2",
			"listeners=PLAINTEXT://localhost:9092", "controller.listener.names=CONTROLLER", "controller.quorum.voters=1@localhost:1"})
		if err != nil {
			t.Fatal(err)
		}
		refuse := func(string, time.Duration) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
		o := Options{Config: cfg, FS: vfstest.NewMem(), Log: slog.New(slog.DiscardHandler), Peer: peer.Options{Dial: refuse}}
		_, err = Identify(t.Context(), o)
		for _, want := range []string{"localhost:1", "Start the controllers"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Identify() returned %v, want an error with %q", err, want)
			}
		}
	})
}
