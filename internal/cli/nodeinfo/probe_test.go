package nodeinfo

import (
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/brolga-io/brolga/internal/cli/connection"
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

func TestPlaintextListenerIsRecognized(t *testing.T) {
	t.Parallel()
	plaintext := listen(t, func(conn *net.TCPConn) { // Kafka reads the length of a request, and leaves the rest
		_, _ = conn.Read(make([]byte, 4))
		reset(conn)
	})
	if p := Probe(t.Context(), plaintext, connection.Props{"security.protocol": "SSL"}); !strings.Contains(p.Failure, "try without TLS") {
		t.Errorf("a plaintext listener: got %q", p.Failure)
	}
}

func TestFrozenBootstrapServerIsLeftOut(t *testing.T) {
	t.Parallel()
	frozen, healthy := listen(t, func(*net.TCPConn) { <-t.Context().Done() }), startFake(t)
	found, err := Reachable(frozen+", "+healthy, connection.Props{"default.api.timeout.ms": "60000"})
	if err != nil || strings.Join(found.Servers, ",") != healthy {
		t.Errorf("got %+v, %v, want only %s", found, err, healthy)
	}
}
