package api

import (
	"errors"

	"github.com/brolga-io/brolga/internal/wire"
)

// rejection is an error code with a message.
type rejection struct {
	code    wire.ErrorCode
	message string
}

// Error implements error.
func (r *rejection) Error() string { return r.message }

// Unwrap lets errorCode find the code.
func (r *rejection) Unwrap() error { return r.code }

func reject(code wire.ErrorCode, message string) error {
	return &rejection{code: code, message: message}
}

// controllerError returns the code and message for an error that fails a whole request to the controller.
func controllerError(err error) (wire.ErrorCode, *string) {
	code := wire.NotController
	var known wire.ErrorCode
	if errors.As(err, &known) {
		code = known
	}
	message := err.Error()
	return code, &message
}
