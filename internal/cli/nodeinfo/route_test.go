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

// balanced is a view of two brokers behind a load balancer, which has sent the first connections to broker 0 and now prefers broker 1.
type balanced struct {
	*ClusterView
	backend, handler atomic.Int32
	newest           atomic.Pointer[net.TCPConn]
}

func openBalanced(t *testing.T, reachable bool) *balanced {
	b := &balanced{}
	var addresses []string
	fake, err := kfake.NewCluster(kfake.NumBrokers(2), kfake.ListenFn(func(network, address string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, l.Addr().String())
		if reachable {
			return l, nil
		}
		return misadvertised{l}, nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	fake.ControlKey(int16(kmsg.CreateTopics), func(kmsg.Request) (kmsg.Response, error, bool) {
		b.handler.Store(fake.CurrentNode())
		return nil, nil, false
	})
	balancer := listen(t, func(conn *net.TCPConn) {
		b.newest.Store(conn)
		broker, err := net.Dial("tcp", addresses[b.backend.Load()])
		if err != nil {
			return
		}
		defer broker.Close()
		go func() { _, _ = io.Copy(conn, broker) }()
		_, _ = io.Copy(broker, conn)
	})
	env, _, _ := clitest.Env("")
	if b.ClusterView, err = (&ConnectionArgs{Servers: balancer}).Open(env); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	if b.Self != 0 {
		t.Fatalf("the bootstrap address leads to broker %d, want 0", b.Self)
	}
	b.backend.Store(1)
	return b
}

// misadvertised is a listener that advertises a closed port.
type misadvertised struct{ net.Listener }

func (misadvertised) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }

// expect sends a request to a broker and checks which one handles it. want is -1 if the request must fail.
func (b *balanced) expect(t *testing.T, id, want int32) {
	t.Helper()
	b.handler.Store(-1)
	broker, err := b.Route(t.Context(), id)
	if err == nil {
		_, err = broker.Request(t.Context(), kmsg.NewPtrCreateTopicsRequest()) // it uses the same connection as the Admin API
	}
	if got := b.handler.Load(); got != want || (err != nil) != (want < 0) {
		t.Errorf("a request for broker %d reached broker %d, want %d: %v", id, got, want, err)
	}
}

func TestRouteBypassesALoadBalancer(t *testing.T) {
	b := openBalanced(t, true)
	before := b.newest.Load()
	b.expect(t, 1, 1)
	b.expect(t, 0, 0)
	if b.newest.Load() != before {
		t.Error("Route has connected to the load balancer, which might have chosen a frozen broker")
	}
}

func TestRouteThroughALoadBalancerReachesNoOtherBroker(t *testing.T) {
	b := openBalanced(t, false)
	b.expect(t, 1, 1)
	admin := b.newest.Load()
	b.backend.Store(0)
	admin.Close()
	b.expect(t, 1, -1) // finds the connection closed
	b.expect(t, 1, -1) // reconnects to broker 0
}

func TestRouteDoesNotTrustTheFirstConnection(t *testing.T) {
	openBalanced(t, false).expect(t, 0, -1)
}
