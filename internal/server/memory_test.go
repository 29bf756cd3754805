package server

import (
	"io"

	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/sched/waittest"
)

// TestRequestsHaveBoundedMemory opens many connections that each send the start of a huge request and then stall. They
// must stay within the memory limit, other connections must be served, and large requests must complete once the
// stalled connections are closed.
func TestRequestsHaveBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const most, size, part = 4 << 20, 2 << 20, 750_000
		s, l, small := startPipe(t, Config{MaxMemory: most}, newTestHandler())
		for range 20 {
			c := l.dial()
			go func() { _, _ = c.Write(lengthOnly(size, make([]byte, part)...)) }()
		}
		synctest.Wait()
		if !s.memory.contended() {
			t.Fatal("no connection is waiting for memory")
		}
		mustWrite(t, small, frame(keyEcho+10, 1))
		mustBeClosed(t, small) // the handler closes the connection on an unknown API key

		large := l.dial()
		mustWrite(t, large, frame(keyEcho, 2, make([]byte, size-12)...))
		readResponse(t, large)
		// One request may exceed the limit, and every connection always gets a read buffer.
		if high := s.memory.peakUsage(); high > most+2*size+21*readBufBytes {
			t.Errorf("%d bytes were held, of %d", high, most)
		}
	})
}

// TestResponsesHaveBoundedMemory verifies that clients that request large responses without reading them stay within the
// memory limit, and are closed in favor of a client that reads.
func TestResponsesHaveBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const most, size = 4 << 20, 2 << 20
		s, l, reader := startPipe(t, Config{MaxMemory: most}, newTestHandler())
		request := frame(keyEcho, 1, make([]byte, size-12)...)
		for range 6 {
			c := l.dial()
			go func() { _, _ = c.Write(request) }()
		}
		synctest.Wait()
		if !s.memory.contended() {
			t.Fatal("no connection is waiting for memory")
		}
		mustWrite(t, reader, request)
		if _, body := readResponse(t, reader); len(body) != size-12 {
			t.Errorf("response of %d bytes", len(body))
		}
		if high := s.memory.peakUsage(); high > most+2*size {
			t.Errorf("%d bytes were held, of %d", high, most)
		}
	})
}

// TestOneConnectionMayExceedMemoryLimit verifies that the connection that may exceed the limit keeps that right until its request
// completes, even if it releases memory in between, and that the next connection follows.
func TestOneConnectionMayExceedMemoryLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{MaxMemory: 10}, newTestHandler())
		defer s.Shutdown(time.Second)
		a, b, m := &Conn{srv: s}, &Conn{srv: s}, &s.memory
		m.acquire(a, 8, 100)
		m.acquire(b, 8, 100)
		granted := false
		go func() { granted = m.acquire(a, 8, 100) }()
		synctest.Wait()
		m.release(4)
		m.acquire(b, 8, 100)
		synctest.Wait()
		if granted {
			t.Error("two requests were granted beyond the limit")
		}
		m.requestDone(b)
		synctest.Wait()
		if !granted {
			t.Error("nobody follows")
		}
	})
}

// TestMemoryLimitDoesNotDeadlock verifies that all requests complete even if partial requests hold all the memory.
func TestMemoryLimitDoesNotDeadlock(t *testing.T) {
	const size = 2 << 20
	s, address := startTCP(t, Config{MaxMemory: size, ReceiveBufferBytes: 256 << 10}, newTestHandler())
	request := frame(keyEcho, 1, make([]byte, size)...)
	var clients sync.WaitGroup
	for range 8 {
		c := dialTCP(t, address)
		if err := c.SetDeadline(time.Now().Add(waittest.Timeout)); err != nil {
			t.Fatal(err)
		}
		go func() { _, _ = c.Write(request) }()
		clients.Go(func() {
			if n, err := io.CopyN(io.Discard, c, size); err != nil {
				t.Errorf("%d bytes of a response: %v", n, err)
			}
		})
	}
	clients.Wait()
	waittest.Until(t, "the memory is released", func() bool { return s.memory.used.Load() == 0 })
}

// TestShutdownWhileMemoryIsAwaited verifies that connections waiting for memory do not delay shutdown.
func TestShutdownWhileMemoryIsAwaited(t *testing.T) {
	s, address := startTCP(t, Config{MaxMemory: 1 << 20, FirstRequestTimeout: time.Hour, WriteTimeout: time.Hour}, newTestHandler())
	for range 3 {
		c := dialTCP(t, address)
		go func() { _, _ = c.Write(lengthOnly(3<<20, make([]byte, 2<<20)...)) }()
	}
	waittest.Until(t, "a connection waits for memory", s.memory.contended)
	begin := time.Now()
	s.Shutdown(2 * waittest.Timeout)
	if took := time.Since(begin); took > waittest.Timeout || s.ConnectionCount() != 0 {
		t.Errorf("%d connections after a shutdown of %v", s.ConnectionCount(), took)
	}
	if n := s.memory.used.Load(); n != 0 {
		t.Errorf("%d bytes are counted without connections", n)
	}
}

// TestIdleConnectionsAreEvicted verifies the eviction order at the file descriptor limit: first connections that have never sent a
// request, then those that have been idle longest. Active connections stay open.
func TestIdleConnectionsAreEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		_, l, busy := startPipe(t, Config{MaxOpen: 4}, h)
		mustWrite(t, busy, frame(keyBlock, 1))
		idle := l.dial()
		mustWrite(t, idle, frame(keyEcho, 1))
		readResponse(t, idle)
		silent := []net.Conn{l.dial(), nil}
		time.Sleep(10 * time.Millisecond) // connections of equal age are evicted in arbitrary order
		silent[1] = l.dial()
		synctest.Wait()
		mustBeClosed(t, l.dial()) // all connections are active or new
		time.Sleep(2 * time.Second)
		works := func(c net.Conn) {
			t.Helper()
			mustWrite(t, c, frame(keyEcho, 2))
			readResponse(t, c)
		}
		works(l.dial())
		mustBeClosed(t, silent[0])
		works(l.dial())
		mustBeClosed(t, silent[1])
		works(idle)
		time.Sleep(11 * time.Second)
		works(l.dial())
		close(h.unblock)
		readResponse(t, busy)
	})
}

// TestLimitsOfListeners verifies that each listener has its own limit, and that the inter-broker listener may exceed
// the broker-wide limit.
func TestLimitsOfListeners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{Limits: Limits{
			MaxConnections: 3, Protected: "BROKERS", PerListener: map[string]ListenerLimits{"CLIENTS": {MaxConnections: 2}},
		}}, newTestHandler())
		defer s.Shutdown(time.Second)
		clients, brokers := newPipeListener(), newPipeListener()
		s.Serve("CLIENTS", clients)
		s.Serve("BROKERS", brokers)
		works := func(c net.Conn) {
			t.Helper()
			mustWrite(t, c, frame(keyEcho, 1))
			readResponse(t, c)
		}
		first, second := clients.dial(), clients.dial()
		works(first)
		works(second)
		third := make(chan net.Conn)
		go func() { third <- clients.dial() }()
		synctest.Wait()
		if n := s.ConnectionsByListener()["CLIENTS"]; n != 2 {
			t.Errorf("%d connections of clients, want 2", n)
		}
		works(brokers.dial())
		time.Sleep(11 * time.Second)
		works(second)
		works(brokers.dial()) // closes the client that has been idle longest
		mustBeClosed(t, first)
		works(second)
		second.Close()
		works(<-third)
	})
}

func (m *memory) peakUsage() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.peak
}
