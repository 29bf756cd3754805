package server

import (
	"io"

	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestRequestsHaveBoundedMemory: many connections each send the beginning of a huge request
// and then stop. Together they stay within the memory limit, other connections are served, and
// large requests are processed because stalled connections are closed.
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
			t.Fatal("nobody waits for memory")
		}
		mustWrite(t, small, frame(keyEcho+10, 1))
		mustBeClosed(t, small) // the handler's response to an unknown key

		large := l.dial()
		mustWrite(t, large, frame(keyEcho, 2, make([]byte, size-12)...))
		readAnswer(t, large)
		// One request may exceed the limit, and every connection always gets a read buffer.
		if high := s.memory.resetPeak(); high > most+2*size+21*readBufBytes {
			t.Errorf("%d bytes were held, of %d", high, most)
		}
	})
}

// TestAnswersHaveBoundedMemory: clients that request large responses without reading them stay
// within the limit together, and are closed in favour of a client that reads.
func TestAnswersHaveBoundedMemory(t *testing.T) {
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
			t.Fatal("nobody waits for memory")
		}
		mustWrite(t, reader, request)
		if _, body := readAnswer(t, reader); len(body) != size-12 {
			t.Errorf("an answer of %d bytes", len(body))
		}
		if high := s.memory.resetPeak(); high > most+2*size {
			t.Errorf("%d bytes were held, of %d", high, most)
		}
	})
}

// TestOneConnectionGoesBeyond: a connection that may exceed the limit is not delayed again,
// even if it has released memory in the meantime. The next one follows when its request has
// been answered.
func TestOneConnectionGoesBeyond(t *testing.T) {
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
			t.Error("two are beyond the bound")
		}
		m.answered(b)
		synctest.Wait()
		if !granted {
			t.Error("nobody follows")
		}
	})
}

// TestBoundedMemoryIsNoDeadlock: the beginnings of valid requests use all the memory, and yet
// all requests are answered.
func TestBoundedMemoryIsNoDeadlock(t *testing.T) {
	const size = 2 << 20
	s, address := startTCP(t, Config{MaxMemory: size, ReceiveBufferBytes: 256 << 10}, newTestHandler())
	request := frame(keyEcho, 1, make([]byte, size)...)
	var clients sync.WaitGroup
	for range 8 {
		c := dialTCP(t, address)
		if err := c.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
			t.Fatal(err)
		}
		go func() { _, _ = c.Write(request) }()
		clients.Go(func() {
			if n, err := io.CopyN(io.Discard, c, size); err != nil {
				t.Errorf("%d bytes of an answer: %v", n, err)
			}
		})
	}
	clients.Wait()
	waitFor(t, func() bool { return s.memory.used.Load() == 0 })
}

// TestShutdownWhileMemoryIsAwaited: connections that wait for memory do not delay the
// shutdown.
func TestShutdownWhileMemoryIsAwaited(t *testing.T) {
	s, address := startTCP(t, Config{MaxMemory: 1 << 20}, newTestHandler())
	for range 3 {
		c := dialTCP(t, address)
		go func() { _, _ = c.Write(lengthOnly(3<<20, make([]byte, 2<<20)...)) }()
	}
	waitFor(t, s.memory.contended)
	begin := time.Now()
	s.Shutdown(time.Minute)
	if took := time.Since(begin); took > 30*time.Second || s.ConnectionCount() != 0 {
		t.Errorf("%d connections after a shutdown of %v", s.ConnectionCount(), took)
	}
	if n := s.memory.used.Load(); n != 0 {
		t.Errorf("%d bytes are counted without connections", n)
	}
}

// TestCrowdMakesRoom: when there are no descriptors left, connections that have never sent
// anything are closed first, then those that have been idle longest. Active ones stay open.
func TestCrowdMakesRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		_, l, busy := startPipe(t, Config{MaxOpen: 4}, h)
		mustWrite(t, busy, frame(keyBlock, 1))
		idle := l.dial()
		mustWrite(t, idle, frame(keyEcho, 1))
		readAnswer(t, idle)
		silent := []net.Conn{l.dial(), nil}
		time.Sleep(10 * time.Millisecond) // of two connections of the same age, either may be closed first
		silent[1] = l.dial()
		synctest.Wait()
		mustBeClosed(t, l.dial()) // all are active or new
		time.Sleep(2 * time.Second)
		works := func(c net.Conn) {
			t.Helper()
			mustWrite(t, c, frame(keyEcho, 2))
			readAnswer(t, c)
		}
		works(l.dial())
		mustBeClosed(t, silent[0])
		works(l.dial())
		mustBeClosed(t, silent[1])
		works(idle)
		time.Sleep(11 * time.Second)
		works(l.dial())
		close(h.unblock)
		readAnswer(t, busy)
	})
}

// TestLimitsOfListeners: each listener has its own limit, and the one for brokers may exceed
// the common limit.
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
			readAnswer(t, c)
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
