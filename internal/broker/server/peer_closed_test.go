package server

import (
	"net"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// disconnectHandler records whether each connection was closed by its peer.
type disconnectHandler struct {
	*testHandler
	ended chan bool // receives PeerClosed for each connection
}

func (h *disconnectHandler) Disconnected(c *Conn) { h.ended <- c.PeerClosed() }

func TestPeerClosed(t *testing.T) {
	for name, tc := range map[string]struct {
		end  func(s *Server, c net.Conn)
		want bool
	}{
		"closed": {func(_ *Server, c net.Conn) { c.Close() }, true},
		"reset": {func(_ *Server, c net.Conn) {
			c.(*net.TCPConn).SetLinger(0)
			c.Close()
		}, true},
		"a bad frame":  {func(_ *Server, c net.Conn) { c.Write([]byte{0xff, 0xff, 0xff, 0xff}) }, false},
		"our shutdown": {func(s *Server, _ net.Conn) { s.Shutdown(time.Second) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			h := &disconnectHandler{newTestHandler(), make(chan bool, 1)}
			s, addr := startTCP(t, Config{}, h)
			c := dialTCP(t, addr)
			waittest.Until(t, "one connection is open", func() bool { return s.ConnectionCount() == 1 })
			tc.end(s, c)
			if got := <-h.ended; got != tc.want {
				t.Errorf("PeerClosed() is %v", got)
			}
		})
	}
}
