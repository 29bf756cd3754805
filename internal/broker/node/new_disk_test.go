package node

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

func TestBrokerWithANewDiskWaitsForTheQuorum(t *testing.T) {
	const voters, gaveUp = "controller.quorum.voters=1@a:1,2@b:1,3@c:1", "failed to join the cluster"
	controller := must(startIsolated(limit(t), t, someClusterID, func(string) {},
		"node.id=3", "process.roles=controller", "listeners=C://127.0.0.1:0", voters))(t)

	for name, c := range map[string]struct {
		clusterID, reachable, want string
		settings                   []string
	}{
		"learned cluster ID":    {reachable: "c:1", want: context.DeadlineExceeded.Error()},
		"configured cluster ID": {clusterID: someClusterID, reachable: "c:1", want: context.DeadlineExceeded.Error()},
		"no answer":             {clusterID: someClusterID, want: gaveUp},
		"configured timeout":    {reachable: "c:1", settings: []string{"initial.broker.registration.timeout.ms=50"}, want: gaveUp},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if c.want == gaveUp {
				ctx = limit(t)
			}
			all := append(settings(t.TempDir(), "node.id=4", "process.roles=broker", "controller.listener.names=C", voters,
				"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT"), c.settings...)

			_, err := Start(ctx, must(config.Load(config.Standalone(), all))(t), Options{
				Log: slog.New(slog.DiscardHandler), ClusterID: c.clusterID, Space: diskspace.Fake, joinTimeout: 50 * time.Millisecond,
				Dial: func(address string, timeout time.Duration) (net.Conn, error) {
					if address != c.reachable {
						return nil, net.ErrClosed
					}
					return net.DialTimeout("tcp", controller.controllerListeners[0].socket.Addr().String(), timeout)
				},
			})
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("Start() = %v, want %q", err, c.want)
			}
		})
	}
}
