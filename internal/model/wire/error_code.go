package wire

import "strconv"

// ErrorCode is a protocol error code. It implements error, using the message that Kafka's tools and clients show for
// the code.
type ErrorCode int16

type errorCodeInfo struct {
	name      string
	retriable bool
	message   string
}

// info returns the table entry for e, or false if the code is unknown.
func (e ErrorCode) info() (errorCodeInfo, bool) {
	i := int(e) - int(UnknownServerError) // the table starts at this code, which is -1
	if i < 0 || i >= len(errorCodes) {
		return errorCodeInfo{}, false
	}
	return errorCodes[i], true
}

// Error returns Kafka's default message for the code.
func (e ErrorCode) Error() string {
	if i, known := e.info(); known {
		return i.message
	}
	return "unknown error code " + strconv.Itoa(int(e))
}

// Name returns Kafka's name of the code, for example OFFSET_OUT_OF_RANGE.
func (e ErrorCode) Name() string {
	if i, known := e.info(); known {
		return i.name
	}
	return "UNKNOWN(" + strconv.Itoa(int(e)) + ")"
}

// Retriable reports whether a client may send the same request again.
func (e ErrorCode) Retriable() bool {
	i, _ := e.info()
	return i.retriable
}

// Known reports whether Kafka defines the code.
func (e ErrorCode) Known() bool {
	_, known := e.info()
	return known
}
