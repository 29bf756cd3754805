package nodeset

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
)

// port is a TCP port on 127.0.0.1 that is reserved whether or not a node listens on it.
//
// The reservation is an idle connection to the port. While it exists, the kernel assigns the port neither to a listener
// that asks for a free one nor to an outgoing connection, and it refuses new connections. A listener that names the port
// can still bind it, as any restarted server can while its old connections linger (SO_REUSEADDR).
type port struct {
	address        string
	dialed, served net.Conn
}

func reservePort() (*port, error) {
	l, err := server.Listen("127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("failed to reserve a port: %w", err)
	}
	defer l.Close()

	p := &port{address: l.Addr().String()}
	if p.dialed, err = net.Dial("tcp", p.address); err != nil {
		return nil, fmt.Errorf("failed to reserve a port: %w", err)
	}

	for {
		if p.served, err = l.Accept(); err != nil {
			p.dialed.Close()
			return nil, fmt.Errorf("failed to reserve a port: %w", err)
		}
		if p.served.RemoteAddr().String() == p.dialed.LocalAddr().String() {
			return p, nil
		}
		p.served.Close() // a client of the port's previous user
	}
}

func (p *port) release() {
	p.dialed.Close()
	p.served.Close()
}

// listen opens a listener. It retries while a reserved port is in use, because a child process that another
// goroutine is starting holds a copy of the previous listener until it calls exec.
func (s *Set) listen(address string) (net.Listener, error) {
	reserved := slices.ContainsFunc(s.ports, func(p *port) bool { return p.address == address })
	for deadline := time.Now().Add(5 * time.Second); ; time.Sleep(pollInterval) {
		l, err := server.Listen(address)
		if !reserved || !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(deadline) {
			return l, err
		}
	}
}
