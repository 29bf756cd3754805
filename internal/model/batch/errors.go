package batch

import "fmt"

// ErrorKind classifies why a batch was rejected. It determines the protocol error code.
type ErrorKind uint8

// The error kinds and their protocol error codes.
const (
	Corrupt                ErrorKind = iota // CORRUPT_MESSAGE
	InvalidRecord                           // INVALID_RECORD
	InvalidTimestamp                        // INVALID_TIMESTAMP
	UnsupportedCompression                  // UNSUPPORTED_COMPRESSION_TYPE
	TooLarge                                // MESSAGE_TOO_LARGE
)

// Error describes why a batch was rejected.
type Error struct {
	Kind    ErrorKind
	Message string
	// Records lists the invalid records, if any, up to maxRecordErrors.
	Records []RecordError
	// OverLimit is set if the decompressed records exceed their limit.
	OverLimit bool
}

// RecordError describes an invalid record, which causes its whole batch to be rejected.
type RecordError struct {
	Index   int32 // zero-based position within the batch
	Message string
}

func (e *Error) Error() string { return e.Message }

// maxRecordErrors limits the response to a batch with many invalid records.
const maxRecordErrors = 1000

func errorf(kind ErrorKind, format string, args ...any) *Error {
	return &Error{Kind: kind, Message: fmt.Sprintf(format, args...)}
}
