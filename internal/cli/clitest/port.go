package clitest

import (
	"net"
	"sync"
	"testing"
	"time"
)

// givenPorts records the ports that ClosedPort has returned, because the kernel may assign one again.
var givenPorts sync.Map

// ClosedPort returns a loopback port on which nothing listens, a different one each time.
func ClosedPort(t *testing.T) string {
	for {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		reserve(t, l)
		_, port, _ := net.SplitHostPort(l.Addr().String())
		if _, given := givenPorts.LoadOrStore(port, true); !given {
			return port
		}
	}
}

// AwaitPort waits until addr accepts connections. It fails the test after one minute.
func AwaitPort(t *testing.T, addr string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); <-time.After(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", addr); err == nil {
			conn.Close()
			return
		}
	}
	t.Fatalf("nothing is listening on %s", addr)
}

// reserve closes a listener and leaves a connection to its port in TIME_WAIT. For the next minute the
// kernel does not assign the port to other tests, but a server can still listen on it explicitly.
func reserve(t *testing.T, l net.Listener) {
	defer l.Close()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	accepted.Close() // the side that closes first enters TIME_WAIT
}
