package host

import (
	"log/slog"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

func TestFormerBrokerRunsNoBrokerService(t *testing.T) {
	t.Parallel()
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	start := func(roles, listeners string) *Broker {
		cfg, err := config.Load(config.Standalone(), []string{
			"process.roles=" + roles, "listeners=" + listeners, "log.dirs=" + dir, "metrics.listener=none",
			"controller.quorum.voters=1@127.0.0.1:1", "controller.listener.names=C",
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT",
		})
		if err != nil {
			t.Fatal(err)
		}
		refuse := func(string, time.Duration) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
		n, err := node.Start(t.Context(), cfg, node.Options{Log: log, Space: diskspace.Fake, Dial: refuse})
		if err != nil {
			t.Fatal(err)
		}
		return &Broker{Node: n, Config: cfg, Log: log}
	}
	if err := start("broker,controller", "PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0").Close(); err != nil {
		t.Fatal(err)
	}

	b := start("controller", "C://127.0.0.1:0")
	defer b.Close()
	waittest.Until(t, "the node has replayed its registration", func() bool { return b.Image().Broker(1) != nil })
	if address := b.Advertised("PLAINTEXT"); address != "" {
		t.Errorf("Advertised() = %s, want none", address)
	}

	err := b.Serve(&Service{
		ListenerKey: "tables.listener", DefaultListener: "none", RunsWithoutListener: true, Defs: func() []config.Def { return nil },
		Start: func(*Host) error { t.Error("the service has started"); return nil },
	})
	if err != nil {
		t.Error(err)
	}
}
