package java

import (
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Exception is an error with the Java class name that Kafka's tools report. Some print "class:
// message", and scripts look for the class.
type Exception struct {
	Class string
	Text  string
	Code  wire.ErrorCode // None unless a broker returned the error
	Cause error
}

func (e *Exception) Error() string { return e.Text }

func (e *Exception) Unwrap() error { return e.Cause }

// ErrorsPackage is the prefix of the class names of Kafka's API exceptions.
const ErrorsPackage = "org.apache.kafka.common.errors."

// ExceptionLine returns the result of Throwable.toString.
func ExceptionLine(err error) string {
	class := ExceptionClass(err)
	if err.Error() == "" {
		return class
	}
	return class + ": " + err.Error()
}

// ExceptionClass returns the Java class of the Exception in err's chain, or KafkaException if there is none.
func ExceptionClass(err error) string {
	var e *Exception
	if errors.As(err, &e) {
		return e.Class
	}
	return "org.apache.kafka.common.KafkaException"
}

// IllegalArgument returns an IllegalArgumentException with the given message.
func IllegalArgument(text string) error {
	return &Exception{Class: "java.lang.IllegalArgumentException", Text: text}
}

// TimedOut returns Kafka's TimeoutException with the given message.
func TimedOut(text string) error {
	return &Exception{Class: ErrorsPackage + "TimeoutException", Text: text, Code: wire.RequestTimedOut}
}

// ExecutionFailed wraps an error like a Java future. The message consists of the class and
// message of the cause.
func ExecutionFailed(err error) error {
	return &Exception{Class: "java.util.concurrent.ExecutionException", Text: ExceptionLine(err), Cause: err}
}

// BrokerError converts the error code of a response to an error. message is the broker's own
// text; nil means the default text of the code.
func BrokerError(code int16, message *string) error {
	if code == 0 {
		return nil
	}

	c := wire.ErrorCode(code)
	e := &Exception{Class: ErrorsPackage + ExceptionOfCode(c), Text: c.Error(), Code: c}
	if c == wire.InvalidRecord { // the only exception class in a different package
		e.Class = "org.apache.kafka.common.InvalidRecordException"
	}
	if message != nil && *message != "" {
		e.Text = *message
	}
	return e
}

// HasCode reports whether err's chain has an Exception with this Kafka error code.
func HasCode(err error, code wire.ErrorCode) bool {
	var e *Exception
	return errors.As(err, &e) && e.Code == code
}

// ExceptionOfCode returns the name of the Java exception for an error code. For most, it is
// the code's name in camel case followed by "Exception".
func ExceptionOfCode(c wire.ErrorCode) string {
	if name, irregular := irregularExceptions[c]; irregular {
		return name
	}
	var b strings.Builder
	for _, word := range strings.Split(c.Name(), "_") {
		b.WriteString(word[:1] + strings.ToLower(word[1:]))
	}
	return b.String() + "Exception"
}

var irregularExceptions = map[wire.ErrorCode]string{
	-1:  "UnknownServerException",
	2:   "CorruptRecordException",
	7:   "TimeoutException",
	10:  "RecordTooLargeException",
	11:  "ControllerMovedException",
	12:  "OffsetMetadataTooLarge",
	13:  "NetworkException",
	17:  "InvalidTopicException",
	18:  "RecordBatchTooLargeException",
	29:  "TopicAuthorizationException",
	30:  "GroupAuthorizationException",
	31:  "ClusterAuthorizationException",
	36:  "TopicExistsException",
	40:  "InvalidConfigurationException",
	45:  "OutOfOrderSequenceException",
	46:  "DuplicateSequenceException",
	49:  "InvalidPidMappingException",
	50:  "InvalidTxnTimeoutException",
	53:  "TransactionalIdAuthorizationException",
	56:  "KafkaStorageException",
	58:  "SaslAuthenticationException",
	61:  "DelegationTokenDisabledException",
	64:  "UnsupportedByAuthenticationException",
	65:  "DelegationTokenAuthorizationException",
	68:  "GroupNotEmptyException",
	97:  "PrincipalDeserializationException",
	106: "FetchSessionTopicIdException",
	128: "InvalidRegularExpression",
}

// AsBrokerError converts a Kafka error that the client library returns as a Go error, for example from a coordinator
// lookup.
func AsBrokerError(err error) (error, bool) {
	var k *kerr.Error
	if !errors.As(err, &k) {
		return nil, false
	}
	return BrokerError(k.Code, nil), true
}

// NotConstructed returns Java's error for a client that could not be created.
func NotConstructed(kind string, cause error) error {
	return &Exception{Class: "org.apache.kafka.common.KafkaException", Text: "Failed to construct kafka " + kind, Cause: cause}
}

// CauseLine returns the "Caused by" line of a Java stack trace, or "" without a cause.
func CauseLine(err error) string {
	var e *Exception
	if !errors.As(err, &e) || e.Cause == nil {
		return ""
	}
	return "Caused by: " + ExceptionLine(e.Cause) + "\n"
}

// NumberFormat returns the NumberFormatException for the invalid input text.
func NumberFormat(text string) error {
	return &Exception{Class: "java.lang.NumberFormatException", Text: "For input string: \"" + text + "\""}
}

// UnsupportedVersion returns Kafka's UnsupportedVersionException with the given message.
func UnsupportedVersion(text string) error {
	return &Exception{Class: ErrorsPackage + "UnsupportedVersionException", Text: text, Code: wire.UnsupportedVersion}
}

// BareException returns an error for which Kafka's tools print only the class name. reason is printed on a separate line.
func BareException(class, reason string) error {
	return &Exception{Class: class, Text: class + "\n" + reason}
}

// RuntimeException returns a java.lang.RuntimeException with this message.
func RuntimeException(text string) error {
	return &Exception{Class: "java.lang.RuntimeException", Text: text}
}

// UnknownServer returns an UnknownServerException with this message.
func UnknownServer(text string) error {
	return &Exception{Class: ErrorsPackage + "UnknownServerException", Text: text, Code: wire.UnknownServerError}
}
