package connection

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// dialOptions returns the options for new connections: TLS if secure returns settings, and the socket buffer sizes from the
// properties. Sizes that are not set are left to the operating system, which performs better than Java's fixed
// defaults. If wrap is not nil, it wraps the dialer.
func dialOptions(props Props, secure func() *auth.TLS, wrap func(dialFunc) dialFunc) ([]kgo.Opt, error) {
	numbers := Numbers{Props: props}
	receive := numbers.Int("receive.buffer.bytes", -1, -1)
	send := numbers.Int("send.buffer.bytes", -1, -1)

	switch {
	case numbers.Err != nil:
		return nil, numbers.Err
	case receive < 0 && send < 0 && wrap == nil && secure() == nil:
		return nil, nil
	}

	dialer := &bufferedDialer{receiveBytes: int(receive), sendBytes: int(send), secure: secure}
	if wrap == nil {
		return []kgo.Opt{kgo.Dialer(dialer.dial)}, nil
	}
	return []kgo.Opt{kgo.Dialer(wrap(dialer.dial))}, nil
}

// bufferedDialer connects with the given socket buffer sizes. Negative sizes leave the choice
// to the system.
type bufferedDialer struct {
	receiveBytes, sendBytes int
	secure                  func() *auth.TLS
}

func (d *bufferedDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: requestTimeout}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}

	// If the system rejects a size, the connection still works, only slower.
	if tcp, ok := conn.(*net.TCPConn); ok && d.receiveBytes > 0 {
		_ = tcp.SetReadBuffer(d.receiveBytes)
	}
	if tcp, ok := conn.(*net.TCPConn); ok && d.sendBytes > 0 {
		_ = tcp.SetWriteBuffer(d.sendBytes)
	}

	settings := d.secure()
	if settings == nil {
		return conn, nil
	}

	host, _, err := net.SplitHostPort(address)
	if err != nil {
		conn.Close()
		return nil, err
	}
	secure := tls.Client(conn, settings.Client(host))
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, handshakeError(err)
	}
	return secure, nil
}

// handshakeError converts a failed TLS handshake to Java's SslAuthenticationException. Network errors are returned
// unchanged, so that they are retried.
func handshakeError(err error) error {
	var network net.Error
	if errors.Is(err, io.EOF) || (errors.As(err, &network) && !isAlert(err)) {
		return err
	}
	return &java.Exception{Class: java.ErrorsPackage + "SslAuthenticationException", Text: "SSL handshake failed: " + err.Error(), Cause: err}
}

// isAlert reports whether err is a TLS alert from the broker, which Go wraps in a network error.
func isAlert(err error) bool {
	var alert tls.AlertError
	return errors.As(err, &alert) || strings.Contains(err.Error(), "remote error: tls:")
}
