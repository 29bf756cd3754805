package wire

import "fmt"

// Error is an error code with a message that describes the specific cause.
type Error struct {
	Code    ErrorCode
	Message string
}

// Errorf returns an *Error with a formatted message.
func Errorf(code ErrorCode, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the error code.
func (e *Error) Unwrap() error { return e.Code }

// Err returns the *Error in a response, or nil if the operation succeeded.
func (m *DocumentResponse) Err() error {
	switch {
	case m.ErrorCode == None:
		return nil
	case m.ErrorMessage == nil:
		return &Error{Code: m.ErrorCode, Message: m.ErrorCode.Error()}
	}
	return &Error{Code: m.ErrorCode, Message: *m.ErrorMessage}
}
