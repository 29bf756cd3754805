package server

import (
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func limitedTo(bytes int64) *memory.Accounts {
	return memory.New(memory.Limits{Total: func() int64 { return bytes }})
}

func (s *Server) contended() bool {
	_, waiting := s.cfg.Accounts.Contention()
	return waiting
}

// listenAs adds a listener whose clients are authenticated as a user.
func (s *Server) listenAs(user string) *pipeListener {
	l := newPipeListener()
	s.ServeSecured(user, l, Security{preset: new(auth.User(user))})
	return l
}

// TestRequestsHaveBoundedMemory opens many connections that each send the start of a huge request and then stall. They
// must stay within the memory limit, other connections must be served, and large requests must complete once the
// stalled connections are closed.
func TestRequestsHaveBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const most, size, part = 4 << 20, 2 << 20, 750_000
		s, l, small := startPipe(t, Config{Accounts: limitedTo(most)}, newTestHandler())
		for range 20 {
			c := l.dial()
			go func() { _, _ = c.Write(lengthOnly(size, make([]byte, part)...)) }()
		}
		synctest.Wait()
		if !s.contended() {
			t.Fatal("no connection is waiting for memory")
		}
		if used := s.cfg.Accounts.Used(); used > most+2*size { // one request may exceed the limit
			t.Errorf("%d bytes are held, of %d", used, most)
		}
		mustWrite(t, small, frame(keyEcho+10, 1))
		mustBeClosed(t, small) // the handler closes the connection on an unknown API key

		large := l.dial()
		mustWrite(t, large, frame(keyEcho, 2, make([]byte, size-12)...))
		readResponse(t, large)
	})
}

// TestResponsesHaveBoundedMemory verifies that clients that request large responses without reading them stay within the
// memory limit, and are closed in favor of a client that reads.
func TestResponsesHaveBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const most, size = 4 << 20, 2 << 20
		s, l, reader := startPipe(t, Config{Accounts: limitedTo(most)}, newTestHandler())
		request := frame(keyEcho, 1, make([]byte, size-12)...)
		for range 6 {
			c := l.dial()
			go func() { _, _ = c.Write(request) }()
			synctest.Wait()
		}
		synctest.Wait()
		if !s.contended() {
			t.Fatal("no connection is waiting for memory")
		}
		if used := s.cfg.Accounts.Used(); used > most+2*size {
			t.Errorf("%d bytes are held, of %d", used, most)
		}
		// A response without a reservation is dropped if another connection happens to have the user's overdraft.
		mustWrite(t, reader, frame(keyCharge, 1, make([]byte, size-12)...))
		if _, body := readResponse(t, reader); len(body) != size-12 {
			t.Errorf("response of %d bytes", len(body))
		}
	})
}

// TestUserDoesNotDelayOthers verifies that one user's incomplete requests and unread responses neither delay another user nor get
// that user's slow connections closed.
func TestUserDoesNotDelayOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 2 << 20
		s, _, _ := startPipe(t, Config{Accounts: limitedTo(16 << 20)}, newTestHandler())
		mallory, bob := s.listenAs("mallory"), s.listenAs("bob")
		request := frame(keyEcho, 1, make([]byte, size-12)...)
		slow := bob.dial()
		mustWrite(t, slow, request[:size/2])
		for i := range 30 {
			c := mallory.dial()
			go func() { _, _ = c.Write(request[:size-i%2]) }()
		}
		synctest.Wait()
		begin, c := time.Now(), bob.dial()
		for range 5 {
			mustWrite(t, c, request)
			readResponse(t, c)
		}
		if waited := time.Since(begin); waited > 0 || !s.contended() {
			t.Errorf("the other user waited for %v; contended: %v", waited, s.contended())
		}
		time.Sleep(10 * time.Second)
		mustWrite(t, slow, request[size/2:])
		readResponse(t, slow)
		if u := s.cfg.Accounts.Usage(); u.Rejections == 0 || u.Largest != "User:mallory" {
			t.Errorf("the usage is %+v", u)
		}
	})
}

// TestTrickleIsNotProgress verifies that a client cannot keep its memory by sending a byte now and then.
func TestTrickleIsNotProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, l, waiting := startPipe(t, Config{Accounts: limitedTo(1 << 20)}, newTestHandler())
		request := frame(keyEcho, 1, make([]byte, 2<<20)...)
		trickling := l.dial()
		mustWrite(t, trickling, request[:100_000])
		go func() {
			for err := error(nil); err == nil; time.Sleep(500 * time.Millisecond) {
				_, err = trickling.Write([]byte{0})
			}
		}()
		begin := time.Now()
		mustWrite(t, waiting, request)
		readResponse(t, waiting)
		if waited := time.Since(begin); waited < 3*time.Second || waited > 7*time.Second {
			t.Errorf("waited for %v, want 3 to 7 s", waited)
		}
		if n := s.ConnectionCount(); n != 1 {
			t.Errorf("%d connections are open, want 1", n)
		}
		time.Sleep(time.Second)
	})
}

// TestNodesAreNotCharged verifies that another node is served while clients with its principal and host have exhausted their account.
func TestNodesAreNotCharged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, l, _ := startPipe(t, Config{Accounts: limitedTo(10 * plainConnBytes)}, newTestHandler())
		clients := newPipeListener()
		s.Serve("CLIENTS", clients)
		request := func(clientID string, size int) []byte {
			return frame(keyEcho, 1, append(append([]byte{0, byte(len(clientID))}, clientID...), make([]byte, size)...)...)
		}
		synctest.Wait()
		s.cfg.Accounts.Open(memory.Owner{}, nil).Add(10 * plainConnBytes)
		for listener, clientID := range map[*pipeListener]string{l: "app", clients: wire.NodeClientPrefix + "impostor"} {
			c := listener.dial()
			mustWrite(t, c, request(clientID, 0))
			mustBeClosed(t, c)
		}
		for range 2 * maxUnadmitted {
			l.dial() // and send nothing
		}
		synctest.Wait()
		before := s.cfg.Accounts.Used()
		for range 3 {
			mustWrite(t, l.dial(), request(wire.NodeClientPrefix+"2-fetcher", 1<<20)) // the response stays unread
		}
		synctest.Wait()
		if u := s.cfg.Accounts.Usage(); u.Used != before || u.Rejections < 2 {
			t.Errorf("the usage is %+v, and was %d before", u, before)
		}
	})
}

// TestMemoryLimitDoesNotDeadlock verifies that all requests complete even if partial requests hold all the memory.
func TestMemoryLimitDoesNotDeadlock(t *testing.T) {
	const size = 2 << 20
	s, address := startTCP(t, Config{Accounts: limitedTo(size), ReceiveBufferBytes: 256 << 10}, newTestHandler())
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
	waittest.Until(t, "the memory is released", func() bool { return s.cfg.Accounts.Used() == 8*plainConnBytes })
}

// TestShutdownWhileMemoryIsAwaited verifies that connections waiting for memory do not delay shutdown.
func TestShutdownWhileMemoryIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{Accounts: limitedTo(1 << 20), FirstRequestTimeout: time.Hour, WriteTimeout: time.Hour}
		s, _, c := startPipe(t, cfg, newTestHandler())
		synctest.Wait()

		// Two other users hold the overdrafts. The shutdown does not free those, so it has to cancel the wait.
		const overdraft = 1 << 20
		for _, user := range []string{"User:a", "User:b"} {
			if err := cfg.Accounts.Open(memory.Owner{Principal: user}, nil).Acquire(overdraft); err != nil {
				t.Fatal(err)
			}
		}
		go func() { _, _ = c.Write(lengthOnly(3<<20, make([]byte, 2<<20)...)) }()
		synctest.Wait()
		if !s.contended() {
			t.Fatal("no connection waits for memory")
		}

		begin := time.Now()
		s.Shutdown(time.Minute)
		if took := time.Since(begin); took > time.Second {
			t.Errorf("the shutdown took %v", took)
		}
		if n := s.ConnectionCount(); n != 0 {
			t.Errorf("%d connections are left", n)
		}
		if n := cfg.Accounts.Used() - 2*overdraft; n != 0 {
			t.Errorf("%d bytes are counted without connections", n)
		}
	})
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
