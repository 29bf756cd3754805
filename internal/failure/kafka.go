package failure

import (
	"cmp"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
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
	return Rejection{kerr.TypedErrorForCode(code), *cmp.Or(message, new(""))}
}

// WithMessage returns the Rejection for an error code and a message that kadm has returned separately. It keeps any other error.
func WithMessage(err error, message string) error {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return Rejection{code, message}
	}
	return err
}
