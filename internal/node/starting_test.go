package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/logdir/diskspace"
	"github.com/brolga-io/brolga/internal/sched/waittest"
)

func TestStartingBrokerTurnsClientsAway(t *testing.T) {
	t.Parallel()
	all := settings(t.TempDir(), "controller.listener.names=C", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT",
		"listeners=PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0", "controller.quorum.voters=1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3")
	cfg := must(config.Load(config.Standalone(), all))(t)
	addresses := make(chan string, 4)
	o := Options{
		Log: slog.New(slog.DiscardHandler), ClusterID: "MkU3OEVBNTcwNTJENDM2Qg", Space: diskspace.Fake,
		Listen: func(address string) (net.Listener, error) {
			l, err := net.Listen("tcp", address)
			if err == nil {
				addresses <- l.Addr().String()
			}
			return l, err
		},
		Dial: func(string, time.Duration) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
	}
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	var starting sync.WaitGroup
	defer starting.Wait()
	defer cancel()
	starting.Go(func() {
		defer close(addresses)
		if _, err := Start(ctx, cfg, o); !errors.Is(err, context.Canceled) {
			t.Errorf("Start() = %v, want it to wait for the other voters", err)
		}
	})
	_, _ = <-addresses, <-addresses // the preflight's
	broker, controller := <-addresses, <-addresses

	// A refused connection would tell other nodes that the process is dead.
	conn, err := net.Dial("tcp", broker)
	if err == nil {
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(waittest.Timeout))
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("the broker listener: got %v, want a reset", err)
	}

	healthy := must(kfake.NewCluster(kfake.NumBrokers(1)))(t)
	defer healthy.Close()
	for _, seeds := range [][]string{{controller}, {broker, healthy.ListenAddrs()[0]}, {healthy.ListenAddrs()[0], broker}} {
		client := must(kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RetryBackoffFn(func(int) time.Duration { return 0 })))(t)
		for range seeds { // the client uses its seeds in turn
			if _, err := client.Request(ctx, kmsg.NewPtrApiVersionsRequest()); err != nil {
				t.Errorf("with the seeds %v: %v", seeds, err)
			}
		}
		client.Close()
	}
}
