package records

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// partitionReader reads a partition forward or backward. It buffers the records that pass the filter until the scan
// consumes them.
//
// When reading forward, next is the first unread offset and stop is the exclusive upper bound. When reading backward,
// next is the lowest offset read so far and stop is the inclusive lower bound. Brokers only read forward, so the reader
// fetches a window of offsets before next and reverses it.
type partitionReader struct {
	partition int32
	forward   bool
	next      int64
	stop      int64
	buf       []*kgo.Record // in the order in which they are consumed
	err       error

	// State of the current window when reading backward:
	window     int64 // size in offsets
	from       int64 // first offset of the window
	readTo     int64 // next offset to fetch within the window
	found      []*kgo.Record
	foundBytes int // size of the records in found
	readBytes  int // size of all records in the window, whose buffers found retains
	maxBytes   int // limit for foundBytes, which a single record may exceed
}

// Initial and maximum window size, in offsets, when reading backward.
const (
	firstWindow   = 64
	largestWindow = 20_000
)

// newPartitionReader returns a reader that starts at the offset at. maxBytes limits the records that it buffers when reading backward.
func newPartitionReader(partition int32, forward bool, at, stop int64, maxBytes int) *partitionReader {
	r := &partitionReader{partition: partition, forward: forward, next: at, stop: stop, window: firstWindow, maxBytes: maxBytes}
	if !forward {
		r.startWindow()
	}
	return r
}

// done reports whether there is nothing left to read.
func (r *partitionReader) done() bool {
	if r.err != nil {
		return true
	}
	if r.forward {
		return r.next >= r.stop
	}
	return r.next <= r.stop
}

// position returns the offset at which to resume after the records consumed so far.
func (r *partitionReader) position() int64 {
	switch {
	case len(r.buf) == 0:
		return r.next
	case r.forward:
		return r.buf[0].Offset
	}
	return r.buf[0].Offset + 1
}

// startWindow starts a new window that ends at next.
func (r *partitionReader) startWindow() {
	r.from = max(r.stop, r.next-r.window)
	r.readTo = r.from
	r.found = nil
	r.foundBytes = 0
	r.readBytes = 0
}

// nextFetch returns the position of the next fetch.
func (r *partitionReader) nextFetch() rangeread.Position {
	if r.forward {
		return rangeread.Position{Partition: r.partition, Offset: r.next, End: r.stop}
	}
	return rangeread.Position{Partition: r.partition, Offset: r.readTo, End: r.next}
}

// add takes the result of the fetch from nextFetch, and stores the records for which keep returns true. Deleted records are not an
// error: result.Next is then the offset after them.
func (r *partitionReader) add(result rangeread.Result, keep func(*kgo.Record) bool) {
	switch deleted := errors.Is(result.Err, rangeread.ErrDeleted); {
	case deleted && !r.forward:
		r.stop = result.Next
		r.startWindow()
		return
	case result.Err != nil && !deleted:
		r.err = result.Err
		return
	}

	if r.forward {
		r.addForward(result, keep)
		return
	}

	for _, rec := range result.Records {
		r.readBytes += RecordBytes(rec)
		if keep(rec) {
			r.found = append(r.found, rec)
			r.foundBytes += RecordBytes(rec)
		}
	}

	// The newest records are consumed first, so it is the oldest that make room. One always stays, so that the reader advances.
	for r.foundBytes > r.maxBytes && len(r.found) > 1 {
		r.foundBytes -= RecordBytes(r.found[0])
		r.found[0] = nil
		r.found = r.found[1:]
		r.from = r.found[0].Offset // earlier records will be read again later
	}

	// The window starts again, smaller, if more of it is left than has been read and the buffers are already too large.
	covered, remaining := result.Next-r.from, r.next-result.Next
	if r.readBytes > 2*r.maxBytes && covered > 0 && remaining > covered {
		r.window = covered // the records are large: skip to a window that fits
		r.startWindow()
		return
	}

	if result.Next < r.next {
		r.readTo = result.Next
		return
	}
	r.finishWindow()
}

// finishWindow reverses a window that has been read completely.
func (r *partitionReader) finishWindow() {
	slices.Reverse(r.found)
	r.buf, r.found = r.found, nil
	r.next = r.from

	// The window grows if memory allows, so that a selective filter needs fewer fetches.
	fewFound := len(r.buf) < int(r.window)/4
	shrunk := r.window < firstWindow
	if r.readBytes < r.maxBytes && (fewFound || shrunk) {
		r.window = min(2*r.window, largestWindow)
	}

	if !r.done() {
		r.startWindow()
	}
}

func (r *partitionReader) addForward(result rangeread.Result, keep func(*kgo.Record) bool) {
	for _, rec := range result.Records {
		if keep(rec) {
			r.buf = append(r.buf, rec)
		}
	}
	r.next = result.Next
}

// RecordBytes estimates the uncompressed size of a record.
func RecordBytes(r *kgo.Record) int {
	n := len(r.Key) + len(r.Value) + 32
	for _, h := range r.Headers {
		n += len(h.Key) + len(h.Value)
	}
	return n
}
