package failure

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// Rejection is an error code in a response.
type Rejection struct {
	Code *kerr.Error
	// Message is the broker's explanation, and may be empty.
	Message string
}

func (r Rejection) Error() string {
	return cmp.Or(r.Message, r.Code.Description) + " (" + r.Code.Message + ")"
}

func (r Rejection) Unwrap() error { return r.Code }

// BrokerError returns the Rejection for an error code and its message, or nil for code 0.
func BrokerError(code int16, message *string) error {
	if code == 0 {
		return nil
	}
	return Rejection{Code: kerr.TypedErrorForCode(code), Message: *cmp.Or(message, new(""))}
}

// WithMessage returns the Rejection for an error code and a message that kadm has returned separately. It keeps any other error.
func WithMessage(err error, message string) error {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return Rejection{Code: code, Message: message}
	}
	return err
}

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

// connectionProblem explains why a connection failed.
func connectionProblem(err error) string {
	var dns *net.DNSError
	var op *net.OpError
	switch {
	case errors.As(err, &dns):
		return "cannot resolve host " + wording.Clip(dns.Name, 100) + "."
	case errors.As(err, &op) && op.Addr != nil:
		return "cannot connect to " + op.Addr.String() + " (" + op.Err.Error() + ")."
	case BrokerLost(err) && !errors.As(err, new(*kgo.ErrFirstReadEOF)):
		return "the connection to a broker was lost."
	}
	return wording.Clip(err.Error(), 200)
}

// Reasons why a read of records does not advance.
var (
	// ErrStalled indicates that the leader has not returned records that should exist.
	ErrStalled = errors.New("the broker returned no records; the object store may be slow or unavailable")
	// ErrThrottled indicates that the leader has withheld the records because of a quota.
	ErrThrottled = errors.New("the broker is throttling this client because of a quota")
)

// ReadError is the failure to read at an offset.
type ReadError struct {
	Offset int64
	Err    error
}

func (e *ReadError) Error() string {
	return fmt.Sprintf("failed to read at offset %d: %v", e.Offset, e.Err)
}

func (e *ReadError) Unwrap() error { return e.Err }

// BrokerLost reports whether a franz-go request failed because its connection broke or its broker has left the metadata.
func BrokerLost(err error) bool {
	return kgo.IsRetryableBrokerErr(err) || strings.HasSuffix(err.Error(), "unknown broker") // the library does not export this error
}
