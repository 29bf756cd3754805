package server

import (
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// only returns the server's only connection.
func only(t *testing.T, s *Server) *Conn {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		return c
	}
	t.Fatal("no connection")
	return nil
}

func TestIdleConnectionKeepsServing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _, c := startPipe(t, Config{}, newTestHandler())
		for i := range int32(3) {
			mustWrite(t, c, frame(keyEcho, i))
			readResponse(t, c)
			synctest.Wait()
			if !only(t, s).used.Load() {
				t.Error("connection is not marked as used after serving a request")
			}
			time.Sleep(time.Minute)
			synctest.Wait()
			if only(t, s).used.Load() {
				t.Error("the sweep has not marked the connection as idle")
			}
		}
		// A partially received frame survives the sweep, and the request completes.
		in := frame(keyEcho, 9, []byte("abc")...)
		mustWrite(t, c, in[:6])
		time.Sleep(time.Minute)
		mustWrite(t, c, in[6:])
		if id, body := readResponse(t, c); id != 9 || string(body) != "abc" {
			t.Errorf("answer %d %q", id, body)
		}
	})
}

func TestUsedConnectionIsClosedWhenIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		s, _, c := startPipe(t, Config{MaxIdle: time.Minute}, h)
		mustWrite(t, c, frame(keyEcho, 1))
		readResponse(t, c)
		begin := time.Now()
		awaitClose(t, c)
		if d := time.Since(begin); d < time.Minute || d > 70*time.Second {
			t.Errorf("closed after %v", d)
		}
		synctest.Wait()
		if s.ConnectionCount() != 0 || h.gone != 1 {
			t.Errorf("%d connections, handler notified %d times", s.ConnectionCount(), h.gone)
		}
	})
}

func TestShutdownOfIdleConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		s, l, first := startPipe(t, Config{}, h)
		conns := []net.Conn{first, l.dial(), l.dial()}
		for i, c := range conns {
			mustWrite(t, c, frame(keyEcho, int32(i)))
			readResponse(t, c)
		}
		time.Sleep(time.Minute)
		begin := time.Now()
		s.Shutdown(time.Second)
		if d := time.Since(begin); d != 0 || h.gone != 3 {
			t.Errorf("stopped after %v, handler notified of %d", d, h.gone)
		}
	})
}
