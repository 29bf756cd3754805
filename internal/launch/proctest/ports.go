package proctest

import (
	"fmt"
	"math/rand/v2"
	"net"
)

// The range is below Linux's ephemeral ports, which start at 32768, so the kernel cannot assign a stopped server's port to
// a client connection.
const (
	firstPort = 20000
	portCount = 12000
)

// Ports holds reservations of TCP ports on 127.0.0.1, which also exclude other processes that use this package. They last
// until Release is called or the value is garbage collected. The zero value is empty. It is not safe for concurrent use.
type Ports struct {
	held []net.PacketConn
}

// Reserve reserves n consecutive free ports and returns the first.
func (p *Ports) Reserve(n int) (int, error) {
	for range 1000 {
		first := firstPort + rand.IntN(portCount-n)
		reserved := 0
		for reserved < n && p.reserve(first+reserved) {
			reserved++
		}
		if reserved == n {
			return first, nil
		}
	}
	return 0, fmt.Errorf("failed to find %d consecutive free ports between %d and %d", n, firstPort, firstPort+portCount-1)
}

// Assign reserves a port for each address and sets it to host:port.
func (p *Ports) Assign(addresses ...*string) error {
	first, err := p.Reserve(len(addresses))
	if err != nil {
		return err
	}
	for i, address := range addresses {
		*address = loopback(first + i)
	}
	return nil
}

// Release ends all reservations.
func (p *Ports) Release() {
	for _, reservation := range p.held {
		reservation.Close()
	}
	p.held = nil
}

// reserve binds the UDP port of the same number as a lock, and reports whether that succeeded and the TCP port is unused.
func (p *Ports) reserve(port int) bool {
	reservation, err := net.ListenPacket("udp", loopback(port))
	if err != nil {
		return false
	}
	p.held = append(p.held, reservation)
	// Connect instead of listening: a process that another goroutine forks at this moment would inherit the listener and
	// keep the port in use until it calls exec.
	return Connect(loopback(port)) != nil
}

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }

// Connect returns nil if something accepts TCP connections at address.
func Connect(address string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}
