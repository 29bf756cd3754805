package peer

import (
	"crypto/x509"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

var (
	// ErrClosed indicates that the connection was closed locally.
	ErrClosed = errors.New("the connection is closed")
	// ErrNoAddress means that the node's address is currently unknown.
	ErrNoAddress = errors.New("the node's address is unknown")
	// ErrConnect means that a dial failed; nothing was sent.
	ErrConnect = errors.New("failed to connect")
	// ErrSize means that a response is larger than MaxResponseBytes, or too short to be one.
	ErrSize = errors.New("out of range")
	// errResponse means that a response violates the protocol.
	errResponse = errors.New("invalid response")
)

// Dial opens a connection to host:port. If nothing is listening there, the error must wrap syscall.ECONNREFUSED.
type Dial func(address string, timeout time.Duration) (net.Conn, error)

// DialTCP is the default Dial, which opens a TCP connection.
func DialTCP(address string, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", address, timeout)
}

// Default values for Options.
const (
	DefaultConnectTimeout   = 2 * time.Second
	DefaultRequestTimeout   = 5 * time.Second
	DefaultMinBackoff       = 50 * time.Millisecond
	DefaultMaxBackoff       = time.Second
	DefaultMaxResponseBytes = 100 << 20
)

// Options configures a Conn or a Pipe. Zero fields have defaults.
type Options struct {
	// ClientID identifies this node in the peer's logs.
	ClientID string
	// Dial is DialTCP by default.
	Dial Dial
	// ConnectTimeout limits a dial. RequestTimeout limits the time without progress while waiting for a response, so a
	// response that keeps arriving can take arbitrarily long. Both are extended on high-latency links.
	ConnectTimeout, RequestTimeout time.Duration
	// MinBackoff and MaxBackoff bound the delay after a failed dial.
	MinBackoff, MaxBackoff time.Duration
	// MaxResponseBytes limits the size of a response.
	MaxResponseBytes int
	// Charge, if not nil, can reject a response to a Conn while it is decoded. See wire.Reader.ChargeElements.
	Charge func(elements int) error
	// Buffer, if not nil, provides the memory for each response to a Conn that exceeds a few kilobytes. It may block. The Conn does
	// not retain the memory, but the decoded response refers to it.
	Buffer func(size int) ([]byte, error)
	// SoftwareName is sent in ApiVersions. By default, it identifies a node of the peer's cluster.
	SoftwareName string
	// Repeatable indicates that all requests are safe to retry. A Conn then skips the system call that checks, before
	// each request, whether the peer has closed the connection.
	Repeatable bool
	// Negotiate makes a Conn query each node's supported versions with ApiVersions, because nodes run different
	// releases during an upgrade.
	Negotiate bool
	// OnLost, if not nil, is called when the peer closes or resets an open connection. It is not called after a
	// timeout.
	OnLost func(err error)
}

func (o Options) withDefaults() Options {
	if o.Dial == nil {
		o.Dial = DialTCP
	}
	o.ConnectTimeout = orElse(o.ConnectTimeout, DefaultConnectTimeout)
	o.RequestTimeout = orElse(o.RequestTimeout, DefaultRequestTimeout)
	o.MinBackoff = orElse(o.MinBackoff, DefaultMinBackoff)
	o.MaxBackoff = orElse(o.MaxBackoff, DefaultMaxBackoff)
	if o.MaxResponseBytes == 0 {
		o.MaxResponseBytes = DefaultMaxResponseBytes
	}
	return o
}

func orElse(d, other time.Duration) time.Duration {
	if d == 0 {
		return other
	}
	return d
}

// Refused reports whether a dial failed with ECONNREFUSED. This implies that the process is dead, because a frozen
// process would still accept connections.
func Refused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

// RejectionTimeout is a ConnectTimeout that reveals a failed login, to which a node responds up to a second late.
const RejectionTimeout = 3 * time.Second

// Rejected reports whether the peer is running, but one side did not accept the other's credentials or certificate.
func Rejected(err error) bool {
	if errors.Is(err, ErrLogin) || errors.Is(err, wire.ClusterAuthorizationFailed) {
		return true
	}
	if errors.As(err, new(x509.HostnameError)) || errors.As(err, new(x509.UnknownAuthorityError)) ||
		errors.As(err, new(x509.CertificateInvalidError)) {
		return true // this node has rejected the peer's certificate
	}

	var alert *net.OpError // crypto/tls does not export the type of a received alert
	return errors.As(err, &alert) && alert.Op == "remote error"
}

// NotSent reports whether a failed request was definitely not sent.
func NotSent(err error) bool { return errors.Is(err, ErrConnect) || errors.Is(err, ErrNoAddress) }

// lost reports whether err indicates that the peer closed or reset the connection.
func lost(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, io.ErrClosedPipe)
}
