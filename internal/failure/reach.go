package failure

import (
	"errors"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/wording"
)

// Unreachable reports whether err is a connection error.
func Unreachable(err error) bool {
	var network net.Error
	var op *net.OpError
	return errors.As(err, &network) || errors.As(err, &op) || errors.Is(err, kgo.ErrClientClosed) || BrokerLost(err) ||
		strings.Contains(err.Error(), "unable to dial") || strings.Contains(err.Error(), "broker closed")
}

// Unsupported reports whether err means that the brokers do not support a request. It matches the message, because the
// client library does not export these errors.
func Unsupported(err error) bool {
	text := err.Error()
	return strings.Contains(text, "broker is too old") || strings.Contains(text, "request key is unknown")
}

// reachProblem explains why a connection failed.
func reachProblem(err error) string {
	var dns *net.DNSError
	var op *net.OpError
	switch {
	case errors.As(err, &dns):
		return "cannot resolve host " + wording.Clip(dns.Name, 100) + "."
	case errors.As(err, &op) && op.Addr != nil && op.Op == "read" && op.Timeout():
		return op.Addr.String() + " did not respond in time."
	case errors.As(err, &op) && op.Addr != nil:
		return "cannot connect to " + op.Addr.String() + " (" + op.Err.Error() + ")."
	case BrokerLost(err) && !errors.As(err, new(*kgo.ErrFirstReadEOF)):
		return "the connection to a broker was lost."
	}
	return wording.Clip(err.Error(), 200)
}
