package server

import (
	"encoding/binary"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// ended describes how a request ended.
type ended struct {
	peer net.Addr
	gone bool // the handler was notified of the disconnect
}

// waitingHandler blocks each request until the peer disconnects or the server stops.
type waitingHandler struct {
	*testHandler
	began chan bool
	ended chan ended
}

func (h *waitingHandler) Serve(c *Conn, _ []byte, out *Response) error {
	gone := make(chan struct{})
	defer c.WatchPeer(func() { close(gone) })()
	h.began <- true
	select {
	case <-gone:
		h.ended <- ended{c.socket.RemoteAddr(), true}
	case <-c.Stopping():
		h.ended <- ended{c.socket.RemoteAddr(), false}
	}
	return nil
}

func TestPeerDisconnectsDuringRequest(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("requires Linux")
	}
	request := binary.BigEndian.AppendUint32(nil, 8)
	request = append(request, 0, keyEcho, 0, 0, 0, 0, 0, 1)
	for name, end := range map[string]func(c net.Conn){
		"closed": func(c net.Conn) { c.Close() },
		"reset": func(c net.Conn) {
			if tcp, ok := c.(*net.TCPConn); ok {
				tcp.SetLinger(0)
			}
			c.Close()
		},
		"closed after the next request": func(c net.Conn) {
			c.Write(request)
			c.Close()
		},
	} {
		for _, secured := range []bool{false, true} {
			h := &waitingHandler{newTestHandler(), make(chan bool, 10), make(chan ended, 10)}
			var s *Server
			var dial func() net.Conn
			if secured {
				server, tls := startTLS(t, Config{}, h)
				s, dial = server, func() net.Conn { return tls() }
			} else {
				server, addr := startTCP(t, Config{}, h)
				s, dial = server, func() net.Conn { return dialTCP(t, addr) }
			}
			other, c := dial(), dial()
			for _, c := range []net.Conn{other, c} {
				if _, err := c.Write(request); err != nil {
					t.Fatal(err)
				}
				<-h.began
			}
			end(c)
			waittest.Until(t, "one connection is open", func() bool { return s.ConnectionCount() == 1 })
			s.Shutdown(time.Second)
			close(h.ended)
			for e := range h.ended {
				if want := e.peer.String() == c.LocalAddr().String(); e.gone != want {
					t.Errorf("%s, TLS %v: got %v, want %v", name, secured, e.gone, want)
				}
			}
		}
	}
}
