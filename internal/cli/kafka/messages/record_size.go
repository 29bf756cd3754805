package messages

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// maxRecordOverhead is the space that Java's producer assumes for the varints of a record.
const maxRecordOverhead = 21

// checkRecordSize verifies that a record fits in a request (max.request.size), as Java's producer does before sending.
func checkRecordSize(r *kgo.Record, maxRequestBytes int64) error {
	size := int64(batch.HeaderSize + maxRecordOverhead + sizeWithLength(r.Key) + sizeWithLength(r.Value) + varintSize(len(r.Headers)))
	for _, h := range r.Headers {
		size += int64(varintSize(len(h.Key)) + len(h.Key) + sizeWithLength(h.Value))
	}

	if size <= maxRequestBytes {
		return nil
	}
	return &java.Exception{Class: java.ErrorsPackage + "RecordTooLargeException", Text: fmt.Sprintf(
		"The message is %d bytes when serialized which is larger than %d, which is the value of the max.request.size configuration.",
		size, maxRequestBytes)}
}

func sizeWithLength(b []byte) int {
	if b == nil {
		return varintSize(-1) // a length of -1 means null
	}
	return varintSize(len(b)) + len(b)
}

func varintSize(n int) int { return len(binary.AppendVarint(nil, int64(n))) }
