package failure

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// Codes of the console's own failures; all others are Kafka's names of errors.
const (
	CodeInvalid         = "INVALID_REQUEST"
	CodeNotFound        = "NOT_FOUND"
	CodeUnauthenticated = "UNAUTHENTICATED"
	CodeReadOnly        = "READ_ONLY"
	CodeForbidden       = "FORBIDDEN"
	CodeOffline         = "CLUSTER_OFFLINE"
	CodeTimedOut        = "TIMED_OUT"
	CodeTooMany         = "TOO_MANY_REQUESTS"
	CodeNotAvailable    = "NOT_AVAILABLE"
	CodeInternal        = "INTERNAL"
)

// Error is an error whose words are for the person at the page.
type Error struct {
	Status  int
	Code    string
	Message string
	Field   string
	Hint    string
	// NamesACL is set if Message already names the missing permission.
	NamesACL bool
}

func (f *Error) Error() string { return f.Code + ": " + f.Message }

// Problem is the failure as the page gets it.
func (f *Error) Problem() view.Problem {
	return view.Problem{Code: f.Code, Message: f.Message, Field: f.Field, Hint: f.Hint}
}

// Invalid says what is wrong with a field of a request, "" for the whole.
func Invalid(field, message string) error {
	return &Error{Status: http.StatusBadRequest, Code: CodeInvalid, Message: message, Field: field}
}

// NotFound says what does not exist.
func NotFound(message string) error {
	return &Error{Status: http.StatusNotFound, Code: CodeNotFound, Message: message}
}

// Forbidden says why something may not be done.
func Forbidden(message string) error {
	return &Error{Status: http.StatusForbidden, Code: CodeForbidden, Message: message}
}

// TooMany says what there is no room for now.
func TooMany(message string) error {
	return &Error{Status: http.StatusTooManyRequests, Code: CodeTooMany, Message: message}
}

// Explain turns any error into a failure. ok is false where the cause is not for
// the page: it belongs in the log, under the id.
func Explain(err error) (f *Error, ok bool) {
	var own *Error
	var kafka *kerr.Error
	switch {
	case errors.As(err, &own):
		return own, true
	case errors.As(err, &kafka):
		return ofKafka(kafka), true
	case errors.Is(err, context.DeadlineExceeded):
		return &Error{Status: http.StatusGatewayTimeout, Code: CodeTimedOut,
			Message: "The cluster did not answer in time.", Hint: "Look at the overview: a broker may be down."}, true
	case errors.Is(err, context.Canceled):
		return &Error{Status: http.StatusServiceUnavailable, Code: CodeTimedOut, Message: "The request was cancelled."}, true
	case Unsupported(err):
		return &Error{Status: http.StatusNotImplemented, Code: "UNSUPPORTED_VERSION",
			Message: "The cluster is too old for this: its brokers do not know the request."}, true
	case Unreachable(err):
		return &Error{Status: http.StatusBadGateway, Code: CodeOffline, Message: "The cluster does not answer: " + reachProblem(err),
			Hint: "Check that its brokers run and that this console can reach the addresses that they advertise."}, true
	}
	return &Error{Status: http.StatusInternalServerError, Code: CodeInternal,
		Message: "Something went wrong in the console itself.", Hint: "The cause is in the server's log, under this id."}, false
}

// ofKafka words what a broker answered.
func ofKafka(e *kerr.Error) *Error {
	status := http.StatusBadRequest
	switch e {
	case kerr.UnknownTopicOrPartition, kerr.GroupIDNotFound, kerr.UnknownTopicID, kerr.ResourceNotFound:
		status = http.StatusNotFound
	case kerr.TopicAlreadyExists, kerr.NonEmptyGroup, kerr.GroupSubscribedToTopic, kerr.ReassignmentInProgress:
		status = http.StatusConflict
	case kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed,
		kerr.TransactionalIDAuthorizationFailed:
		status = http.StatusForbidden
	case kerr.UnsupportedVersion:
		status = http.StatusNotImplemented
	default:
		if e.Retriable {
			status = http.StatusServiceUnavailable
		}
	}
	return &Error{Status: status, Code: e.Message, Message: e.Description}
}

// Need returns the message for a missing permission, such as "You need WRITE on topic orders.".
func Need(operation, resource string) string {
	return fmt.Sprintf("You need %s on %s.", operation, wording.Clip(resource, 300))
}

// NeedOnTopic returns the error for a missing permission on a topic.
func NeedOnTopic(operation, topic string) error {
	f := ofKafka(kerr.TopicAuthorizationFailed)
	f.Message, f.NamesACL = Need(operation, "topic "+topic), true
	return f
}

// Denied reports whether an error means that the user lacks a right.
func Denied(err error) bool {
	if err == nil {
		return false
	}
	f, ok := Explain(err)
	return ok && f.Status == http.StatusForbidden
}

// OfBroker is a broker's error with the broker's own words, where it has any.
func OfBroker(code int16, words *string) error {
	err := kerr.ErrorForCode(code)
	var kafka *kerr.Error
	if err == nil || !errors.As(err, &kafka) {
		return err
	}
	f := ofKafka(kafka)
	if words != nil && *words != "" {
		f.Message = wording.Clip(*words, 1000)
	}
	return f
}

// OfPartition names the partition in which something failed.
func OfPartition(topic string, partition int32, err error) error {
	f, _ := Explain(err)
	if f.NamesACL {
		return f
	}
	named := *f
	named.Message = fmt.Sprintf("Partition %d of %s: %s", partition, wording.Clip(topic, 249), f.Message)
	return &named
}
