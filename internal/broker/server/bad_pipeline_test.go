package server

import (
	"net"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// pipelined is the number of requests that the tests in this file send without waiting for responses.

const pipelined = 10_000

func TestPipeliningWithoutReadingAppliesBackpressure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, l, c := startPipe(t, Config{WriteTimeout: time.Hour}, newTestHandler())
		go func() {
			for i := range int32(pipelined) {
				if _, err := c.Write(frame(keyEcho, i)); err != nil {
					t.Error(err)
					return
				}
			}
		}()
		time.Sleep(time.Second)
		mustBeHealthy(t, l, "nobody reads")
		for i := range int32(pipelined) {
			if id, _ := readResponse(t, c); id != i {
				t.Fatalf("answer %d, want %d", id, i)
			}
		}
	})
}

// TestAtMost100RequestsArePending verifies that if 10,000 pipelined requests cannot complete yet, the server processes
// only 100 of them and applies backpressure.
func TestAtMost100RequestsArePending(t *testing.T) {
	for _, kind := range []byte{stageWait, stageTwoWait} {
		synctest.Test(t, func(t *testing.T) {
			h := newTestHandler()
			s, l, c := startPipe(t, Config{}, h)
			var in []byte
			for i := range int32(pipelined) {
				in = append(in, frame(keyStaged, i, kind)...)
			}
			go func() {
				if _, err := c.Write(in); err != nil {
					t.Error(err)
				}
			}()
			synctest.Wait()
			if n := s.WaitingResponses(); n != 100 {
				t.Errorf("%d answers wait", n)
			}
			perRequest := map[byte]int{stageWait: 1, stageTwoWait: 2}[kind]
			if n := len(h.tickets); n != 100*perRequest {
				t.Fatalf("%d requests accepted with no response sent, want 100", n/perRequest)
			}
			mustBeHealthy(t, l, "a connection waits")
			done := collect(t, c, pipelined)
			for range pipelined * perRequest {
				w := <-h.tickets
				if n := w.conn.queue.Load().responses.len(); n > 100 {
					t.Fatalf("%d answers wait", n)
				}
				w.conn.Complete(w.ticket, 0)
				synctest.Wait()
			}
			if got := <-done; len(got) != pipelined || !slices.IsSorted(got) {
				t.Errorf("%d responses, in order: %v", len(got), slices.IsSorted(got))
			}
		})
	}
}

// TestPipelinedImmediateAndDelayedRequestsAreServed pipelines a mix of requests that complete immediately and requests
// that must wait.
func TestPipelinedImmediateAndDelayedRequestsAreServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		_, _, c := startPipe(t, Config{}, h)
		kinds := []byte{stageOK, stageWait, stageSilent, stageOK}
		var in []byte
		want := 0
		for i := range int32(pipelined) {
			kind := kinds[int(i)%len(kinds)]
			in = append(in, frame(keyStaged, i, kind)...)
			if kind != stageSilent {
				want++
			}
		}
		go func() {
			if _, err := c.Write(in); err != nil {
				t.Error(err)
			}
		}()
		synctest.Wait()
		if taken := len(h.tickets); taken > 100 {
			t.Errorf("%d requests are pending, want at most 100", taken)
		}
		done := collect(t, c, want)
		go func() {
			for range pipelined / len(kinds) {
				w := <-h.tickets
				w.conn.Complete(w.ticket, 0)
			}
		}()
		if got := <-done; !slices.IsSorted(got) {
			t.Error("responses out of order")
		}
	})
}

// TestWaitingRequestDelaysOnlyLaterResponses verifies that a waiting request, such as a Fetch without data, delays
// later responses but not earlier ones.
func TestWaitingRequestDelaysOnlyLaterResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		_, l, c := startPipe(t, Config{}, h)
		in := slices.Concat(frame(keyEcho, 1), frame(keyStaged, 2, stageWait), frame(keyBlock, 3), frame(keyStaged, 4, stageOK),
			frame(keyEcho, 5))
		mustWrite(t, c, in)
		if id, _ := readResponse(t, c); id != 1 {
			t.Errorf("answer %d, want 1", id)
		}
		w := <-h.tickets
		w.conn.Complete(w.ticket, 0)
		if id, _ := readResponse(t, c); id != 2 {
			t.Errorf("answer %d, want 2", id)
		}
		mustBeHealthy(t, l, "a request waits")
		close(h.unblock)
		for want := int32(3); want <= 5; want++ {
			if id, _ := readResponse(t, c); id != want {
				t.Errorf("answer %d, want %d", id, want)
			}
		}
	})
}

// keptListener stores the server's ends of its connections.
type keptListener struct {
	net.Listener
	conns chan *net.TCPConn
}

func (l *keptListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err == nil {
		l.conns <- c.(*net.TCPConn)
	}
	return c, err
}

// TestConnectionsUseTCPKeepAlive verifies that TCP keep-alive is enabled, to detect clients that have disappeared. A
// client that only responds to the probes is closed as idle; see TestIdleConnectionsAreClosed.
func TestConnectionsUseTCPKeepAlive(t *testing.T) {
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &keptListener{tcp, make(chan *net.TCPConn, 1)}
	s := New(Config{}, newTestHandler())
	s.Serve("TCP", l)
	defer s.Shutdown(time.Second)
	c := dialTCP(t, tcp.Addr().String())
	mustWrite(t, c, frame(keyEcho, 1))
	readResponse(t, c) // the options are set before the first request
	raw, err := (<-l.conns).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	err = raw.Control(func(fd uintptr) {
		for option, level := range map[int]int{syscall.SO_KEEPALIVE: syscall.SOL_SOCKET, syscall.TCP_NODELAY: syscall.IPPROTO_TCP} {
			if v, err := syscall.GetsockoptInt(int(fd), level, option); err != nil || v == 0 {
				t.Errorf("socket option %d is %d, err %v", option, v, err)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestHalfOpenConnectionIsClosedAsIdle verifies that a client that sends half a request and disappears without a FIN is
// closed after the idle timeout.
func TestHalfOpenConnectionIsClosedAsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		s, l, c := startPipe(t, Config{MaxIdle: time.Minute}, h)
		mustWrite(t, c, frame(keyEcho, 1))
		readResponse(t, c)
		mustWrite(t, c, lengthOnly(100, make([]byte, 10)...))
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		h.mu.Lock()
		gone := h.gone
		h.mu.Unlock()
		if s.ConnectionCount() != 0 || gone != 1 {
			t.Errorf("%d connections, %d close notifications", s.ConnectionCount(), gone)
		}
		mustBeHealthy(t, l, "half-open peer")
	})
}

// TestConnectionCreationRateIsLimited verifies that connections above the rate limit wait in the listen backlog while
// open ones are served.
func TestConnectionCreationRateIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, l, old := startPipe(t, Config{Limits: Limits{MaxCreationRate: 100}}, newTestHandler())
		begin := time.Now()
		for range 1000 {
			c := l.dial()
			mustWrite(t, c, frame(keyEcho, 1))
			readResponse(t, c)
			c.Close()
			mustWrite(t, old, frame(keyEcho, 2))
			readResponse(t, old)
		}
		// One second's worth of connections is accepted immediately, and the rest at the configured rate.
		if took := time.Since(begin); took < 8900*time.Millisecond || took > 9100*time.Millisecond {
			t.Errorf("1000 connections at 100 per second took %v", took)
		}
		s.SetLimits(Limits{})
		time.Sleep(time.Second)
		begin = time.Now()
		for range 1000 {
			l.dial().Close()
		}
		if took := time.Since(begin); took != 0 {
			t.Errorf("without a limit: %v", took)
		}
	})
}
