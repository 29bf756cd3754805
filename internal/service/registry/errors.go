package registry

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/service/registry/topiclog"
)

// Error codes, from Confluent's class Errors. The first three digits are the HTTP status.
const (
	codeUnauthenticated       = 40101
	codeForbidden             = 40301
	codeSubjectNotFound       = 40401
	codeVersionNotFound       = 40402
	codeSchemaNotFound        = 40403
	codeSubjectSoftDeleted    = 40404
	codeSubjectNotSoftDeleted = 40405
	codeVersionSoftDeleted    = 40406
	codeVersionNotSoftDeleted = 40407
	codeConfigNotFound        = 40408
	codeModeNotFound          = 40409
	codeIncompatible          = 409 // as documented, and as franz-go expects; Confluent's newest releases send 40901
	codeInvalidSchema         = 42201
	codeInvalidVersion        = 42202
	codeInvalidLevel          = 42203
	codeInvalidMode           = 42204
	codeNotPermitted          = 42205
	codeReferenceExists       = 42206
	codeInvalidSubject        = 42208
	codeTooLarge              = 42209
	codeInvalidRuleSet        = 42210
	codeContextNotEmpty       = 42211
	codeStoreError            = 50001
	codeTimeout               = 50002
)

// apiError is the body of an error response.
type apiError struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

func (e *apiError) Error() string { return e.Message }

// status returns the HTTP status: the code itself, or the first three digits of a five-digit code.
func (e *apiError) status() int {
	if e.Code >= 1000 {
		return e.Code / 100
	}
	return e.Code
}

// fail returns an apiError. code is one of the constants above, or an HTTP status.
func fail(code int, format string, args ...any) error {
	return &apiError{code, fmt.Sprintf(format, args...)}
}

// statusError returns an error that has no code of its own.
func statusError(status int) error {
	return fail(status, "HTTP %d %s", status, http.StatusText(status))
}

func subjectNotFound(subject string) error {
	return fail(codeSubjectNotFound, "Subject '%s' not found.", subject)
}

func versionNotFound(number int32) error {
	return fail(codeVersionNotFound, "Version %d not found.", number)
}

func hasCode(err error, code int) bool {
	e, ok := errors.AsType[*apiError](err)
	return ok && e.Code == code
}

// toAPIError maps any error to a response.
func toAPIError(err error) *apiError {
	if e, ok := errors.AsType[*apiError](err); ok {
		return e
	}
	if e, ok := errors.AsType[topiclog.ReadOnlyError](err); ok {
		return &apiError{codeNotPermitted, e.Error()}
	}
	if e, ok := errors.AsType[topiclog.RejectedError](err); ok {
		return &apiError{codeNotPermitted, e.Error()}
	}
	switch {
	case errors.Is(err, kerr.MessageTooLarge), errors.Is(err, kerr.RecordListTooLarge):
		return &apiError{codeTooLarge, "The change is larger than the topic's max.message.bytes: " + err.Error()}
	case errors.Is(err, context.DeadlineExceeded):
		return &apiError{codeTimeout, "The operation timed out: " + err.Error()}
	}
	return &apiError{codeStoreError, "Error in the backend data store: " + err.Error()}
}
