package connection

import (
	"io"
	"log"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/auth"
)

func TestDialOptions(t *testing.T) {
	plainly := &auth.TLS{}
	for _, c := range []struct {
		props Props
		tls   *auth.TLS
		want  int
		wrong string
	}{
		{Props{}, nil, 0, ""},
		{Props{"receive.buffer.bytes": "-1"}, nil, 0, ""},
		{Props{"receive.buffer.bytes": "1024"}, nil, 1, ""},
		{Props{}, plainly, 1, ""},
		{Props{"send.buffer.bytes": "1024"}, plainly, 1, ""},
		{Props{"send.buffer.bytes": "-2"}, nil, 0, "Invalid value -2 for configuration send.buffer.bytes: Value must be at least -1"},
		{Props{"receive.buffer.bytes": "big"}, nil, 0, "Invalid value big for configuration receive.buffer.bytes: Not a number of type INT"},
	} {
		opts, err := dialOptions(c.props, func() *auth.TLS { return c.tls }, nil)
		got := ""
		if err != nil {
			got = err.Error()
		}
		if len(opts) != c.want || got != c.wrong {
			t.Errorf("%v: %d options, %q", c.props, len(opts), got)
		}
	}
}

// TestBufferedDialer verifies the socket buffer sizes. Linux doubles the requested size.
func TestBufferedDialer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	d := &bufferedDialer{receiveBytes: 20000, sendBytes: -1, secure: func() *auth.TLS { return nil }}
	conn, err := d.dial(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var size int
	var failed error
	if err := raw.Control(func(fd uintptr) {
		size, failed = unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF)
	}); err != nil || failed != nil {
		t.Fatal(err, failed)
	}
	if size != 40000 {
		t.Errorf("the receive buffer has %d bytes, want 40000", size)
	}
}

// TestUntrustedCertificate verifies that a certificate error is reported as such, not as an unavailable broker.
func TestUntrustedCertificate(t *testing.T) {
	broker := httptest.NewUnstartedServer(nil)
	broker.Config.ErrorLog = log.New(io.Discard, "", 0)
	broker.StartTLS()
	defer broker.Close()
	d := &bufferedDialer{secure: func() *auth.TLS { return &auth.TLS{} }}
	_, err := d.dial(t.Context(), "tcp", broker.Listener.Addr().String())
	if java.ExceptionClass(err) != java.ErrorsPackage+"SslAuthenticationException" ||
		!strings.Contains(err.Error(), "SSL handshake failed: x509: certificate signed by unknown authority") {
		t.Errorf("%v", err)
	}
	broker.Close()
	if _, err := d.dial(t.Context(), "tcp", broker.Listener.Addr().String()); err == nil ||
		java.ExceptionClass(err) == java.ErrorsPackage+"SslAuthenticationException" {
		t.Errorf("no broker: %v", err)
	}
}
