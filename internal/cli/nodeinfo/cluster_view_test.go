package nodeinfo

import (
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

func TestRouteBypassesALoadBalancer(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(2))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	addresses := fake.ListenAddrs()
	var backend, handler atomic.Int32
	balancer := listen(t, func(conn *net.TCPConn) {
		broker, err := net.Dial("tcp", addresses[backend.Load()])
		if err != nil {
			return
		}
		defer broker.Close()
		go func() { _, _ = io.Copy(conn, broker) }()
		_, _ = io.Copy(broker, conn)
	})
	env, _, _ := clitest.Env("")
	view, err := (&ConnectionArgs{Servers: balancer}).Open(env)
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	if view.Self != 0 {
		t.Fatalf("the bootstrap address leads to broker %d, want 0", view.Self)
	}

	backend.Store(1)
	req := kmsg.NewPtrCreateTopicsRequest() // like the Admin API, it gets a connection of its own
	fake.ControlKey(req.Key(), func(kmsg.Request) (kmsg.Response, error, bool) {
		handler.Store(fake.CurrentNode())
		return nil, nil, false
	})
	for _, id := range []int32{1, 0} {
		if _, err := view.Route(id).Request(t.Context(), req); err != nil || handler.Load() != id {
			t.Errorf("a request for broker %d reached broker %d: %v", id, handler.Load(), err)
		}
	}
}
