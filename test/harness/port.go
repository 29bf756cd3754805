package harness

import (
	"math/rand/v2"
	"net"
	"testing"
)

// FreePort picks from a range below Linux's ephemeral ports, which start at 32768, so the kernel cannot assign a
// stopped server's port to a client connection.
const (
	firstPort = 20000
	portCount = 12000
)

// FreePort returns a free TCP port on 127.0.0.1. The port is reserved until the test ends, even against tests in other
// processes.
func FreePort(t testing.TB) int {
	t.Helper()
	return FreePorts(t, 1)
}

// FreePorts is like FreePort for n consecutive ports. It returns the first one.
func FreePorts(t testing.TB, n int) int {
	t.Helper()
	for range 1000 {
		first, reserved := firstPort+rand.IntN(portCount-n), 0
		for reserved < n && reserve(t, first+reserved) {
			reserved++
		}
		if reserved == n {
			return first
		}
	}
	t.Fatalf("failed to find %d consecutive free ports between %d and %d", n, firstPort, firstPort+portCount-1)
	return 0
}

// reserve binds the UDP port of the same number, which excludes other tests, and reports whether
// that succeeded and the TCP port is unused.
func reserve(t testing.TB, port int) bool {
	loopback := net.IPv4(127, 0, 0, 1)
	reservation, err := net.ListenUDP("udp", &net.UDPAddr{IP: loopback, Port: port})
	if err != nil {
		return false
	}
	t.Cleanup(func() { reservation.Close() })
	// Connect instead of listening: a process that another test forks at this moment would inherit
	// the listener and keep the port in use until it calls exec.
	conn, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: loopback, Port: port})
	if err == nil {
		conn.Close()
	}
	return err != nil
}
