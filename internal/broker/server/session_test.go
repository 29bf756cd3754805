package server

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// startTLS is like startTCP with a TLS listener. dial opens a connection to it.
func startTLS(t *testing.T, cfg Config, h Handler) (s *Server, dial func() *tls.Conn) {
	t.Helper()
	stores := map[string]string{
		"ssl.keystore.location": "../../model/auth/testdata/node.jks", "ssl.keystore.password": "secret", "ssl.key.password": "other1",
		"ssl.truststore.location": "../../model/auth/testdata/trust.pem",
	}
	both, err := auth.LoadTLS(func(key string) (string, bool) { v, ok := stores[key]; return v, ok }, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	conf, err := both.Server()
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s = New(cfg, h)
	s.ServeSecured("TLS", l, Security{TLS: func() *tls.Config { return conf }})
	t.Cleanup(func() { s.Shutdown(time.Second) })
	return s, func() *tls.Conn {
		t.Helper()
		c, err := tls.Dial("tcp", l.Addr().String(), both.Client("127.0.0.1"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
}

// TestTLS sends requests of various sizes over TLS, whole and byte by byte, and checks responses that include file
// data.
func TestTLS(t *testing.T) {
	f, content := testFile(t, 5<<20)
	h := newTestHandler()
	h.file, h.fileTail = &fileRange{f: f, n: len(content), real: true}, []byte("tail")
	s, dial := startTLS(t, Config{MaxRequestBytes: 40 << 20}, h)
	c := dial()
	for _, n := range []int{0, 1, 100, readBufBytes, 5<<20 + 1} {
		body := bytes.Repeat([]byte{byte(n)}, n)
		sent := make(chan error, 1)
		go func() {
			_, err := c.Write(frame(keyEcho, int32(n), body...))
			sent <- err
		}()
		id, got := readResponse(t, c)
		if id != int32(n) {
			t.Fatalf("echo of %d bytes: the correlation ID is %d, want %d", n, id, n)
		}
		if !bytes.Equal(got, body) {
			t.Fatalf("echo of %d bytes: the response of %d bytes differs from the request", n, len(got))
		}
		if err := <-sent; err != nil {
			t.Fatalf("sending %d bytes: %v", n, err)
		}
	}
	several := frame(keyStaged, 1, stageOK)
	several = append(several, frame(keyEcho, 2, []byte("hello")...)...)
	for i := range several {
		mustWrite(t, c, several[i:i+1])
	}
	for want := range int32(2) {
		if id, _ := readResponse(t, c); id != want+1 {
			t.Errorf("answer %d, want %d", id, want+1)
		}
	}
	mustWrite(t, c, frame(keyFile, 3))
	if _, body := readResponse(t, c); !bytes.Equal(body[:len(content)], content) || string(body[len(content):]) != "tail" {
		t.Error("file content was altered in transit")
	}
	c.Close()
	waittest.Until(t, "all connections are closed", func() bool { return s.ConnectionCount() == 0 })
}

// TestIncompleteHandshakeTimesOut verifies that a client that does not complete its handshake is disconnected.
func TestIncompleteHandshakeTimesOut(t *testing.T) {
	s, _ := startTLS(t, Config{FirstRequestTimeout: 100 * time.Millisecond}, newTestHandler())
	c := dialTCP(t, s.listeners[0].Addr().String())
	mustWrite(t, c, []byte("\x16\x03\x01\x00\xff"))
	mustBeClosed(t, c)
	waittest.Until(t, "all connections are closed", func() bool { return s.ConnectionCount() == 0 })
}

// TestResetDuringHandshakeLeaksNothing verifies that connections reset during the handshake leak no resources and do
// not affect other clients.
func TestResetDuringHandshakeLeaksNothing(t *testing.T) {
	s, dial := startTLS(t, Config{}, newTestHandler())
	before := runtime.NumGoroutine()
	for i := range 300 {
		c := dialTCP(t, s.listeners[0].Addr().String())
		mustWrite(t, c, []byte("\x16\x03\x01\x00\xff\x01\x00\x00")[:i%9])
		if err := errors.Join(c.(*net.TCPConn).SetLinger(0), c.Close()); err != nil {
			t.Fatal(err)
		}
	}
	c := dial()
	mustWrite(t, c, frame(keyEcho, 1))
	readResponse(t, c)
	waittest.Until(t, "one connection is open", func() bool { return s.ConnectionCount() == 1 && runtime.NumGoroutine() <= before+10 })
}

// TestIdleTLSConnectionMemory verifies that an idle TLS connection uses at most 60 KiB. The client's end, which is in the same
// process, uses about the same amount.
func TestIdleTLSConnectionMemory(t *testing.T) {
	s, dial := startTLS(t, Config{}, newTestHandler())
	const n = 300
	before := heapInUse()
	for i := range n {
		c := dial()
		mustWrite(t, c, frame(keyEcho, int32(i), make([]byte, 1000)...))
		readResponse(t, c)
	}
	waittest.Until(t, "all connections are open", func() bool { return s.ConnectionCount() == n })
	if both := (heapInUse() - before) / n; both > 2*60<<10 {
		t.Errorf("%d bytes per idle connection, both ends", both)
	} else {
		t.Logf("%d bytes per idle connection, both ends", both)
	}
}
