package failure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Error codes of our own. All other codes are Kafka error names.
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

// Error is an error with an HTTP status and a user-facing message.
type Error struct {
	Status  int
	Code    string
	Message string
	Field   string // the invalid field of the request, or ""
	Hint    string
	// CommandHint replaces Hint in the output of a command, unless it is empty.
	CommandHint string
	// NamesACL is set if Message already names the missing permission.
	NamesACL bool
	// Cause is the unexpected error behind CodeInternal. It must not be sent to a browser.
	Cause error
}

func (f *Error) Error() string { return f.Code + ": " + f.Message }

// Problem returns the error in its API form.
func (f *Error) Problem() Problem {
	return Problem{Code: f.Code, Message: f.Message, Field: f.Field, Hint: f.Hint}
}

// Invalid returns a 400 error for a request field, or for the whole request if field is empty.
func Invalid(field, message string) error {
	return &Error{Status: http.StatusBadRequest, Code: CodeInvalid, Message: message, Field: field}
}

// NotFound returns a 404 error.
func NotFound(message string) error {
	return &Error{Status: http.StatusNotFound, Code: CodeNotFound, Message: message}
}

// Forbidden returns a 403 error.
func Forbidden(message string) error {
	return &Error{Status: http.StatusForbidden, Code: CodeForbidden, Message: message}
}

// TooMany returns a 429 error, for a limit that has been reached.
func TooMany(message string) error {
	return &Error{Status: http.StatusTooManyRequests, Code: CodeTooMany, Message: message}
}

// Explain converts any error to a user-facing Error. ok is false for an unexpected error, whose cause the caller should
// log instead of showing it to the user.
func Explain(err error) (f *Error, ok bool) {
	var own *Error
	var rejection Rejection
	var adminErr *wire.Error
	var kafkaErr *kerr.Error
	var opErr *net.OpError

	switch {
	case errors.As(err, &own):
		return own, own.Cause == nil
	case errors.As(err, &adminErr): // a rejection by the Admin API
		return Explain(Rejection{Code: kerr.TypedErrorForCode(int16(adminErr.Code)), Message: adminErr.Message})
	case errors.As(err, new(clientsecurity.CredentialsError)):
		return &Error{Status: http.StatusBadGateway, Code: CodeOffline, Message: "Cannot log in: " + wording.Clip(err.Error(), 500)}, true
	case errors.As(err, &rejection):
		f = ofKafka(rejection.Code)
		f.Message = cmp.Or(wording.Clip(rejection.Message, 1000), f.Message)
		return f, true
	case errors.Is(err, kerr.SaslAuthenticationFailed): // the client has added the broker's reason
		return &Error{Status: http.StatusBadRequest, Code: kerr.SaslAuthenticationFailed.Message, Message: wording.Clip(err.Error(), 500)}, true
	case errors.As(err, &kafkaErr):
		return ofKafka(kafkaErr), true
	case errors.Is(err, ErrStalled):
		return &Error{Status: http.StatusGatewayTimeout, Code: CodeTimedOut,
			Message: "The broker returned no records. The object store may be slow or unavailable.",
			Hint:    "Check the Overview page.", CommandHint: "Run brolga doctor."}, true
	case errors.Is(err, ErrThrottled):
		return &Error{Status: http.StatusServiceUnavailable, Code: CodeTimedOut,
			Message: "The broker is throttling these requests.", Hint: "Check the quotas of your user."}, true
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &opErr) && opErr.Op == "read" && opErr.Timeout():
		const advice = "If it was a change, it may still take effect. A broker or the controllers may be offline. "
		return &Error{Status: http.StatusGatewayTimeout, Code: CodeTimedOut,
			Message: "The request to the cluster timed out.",
			Hint:    advice + "Check the Overview page.", CommandHint: advice + "Run brolga doctor."}, true
	case errors.Is(err, context.Canceled):
		return &Error{Status: http.StatusServiceUnavailable, Code: CodeTimedOut, Message: "The request was canceled."}, true
	case errors.Is(err, ErrWithheld):
		return &Error{Status: http.StatusNotImplemented, Code: "UNSUPPORTED_VERSION",
			Message: "The cluster does not provide this information.", Hint: "Hosted clusters often hide it."}, true
	case Unsupported(err):
		return &Error{Status: http.StatusNotImplemented, Code: "UNSUPPORTED_VERSION",
			Message: "The brokers in this cluster do not support this request."}, true
	case strings.Contains(err.Error(), "response did not contain enough data"): // kmsg does not export this error
		return &Error{Status: http.StatusBadGateway, Code: CodeOffline,
			Message: "The server sent a malformed response. Check that its address is that of a Kafka listener."}, true
	case Unreachable(err):
		return &Error{Status: http.StatusBadGateway, Code: CodeOffline, Message: wholeCluster + " is unreachable: " + connectionProblem(err),
			Hint:        "Check that the brokers are running and that the console can reach their advertised addresses.",
			CommandHint: "Check that the brokers are running and that this client can reach their advertised addresses."}, true
	}
	return &Error{Status: http.StatusInternalServerError, Code: CodeInternal, Cause: err, Message: "Internal console error."}, false
}

// wholeCluster is what Explain blames for a connection error.
const wholeCluster = "The cluster"

// ExplainFrom is Explain for a request that only certain brokers can answer, so that a connection error says nothing about the others.
// who names them at the start of a sentence, as in "Broker 2".
func ExplainFrom(who string, err error) *Error {
	f, _ := Explain(err)
	named := *f
	if rest, ok := strings.CutPrefix(f.Message, wholeCluster+" is unreachable"); ok {
		named.Message = who + " is unreachable" + rest
	}
	return &named
}

// ofKafka converts a Kafka error to an Error with a matching HTTP status.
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
	case kerr.LeaderNotAvailable: // Kafka's description blames an election, but the usual cause is an offline broker
		return &Error{Status: http.StatusServiceUnavailable, Code: e.Message, Message: "The partition has no leader."}
	case kerr.KafkaStorageError:
		return &Error{Status: http.StatusServiceUnavailable, Code: e.Message,
			Message: "A disk is full or has failed, or the object store is unavailable."}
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

// Denied reports whether err is an authorization error.
func Denied(err error) bool {
	if err == nil {
		return false
	}
	f, ok := Explain(err)
	return ok && f.Status == http.StatusForbidden
}

// ErrWithheld indicates that a working broker rejects a request for information, as those of hosted clusters do.
var ErrWithheld = errors.New("the cluster does not provide this information")

// Hidden reports whether err means that information is denied, unsupported or withheld. None of these is a sign of an outage.
func Hidden(err error) bool {
	return err != nil && (Denied(err) || Unsupported(err) || errors.Is(err, ErrWithheld))
}

// OfBroker converts a Kafka error code to an error, using the broker's error message if there is one. It returns nil
// for code 0.
func OfBroker(code int16, message *string) error {
	if code == 0 {
		return nil
	}
	f, _ := Explain(BrokerError(code, message))
	return f
}

// OfPartition returns the user-facing form of err, prefixed with the partition in which it occurred.
func OfPartition(topic string, partition int32, err error) error {
	read, whileReading := errors.AsType[*ReadError](err)
	if whileReading && errors.Is(err, kerr.TopicAuthorizationFailed) {
		return NeedOnTopic("READ", topic)
	}

	named := ExplainFrom("The leader", err)
	if named.NamesACL {
		return named
	}

	named.Message = fmt.Sprintf("Partition %d of %s: %s", partition, wording.Clip(topic, 249), named.Message)
	if whileReading {
		named.Message += fmt.Sprintf(" Reading stopped at offset %d.", read.Offset)
	}
	return named
}

// Problem describes an error for the user.
type Problem struct {
	ID      string `json:"id,omitempty" doc:"ID under which the server logged the cause. Set only for unexpected errors."`
	Code    string `json:"code" doc:"A Kafka error name such as TOPIC_ALREADY_EXISTS, or one of the console's codes: INVALID_REQUEST, NOT_FOUND, UNAUTHENTICATED, READ_ONLY, FORBIDDEN, CLUSTER_OFFLINE, TIMED_OUT, TOO_MANY_REQUESTS, NOT_AVAILABLE, INTERNAL."`
	Message string `json:"message" doc:"Human-readable error message."`
	Field   string `json:"field,omitempty" doc:"The invalid request field, as name or name.key."`
	Hint    string `json:"hint,omitempty" doc:"Suggested remedy."`
}
