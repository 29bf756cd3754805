package batch

import (
	"fmt"
)

// recordCheck validates the records of a batch without copying or allocating. A second pass collects the invalid
// records only if a timestamp or key is invalid.
type recordCheck struct {
	h            *Header
	requireKeys  bool
	lo, hi       int64 // range of allowed timestamps; NoTimestamp is also allowed
	maxTimestamp int64
	// maxRecordBytes limits the size of each record in a compressed batch; 0 means unlimited.
	maxRecordBytes int
	suspect        bool // some record may have an invalid timestamp or lack its key
}

// check validates the records in b, which is compressed with the header's codec.
func (c *recordCheck) check(b []byte) error {
	// A record has at least seven bytes, so an impossible count in an uncompressed batch can be rejected early.
	if c.h.Codec() == None && int64(c.h.Count)*7 > int64(len(b)) {
		return errorf(InvalidRecord, "Invalid reported count for record batch: %d", c.h.Count)
	}
	if err := c.walk(b, nil); err != nil {
		return err
	}
	if !c.suspect {
		return nil
	}
	var keyless, late []RecordError
	err := c.walk(b, func(i int32, r recordInfo) {
		ts := c.h.BaseTimestamp + r.timestampDelta
		switch {
		case c.requireKeys && !r.hasKey:
			keyless = appendRecordError(keyless, i, NoKey)
		case ts != NoTimestamp && (ts < c.lo || ts > c.hi):
			late = appendRecordError(late, i,
				fmt.Sprintf("Timestamp %d of message with offset %d is out of range. The timestamp should be within [%d, %d]", ts, i, c.lo, c.hi))
		}
	})
	if err != nil {
		return err
	}
	switch {
	case len(late) > 0:
		return c.timestampError(append(late, keyless...))
	case len(keyless) > 0:
		e := errorf(InvalidRecord, "One or more records have been rejected due to %d record errors in total", len(keyless))
		e.Records = keyless
		return e
	}
	return nil
}

// NoKey is the message for a record without a key in a compacted topic.
const NoKey = "Compacted topic cannot accept message without key"

func appendRecordError(errs []RecordError, index int32, msg string) []RecordError {
	if len(errs) == maxRecordErrors {
		return errs
	}
	return append(errs, RecordError{Index: index, Message: msg})
}

func (c *recordCheck) timestampError(records []RecordError) error {
	e := errorf(InvalidTimestamp, "One or more records have been rejected due to invalid timestamp")
	e.Records = records
	return e
}

func (c *recordCheck) walk(b []byte, visit func(i int32, r recordInfo)) error {
	if c.h.Codec() != None {
		return c.walkCompressed(b, visit)
	}
	var r recordInfo
	for i := int32(0); i < c.h.Count; i++ {
		body, rest, ok := cutRecord(b)
		if !ok || !walkRecord(body, &r) || !c.checkRecord(i, &r) {
			return c.invalid(i)
		}
		if visit != nil {
			visit(i, r)
		}
		b = rest
	}
	if len(b) > 0 {
		return errTrailing()
	}
	return nil
}

// checkRecord validates a single record.
func (c *recordCheck) checkRecord(i int32, r *recordInfo) bool {
	if r.offsetDelta != i {
		return false
	}
	ts := c.h.BaseTimestamp + r.timestampDelta
	if ts > c.maxTimestamp {
		c.maxTimestamp = ts
	}
	if ts < c.lo || ts > c.hi || c.requireKeys && !r.hasKey {
		c.suspect = true
	}
	return true
}

func (c *recordCheck) walkCompressed(b []byte, visit func(i int32, r recordInfo)) error {
	w, err := openWindow(c.h.Codec(), b, OutputCap(len(b)))
	if err != nil {
		return err
	}
	defer w.close()
	var r recordInfo
	for i := int32(0); i < c.h.Count; i++ {
		ok, err := w.scan(&r, c.maxRecordBytes)
		if err != nil {
			return err
		}
		if !ok || !c.checkRecord(i, &r) {
			return c.invalid(i)
		}
		if visit != nil {
			visit(i, r)
		}
	}
	return w.finish()
}

func (c *recordCheck) invalid(i int32) error {
	return errorf(InvalidRecord, "Invalid record %d of %d in batch", i, c.h.Count)
}

func errTrailing() *Error {
	return errorf(InvalidRecord, "Incorrect declared batch size, records still remaining")
}
