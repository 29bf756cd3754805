package nodeinfo

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/brolga-io/brolga/internal/cli/client"
)

// listen returns the address of a server that passes each connection to serve, and then closes it.
func listen(t *testing.T, serve func(*net.TCPConn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				defer conn.Close()
				serve(conn.(*net.TCPConn))
			}()
		}
	}()
	return l.Addr().String()
}

func reset(conn *net.TCPConn) { _ = conn.SetLinger(0) }

func startFake(t *testing.T) string {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	return fake.ListenAddrs()[0]
}

func TestStartingBrokerIsNotMistakenForWrongSecuritySettings(t *testing.T) {
	t.Parallel()
	for _, protocol := range []string{"PLAINTEXT", "SSL"} {
		p := Probe(t.Context(), listen(t, reset), client.Props{"security.protocol": protocol})
		if !strings.Contains(p.Failure, "still starting") || strings.Contains(p.Failure, "TLS") {
			t.Errorf("%s: got %q", protocol, p.Failure)
		}
	}
	plaintext := listen(t, func(conn *net.TCPConn) { // Kafka reads the length of a request, and leaves the rest
		_, _ = conn.Read(make([]byte, 4))
		reset(conn)
	})
	if p := Probe(t.Context(), plaintext, client.Props{"security.protocol": "SSL"}); !strings.Contains(p.Failure, "try without TLS") {
		t.Errorf("a plaintext listener: got %q", p.Failure)
	}
}

func TestFrozenBootstrapServerIsLeftOut(t *testing.T) {
	t.Parallel()
	frozen, healthy := listen(t, func(*net.TCPConn) { <-t.Context().Done() }), startFake(t)
	found, err := Reachable(frozen+", "+healthy, client.Props{"default.api.timeout.ms": "60000"})
	if err != nil || strings.Join(found.Servers, ",") != healthy {
		t.Errorf("got %+v, %v, want only %s", found, err, healthy)
	}
}

func TestCommandsWaitForAStartingBroker(t *testing.T) {
	t.Parallel()
	ready := startFake(t)
	var connections atomic.Int32
	address := listen(t, func(conn *net.TCPConn) {
		if connections.Add(1) <= 8 {
			reset(conn)
		} else if broker, err := net.Dial("tcp", ready); err == nil {
			defer broker.Close()
			go func() { _, _ = io.Copy(conn, broker) }()
			_, _ = io.Copy(broker, conn)
		}
	})
	if _, err := Reachable(address, client.Props{"default.api.timeout.ms": "60000"}); err != nil {
		t.Error(err)
	}
}
