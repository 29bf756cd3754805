package node

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// boundListener is a listener and its socket, which is nil until the port is open.
type boundListener struct {
	config.Listener
	socket net.Listener
}

// withoutSockets returns listeners whose ports are not open yet.
func withoutSockets(listeners []config.Listener) (all []boundListener) {
	for _, l := range listeners {
		all = append(all, boundListener{Listener: l})
	}
	return all
}

// bind opens the ports that are not open yet, except those for which skip, if not nil, is true. If one fails, it closes all.
func (n *Node) bind(listeners []boundListener, skip func(address string) bool) error {
	for i, listener := range listeners {
		address := hostPort(listener.Host, listener.Port)
		if listener.socket != nil || (skip != nil && skip(address)) {
			continue
		}

		socket, err := n.opts.Listen(address)
		if err == nil {
			listeners[i].socket = socket
			if n.cfg.IsSet("socket.listen.backlog.size") {
				err = setBacklog(socket, n.cfg.Int("socket.listen.backlog.size"))
			}
		}
		if err != nil {
			closeAll(listeners)
			return fmt.Errorf("Failed to listen on %s: %w", listener.Listener, err)
		}
	}
	return nil
}

// canBind reports whether a TCP address is free. It does not listen, because a script that waits for the port could see that.
func canBind(address string) bool {
	var bound bool
	listenConfig := net.ListenConfig{Control: func(network, resolved string, raw syscall.RawConn) error {
		addr, _ := net.ResolveTCPAddr("tcp", resolved) // it is numeric
		if addr.IP.IsUnspecified() {
			addr.IP = nil // 0.0.0.0 stands for IPv6 too
		}
		var local unix.Sockaddr = &unix.SockaddrInet6{Port: addr.Port, Addr: addr.AddrPort().Addr().As16()}
		if network == "tcp4" {
			local = &unix.SockaddrInet4{Port: addr.Port, Addr: cmp.Or(addr.AddrPort().Addr(), netip.IPv4Unspecified()).As4()}
		}

		// ListenConfig calls Control before it binds, so the bind is attempted here and the socket never listens.
		_ = raw.Control(func(fd uintptr) { bound = unix.Bind(int(fd), local) == nil })
		return net.ErrClosed // makes Listen close the socket
	}}

	_, _ = listenConfig.Listen(context.Background(), "tcp", address)
	return bound
}

func hostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

func closeAll(all []boundListener) {
	for _, b := range all {
		if b.socket != nil {
			b.socket.Close()
		}
	}
}

// port returns the port that the listener is or will be bound to.
func (b boundListener) port() int {
	if b.socket == nil {
		return b.Port
	}
	_, text, err := net.SplitHostPort(b.socket.Addr().String())
	port, err2 := strconv.Atoi(text)
	if err != nil || err2 != nil {
		panic("BUG: listener address has no port: " + b.socket.Addr().String())
	}
	return port
}

// advertise completes the advertised listeners: it replaces port 0 with the bound port, and an empty host with the
// machine's host name.
func advertise(advertised []config.Listener, bound []boundListener) ([]metadata.Endpoint, error) {
	endpoints := make([]metadata.Endpoint, 0, len(advertised))
	for _, listener := range advertised {
		for _, b := range bound {
			if listener.Port == 0 && b.Name == listener.Name {
				listener.Port = b.port()
			}
		}

		if listener.Host == "" {
			name, err := os.Hostname()
			if err != nil {
				return nil, fmt.Errorf("failed to determine the host name to advertise for listener %s: %w", listener.Name, err)
			}
			listener.Host = name
		}

		endpoints = append(endpoints, metadata.Endpoint{
			Name: listener.Name, Host: listener.Host, Port: uint16(listener.Port), Protocol: int16(listener.Protocol),
		})
	}
	return endpoints, nil
}
