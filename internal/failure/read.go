package failure

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Reasons why a read of records does not advance.
var (
	// ErrStalled indicates that the leader has not returned records that should exist.
	ErrStalled = errors.New("the broker returned no records; the object store may be slow or unavailable")
	// ErrThrottled indicates that the leader has withheld the records because of a quota.
	ErrThrottled = errors.New("the broker is throttling this client because of a quota")
)

// ReadError is the failure to read at an offset.
type ReadError struct {
	Offset int64
	Err    error
}

func (e *ReadError) Error() string {
	return fmt.Sprintf("failed to read at offset %d: %v", e.Offset, e.Err)
}

func (e *ReadError) Unwrap() error { return e.Err }

// BrokerLost reports whether a franz-go request failed because its connection broke or its broker has left the metadata.
func BrokerLost(err error) bool {
	return kgo.IsRetryableBrokerErr(err) || strings.HasSuffix(err.Error(), "unknown broker") // the library does not export this error
}
