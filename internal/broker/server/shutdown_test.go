package server

import (
	"errors"
	"io"
	"net"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestShutdownSendsInFlightResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		s, l, blocked := startPipe(t, Config{}, h)
		waiting, idle := l.dial(), l.dial()
		mustWrite(t, blocked, frame(keyBlock, 1))
		mustWrite(t, waiting, append(frame(keyStaged, 2, stageWait), frame(keyStaged, 3, stageOK)...))
		ticket := <-h.tickets
		synctest.Wait()
		stopped := make(chan time.Duration)
		begin := time.Now()
		go func() {
			s.Shutdown(2 * time.Second)
			stopped <- time.Since(begin)
		}()
		mustBeClosed(t, idle)
		if id, _ := readResponse(t, blocked); id != 1 {
			t.Errorf("answer %d, want 1", id)
		}
		done := collect(t, waiting, 2)
		time.Sleep(500 * time.Millisecond)
		ticket.conn.Complete(ticket.ticket, 0)
		if got := <-done; !slices.Equal(got, []int32{2, 3}) {
			t.Errorf("answers %v, want 2 3", got)
		}
		if d := <-stopped; d != 500*time.Millisecond {
			t.Errorf("stopped after %v, want 500ms", d)
		}
		if n := s.ConnectionCount(); n != 0 || h.gone != 3 {
			t.Errorf("%d connections remain, handler notified of %d", n, h.gone)
		}
	})
}

func TestShutdownAbortsStuckConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		s, l, waiting := startPipe(t, Config{}, h)
		unread := l.dial()
		mustWrite(t, waiting, frame(keyStaged, 1, stageWait)) // never completed
		mustWrite(t, unread, frame(keyEcho, 2))               // the response is never read
		synctest.Wait()
		begin := time.Now()
		s.Shutdown(300 * time.Millisecond)
		if d := time.Since(begin); d > time.Second {
			t.Errorf("stopped after %v", d)
		}
		if n := s.ConnectionCount(); n != 0 {
			t.Errorf("%d connections left", n)
		}
	})
}

func TestShutdownTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _, _ := startPipe(t, Config{}, newTestHandler())
		s.Shutdown(time.Second)
		s.Shutdown(time.Second)
	})
}

func TestShutdownResetsOnlyNewConnections(t *testing.T) {
	check := func(t *testing.T, s *Server, dial func() net.Conn) {
		t.Helper()
		silent, negotiated, used := dial(), dial(), dial()
		mustWrite(t, used, frame(keyEcho, 1))
		readResponse(t, used)
		for _, c := range []net.Conn{negotiated, used} {
			mustWrite(t, c, frame(int16(wire.APIKeyApiVersions), 2))
			readResponse(t, c)
		}
		waittest.Until(t, "all connections are accepted", func() bool { return s.ConnectionCount() == 3 })
		s.Shutdown(waittest.Timeout)
		for c, want := range map[net.Conn]error{silent: syscall.ECONNRESET, negotiated: syscall.ECONNRESET, used: io.EOF} {
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, want) {
				t.Errorf("a connection ended with %v, want %v", err, want)
			}
		}
	}
	t.Run("plaintext", func(t *testing.T) {
		s, address := startTCP(t, Config{}, newTestHandler())
		check(t, s, func() net.Conn { return dialTCP(t, address) })
	})
	t.Run("TLS", func(t *testing.T) {
		s, dial := startTLS(t, Config{}, newTestHandler())
		check(t, s, func() net.Conn { return dial() })
	})
}
