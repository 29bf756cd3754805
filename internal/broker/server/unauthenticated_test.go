package server

import (
	"crypto/tls"
	"encoding/binary"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// loginHandler authenticates every client on its first request.
type loginHandler struct{ *testHandler }

func (h loginHandler) Serve(c *Conn, frame []byte, out *Response) error {
	if !c.HasValidSession() {
		c.LoggedIn(auth.User("a"), 0)
	}
	return h.testHandler.Serve(c, frame, out)
}

// startLogins starts a server with a listener that requires authentication, with or without TLS.
func startLogins(t *testing.T, secured bool) (*Server, string) {
	t.Helper()
	security := Security{RequiresSASL: true}
	if secured {
		stores := map[string]string{
			"ssl.keystore.location": "../../model/auth/testdata/node.jks", "ssl.keystore.password": "secret", "ssl.key.password": "other1",
		}
		both, err := auth.LoadTLS(func(key string) (string, bool) { v, ok := stores[key]; return v, ok }, os.ReadFile)
		if err != nil {
			t.Fatal(err)
		}
		conf, err := both.Server()
		if err != nil {
			t.Fatal(err)
		}
		security.TLS = func() *tls.Config { return conf }
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := New(Config{}, loginHandler{newTestHandler()})
	s.ServeSecured("LOGINS", l, security)
	t.Cleanup(func() { s.Shutdown(time.Second) })
	return s, l.Addr().String()
}

// maxTestConns returns the number of connections that a test can open, up to 10,000.
func maxTestConns(t *testing.T) int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	n := min(10_000, int(min(limit.Cur, 1<<20))-3*maxUnauthConns)
	if n < 2*maxUnauthConns {
		t.Skipf("file descriptor limit %d is too low", limit.Cur)
	}
	return n
}

// TestUnauthenticatedConnectionsDoNotLockOutClients verifies that 10,000 connections that never authenticate do not lock out other clients,
// and use at most 64 MiB regardless of what they send.
func TestUnauthenticatedConnectionsDoNotLockOutClients(t *testing.T) {
	n := maxTestConns(t)
	part := frame(keyEcho, 1, make([]byte, 60_000)...)[:40_000]
	// a TLS record with the start of a long ClientHello
	hello := append([]byte{22, 3, 1, 0x40, 0, 1, 0, 0xf0, 0}, make([]byte, 0x4000-4)...)
	hello = append(hello, hello[:5]...)
	for _, kind := range []struct {
		name    string
		secured bool
		count   int
		sends   []byte
	}{
		{"silent", false, n, nil},
		{"partial requests", false, 2 * maxUnauthConns, part},
		{"silent with TLS", true, 3 * maxUnauthConns, nil},
		{"partial handshakes", true, 2 * maxUnauthConns, hello},
	} {
		t.Run(kind.name, func(t *testing.T) {
			s, addr := startLogins(t, kind.secured)
			before := heapInUse()
			var longest time.Duration
			for i := range kind.count {
				c, err := net.Dial("tcp", addr)
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				_, _ = c.Write(kind.sends) // fails if the server has closed the connection
				if i%(kind.count/4) == kind.count/4-1 {
					began := time.Now()
					logIn(t, addr, kind.secured)
					longest = max(longest, time.Since(began))
				}
			}
			waittest.Until(t, "the excess connections are closed", func() bool { return s.ConnectionCount() <= maxUnauthConns+4 })
			held := heapInUse() - before
			t.Logf("%d connections hold %d KiB, both ends; a login takes at most %v", kind.count, held>>10, longest)
			if held > 64<<20 {
				t.Errorf("connections hold %d MiB", held>>20)
			}
		})
	}
}

// logIn connects, authenticates and stays connected.
func logIn(t *testing.T, addr string, secured bool) {
	t.Helper()
	c := dialTCP(t, addr)
	if secured {
		c = tls.Client(c, &tls.Config{InsecureSkipVerify: true})
	}
	mustWrite(t, c, frame(keyEcho, 7, 1, 2, 3))
	if id, body := readResponse(t, c); id != 7 || len(body) != 3 {
		t.Fatalf("response %d has %d bytes", id, len(body))
	}
}

// TestLargeLoginsAreLimited verifies that announced lengths take no memory, and that large tokens from many clients are
// not buffered at the same time.
func TestLargeLoginsAreLimited(t *testing.T) {
	s, addr := startLogins(t, false)
	token := frame(keyEcho, 1, make([]byte, 500_000)...)
	for range 200 {
		_, _ = dialTCP(t, addr).Write(token[:len(token)-1]) // fails if the server has closed the connection
	}
	if used := s.loginMemory.Used(); used > loginMemoryBytes+1<<20 {
		t.Errorf("%d bytes are held", used)
	}
	logIn(t, addr, false)
	waittest.Until(t, "the memory is released", func() bool { return s.loginMemory.Used() <= loginMemoryBytes })
	tooLong := dialTCP(t, addr)
	mustWrite(t, tooLong, binary.BigEndian.AppendUint32(nil, defaultLoginBytes+1))
	mustBeClosed(t, tooLong)
}
