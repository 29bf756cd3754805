package httpproxy

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// Error codes. The first three digits are the HTTP status; an error without a code of its own has just those.
const (
	codeConfigConstraint  = 40001
	codeRejected          = 40002
	codeUnauthenticated   = 40101
	codeForbidden         = 40301
	codeTopicNotFound     = 40401
	codePartitionNotFound = 40402
	codeInstanceNotFound  = 40403
	codeV3TopicNotFound   = 40403
	codeFormatMismatch    = 40601
	codeRegistryFailed    = 40801
	codeInstanceExists    = 40902
	codeIllegalState      = 40903
	codeNoKeySchema       = 42201
	codeNoValueSchema     = 42202
	codeSchemaMismatch    = 42203
	codeInvalidConfig     = 42204
	codeInvalidSchema     = 42205
	codeInvalidPayload    = 42206
	codeSerialization     = 42207
	codeKafka             = 50002
	codeRetriable         = 50003

	// The codes of streams, which Confluent's API does not have.
	codeRecordsDeleted = 41001
	codeTruncated      = 41002
	codeTopicGone      = 41003
	codeTooWide        = 42220
)

// apiError is an error as clients see it.
type apiError struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
	*blockingRecord
}

// blockingRecord is a record that stops a reader until its client decides to skip it.
type blockingRecord struct {
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	ResumeID  string `json:"resume_id,omitempty"` // of a stream: its position after the record
}

// unreadable returns the error for a record that cannot be sent. reason completes a sentence that ends in "because".
func unreadable(topic string, partition int32, offset int64, reason string) *apiError {
	e := fail(codeKafka, "The record at offset %d of partition %d of %s cannot be sent, because %s. To skip it, set a consumer's "+
		"position after it, or open a stream with resume_id as its last-event-id.", offset, partition, topic, reason)
	e.blockingRecord = &blockingRecord{Partition: partition, Offset: offset}
	return e
}

// Error implements error.
func (e *apiError) Error() string { return e.Message }

// status returns the HTTP status.
func (e *apiError) status() int {
	if e.Code >= 1000 {
		return e.Code / 100
	}
	return e.Code
}

// temporary reports whether the same request may succeed later.
func (e *apiError) temporary() bool {
	switch e.status() {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return true
	}
	return e.Code == codeRetriable
}

// fail returns an error with one of the codes above, or with an HTTP status as its code.
func fail(code int, format string, args ...any) *apiError {
	return &apiError{Code: code, Message: wording.Clip(fmt.Sprintf(format, args...), 1000)}
}

func invalid(format string, args ...any) *apiError {
	return fail(http.StatusUnprocessableEntity, format, args...)
}

// hasCode reports whether the client would see err with this code. err may be nil.
func hasCode(err error, code int) bool { return err != nil && explain(err).Code == code }

// explain converts any error, which must not be nil. One that is not known to be permanent is reported as retriable.
func explain(err error) *apiError {
	if e, ok := errors.AsType[*apiError](err); ok {
		return e
	}

	if e, ok := errors.AsType[*failure.Error](err); ok {
		switch e.Status {
		case http.StatusForbidden:
			return fail(codeForbidden, "Your ACLs depend on the client host, which other brokers cannot see. Use the leader's proxy.")
		case http.StatusTooManyRequests:
			return fail(e.Status, "The proxy does not have enough memory for these records. Try again later.")
		}
		return fail(codeKafka, "%v", err)
	}

	brokerErr, fromBroker := errors.AsType[*kerr.Error](err)
	if !fromBroker {
		return fail(codeRetriable, "The cluster is unavailable: %v", err)
	}
	switch brokerErr {
	case kerr.SaslAuthenticationFailed:
		return fail(codeUnauthenticated, "The brokers rejected the credentials.")
	case kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed:
		return fail(codeForbidden, "%v", err)
	case kerr.MessageTooLarge, kerr.RecordListTooLarge:
		return fail(http.StatusRequestEntityTooLarge, "%v", err)
	case kerr.InvalidRecord, kerr.InvalidTimestamp, kerr.InvalidTopicException, kerr.PolicyViolation, kerr.OffsetMetadataTooLarge:
		return fail(codeRejected, "%v", err)
	}
	if brokerErr.Retriable && brokerErr != kerr.CorruptMessage { // the library counts a corrupt batch as retriable
		return fail(codeRetriable, "%v", err)
	}
	return fail(codeKafka, "%v", err)
}
