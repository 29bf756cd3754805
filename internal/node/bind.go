package node

import (
	"fmt"
	"net"
	"os"
	"strconv"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/metadata"
)

// boundListener is an open listener.
type boundListener struct {
	config.Listener
	socket net.Listener
}

// bindAll opens all listeners. If one fails, it closes the others.
func (n *Node) bindAll(listeners []config.Listener) ([]boundListener, error) {
	all := make([]boundListener, 0, len(listeners))
	for _, l := range listeners {
		s, err := n.o.Listen(net.JoinHostPort(l.Host, strconv.Itoa(l.Port)))
		if err != nil {
			closeAll(all)
			return nil, fmt.Errorf("Failed to listen on %s: %w", l, err)
		}
		all = append(all, boundListener{l, s})
		if n.cfg.IsSet("socket.listen.backlog.size") {
			if err := setBacklog(s, n.cfg.Int("socket.listen.backlog.size")); err != nil {
				closeAll(all)
				return nil, fmt.Errorf("Failed to listen on %s: %w", l, err)
			}
		}
	}
	return all, nil
}

func closeAll(all []boundListener) {
	for _, b := range all {
		b.socket.Close()
	}
}

// port returns the port that the listener is bound to.
func (b boundListener) port() int {
	_, text, err := net.SplitHostPort(b.socket.Addr().String())
	port, err2 := strconv.Atoi(text)
	if err != nil || err2 != nil {
		panic("BUG: listener address has no port: " + b.socket.Addr().String())
	}
	return port
}

// advertise completes the advertised listeners: it replaces port 0 with the bound port, and an empty host with the
// machine's host name.
func advertise(advertised []config.Listener, all []boundListener) ([]metadata.Endpoint, error) {
	endpoints := make([]metadata.Endpoint, 0, len(advertised))
	for _, l := range advertised {
		for _, b := range all {
			if l.Port == 0 && b.Name == l.Name {
				l.Port = b.port()
			}
		}
		if l.Host == "" {
			name, err := os.Hostname()
			if err != nil {
				return nil, fmt.Errorf("failed to determine the host name to advertise for listener %s: %w", l.Name, err)
			}
			l.Host = name
		}
		endpoints = append(endpoints, metadata.Endpoint{
			Name: l.Name, Host: l.Host, Port: uint16(l.Port), Protocol: int16(l.Protocol),
		})
	}
	return endpoints, nil
}
