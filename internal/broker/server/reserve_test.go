package server

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestOnlyNodesKeepReservedConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		defer close(h.unblock)
		s, shared, busy := startPipe(t, Config{MaxOpen: 1, Reserved: 2, ReservedListeners: []string{"TEST"}}, h)
		external := newPipeListener()
		s.Serve("EXTERNAL", external)
		mustWrite(t, busy, frame(keyBlock, 1))
		send := func(c net.Conn, clientID string) net.Conn {
			t.Helper()
			mustWrite(t, c, frame(keyEcho, 1, append([]byte{0, byte(len(clientID))}, clientID...)...))
			return c
		}
		const node = wire.NodeClientPrefix + "2-fetcher"

		mustBeClosed(t, external.dial())
		mustBeClosed(t, send(shared.dial(), "node-1-app"))
		mustBeClosed(t, shared.dial()) // it sends nothing
		synctest.Wait()

		first, second := shared.dial(), shared.dial()
		readResponse(t, send(first, node))
		readResponse(t, send(second, node))
		mustBeClosed(t, shared.dial()) // the reserve is used up

		time.Sleep(2 * idleMs * time.Millisecond)
		mustBeClosed(t, external.dial()) // it cannot evict an idle node
		readResponse(t, send(first, node))
	})
}
