package batch

import (
	"encoding/binary"
	"errors"
	"hash/maphash"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/gzip"
)

// windowSize is how much decompressed data is kept at a time. For a larger record the window
// grows as its bytes arrive or, in a stored batch, to its declared size at once.
const windowSize = 64 << 10

// window splits a decompressed stream into records without buffering all of it. Even a single record is not fully
// buffered if it is only validated; see scan.
type window struct {
	decoder   *decompressor
	buf       []byte // buf[pos:] is decompressed and not consumed yet
	start     int    // start of the last record that next returned or scan buffered, with its length
	pos       int
	output    int64 // bytes decompressed so far
	maxOutput int64
	eof       bool
	stored    bool // see Walker.OpenStored
	// streamedKey receives the key of a record that scan streams, unless it is nil.
	streamedKey *maphash.Hash
	// maxBuffered is the size in bytes up to which scan buffers a record, if it is above windowSize.
	maxBuffered int
}

var windows = sync.Pool{New: func() any { return &window{buf: make([]byte, 0, windowSize)} }}

// openWindow returns an empty window on the compressed data src. The caller must close it.
func openWindow(codec Codec, src []byte, maxOutput int64) (*window, error) {
	d, err := openDecompressor(codec, src, maxOutput)
	if err != nil {
		return nil, err
	}
	w := windows.Get().(*window)
	*w = window{decoder: d, buf: w.buf[:0], maxOutput: maxOutput}
	return w, nil
}

// close returns the window and its decompressor to their pools. A buffer that has grown beyond 1 MiB is not kept.
func (w *window) close() {
	closeDecompressor(w.decoder)
	w.decoder = nil
	if cap(w.buf) > 16*windowSize {
		w.buf = make([]byte, 0, windowSize)
	}
	windows.Put(w)
}

// next returns the body of the next record, valid until the next call.
func (w *window) next() ([]byte, error) {
	for {
		if body, rest, ok := cutRecord(w.buf[w.pos:]); ok {
			w.start, w.pos = w.pos, len(w.buf)-len(rest)
			return body, nil
		}

		size, lengthBytes := varint(w.buf[w.pos:], 0)
		exceedsBuffer := lengthBytes > 0 && int(size) > cap(w.buf)-lengthBytes
		if w.stored && exceedsBuffer {
			if err := checkBudget("A record", int(size), int(w.decoder.src.Size())); err != nil {
				return nil, err
			}
			// Growing by doubling, as fill does, could take three times the budget.
			larger := make([]byte, 0, int(size)+windowSize)
			w.buf = append(larger, w.buf[w.pos:]...)
			w.pos = 0
		}

		if err := w.moreOfRecord(); err != nil {
			return nil, err
		}
	}
}

// moreOfRecord calls more for the incomplete record that starts at pos, unless no amount of data could complete it.
func (w *window) moreOfRecord() error {
	size, end := varint(w.buf, w.pos)
	negative := end > 0 && size < 0
	malformed := end < 0 && len(w.buf)-w.pos >= binary.MaxVarintLen32 // with fewer bytes, it may only be incomplete
	if negative || malformed {
		return errorf(InvalidRecord, "Invalid record size: it is negative or malformed")
	}
	return w.more()
}

// more calls fill when more data is required, and fails at the end of the stream.
func (w *window) more() error {
	if w.eof {
		return errorf(InvalidRecord, "Invalid record size: the records end before the declared count")
	}
	return w.fill()
}

// finish checks that no bytes are left.
func (w *window) finish() error {
	// Only another read can tell whether the stream has ended.
	for w.pos == len(w.buf) && !w.eof {
		if err := w.fill(); err != nil {
			return err
		}
	}
	if w.pos < len(w.buf) {
		return errTrailing()
	}
	return nil
}

// fill moves the unconsumed data to the front of the buffer and reads more.
func (w *window) fill() error {
	w.buf = w.buf[:copy(w.buf, w.buf[w.pos:])]
	w.pos = 0
	if len(w.buf) == cap(w.buf) {
		// Doubling allocates twice the record in total; append would allocate five times as much.
		w.buf = slices.Grow(w.buf, max(windowSize, len(w.buf)))
	}

	n, err := w.decoder.Read(w.buf[len(w.buf):cap(w.buf)])
	w.buf = w.buf[:len(w.buf)+n]
	w.output += int64(n)

	// gzip takes padding for the header of another stream. Like Java, a reader of stored batches ends there. If the stream was truncated
	// instead, records are missing, which is still an error.
	padded := w.stored && (errors.Is(err, gzip.ErrHeader) || errors.Is(err, io.ErrUnexpectedEOF))
	switch {
	case w.output > w.maxOutput:
		return decompressError(w.decoder.codec, errOutputCap, w.maxOutput)
	case errors.Is(err, io.EOF), padded:
		w.eof = true
	case err != nil:
		return decompressError(w.decoder.codec, err, w.maxOutput)
	}
	return nil
}
