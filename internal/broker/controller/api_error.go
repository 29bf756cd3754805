package controller

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// apiError is the error code and message for a request or one of its items. A nil *apiError means success.
type apiError struct {
	code wire.ErrorCode
	text *string
}

// reject returns an apiError with a formatted message for the client.
func reject(code wire.ErrorCode, format string, args ...any) *apiError {
	text := fmt.Sprintf(format, args...)
	return &apiError{code, &text}
}

// rejectWithoutMessage returns an apiError with a null message, for cases in which Kafka sends none.
func rejectWithoutMessage(code wire.ErrorCode) *apiError { return &apiError{code: code} }

// rejectWithDefaultMessage returns an apiError with the code's default message.
func rejectWithDefaultMessage(code wire.ErrorCode) *apiError { return reject(code, "%s", code.Error()) }

// codeAndMessage returns the code and the message for a response.
func (f *apiError) codeAndMessage() (wire.ErrorCode, *string) {
	if f == nil {
		return wire.None, nil
	}
	return f.code, f.text
}

// codeOf returns the error code, or wire.None for a nil error.
func (f *apiError) codeOf() wire.ErrorCode {
	code, _ := f.codeAndMessage()
	return code
}

// requestError wraps a shard error, which fails the whole request, with the corresponding error code. A *wire.Error is a
// decision's own rejection, and already has one.
func requestError(err error) error {
	switch _, rejected := errors.AsType[*wire.Error](err); {
	case err == nil, rejected:
		return err
	case errors.Is(err, shard.ErrUnknownOutcome):
		// The records may still be committed, so return a retriable error.
		return fmt.Errorf("%w: %w", wire.RequestTimedOut, err)
	case errors.Is(err, shard.ErrTooLarge):
		return &batchTooLarge{err}
	case errors.Is(err, shard.ErrStorage):
		return fmt.Errorf("%w: %w", wire.KafkaStorageError, err)
	}
	return fmt.Errorf("%w: %w", wire.NotController, err)
}

// batchTooLarge is the non-retriable error for a request whose changes do not fit into one batch of the metadata log.
type batchTooLarge struct{ err error }

func (o *batchTooLarge) Error() string {
	return "The request makes too many changes; split it into smaller requests: " + o.err.Error() + "."
}

func (o *batchTooLarge) Unwrap() []error { return []error{wire.PolicyViolation, o.err} }
