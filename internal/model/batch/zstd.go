package batch

import (
	"bytes"
	"errors"
	"io"
	"math"
	"sync"
	"weak"

	"github.com/klauspost/compress/zstd"
)

const (
	// maxZstdWindow is the window of zstd's highest level, and the largest that the Java client reads.
	maxZstdWindow = 128 << 20
	// usualZstdWindow is the largest window of the levels up to 19.
	usualZstdWindow = 8 << 20
	// maxZstdRatio bounds the expansion of zstd data: its densest block decodes 4 bytes to 128 KiB.
	maxZstdRatio = 32 << 10
)

// zstdReader decodes zstd data with memory in proportion to its output. A stream decoder allocates the whole window that a frame
// declares, however short the frame is, so the reader tries these in turn:
//
//  1. Decode all of the data into its own buffer, of at most OrdinaryOutput bytes.
//  2. Stream it with a window of at most usualZstdWindow.
//  3. Decode all of it into largeZstd's buffer, of at most minOutputCap bytes. Only a stored batch can be larger, and is streamed.
type zstdReader struct {
	src        []byte
	maxOutput  int64
	fromClient bool      // the batch comes from a client, so output that does not fit in step 3 is an error
	stored     bool      // see Walker.OpenStored
	out        io.Reader // the output of the current step
	read       int64     // bytes that Read has returned

	decoder *zstd.Decoder // only for DecodeAll, so it has no window
	buf     []byte
	stream  *zstd.Decoder // from zstdStreams, in step 2
	large   *[]byte       // set in step 3, while the reader holds largeZstd
}

var errLargeZstd = errors.New("with a window above 8 MiB, the records may have at most 64 MiB; use smaller batches or a level below 20")

var zstdStreams = sync.Pool{New: func() any { return newZstdDecoder(usualZstdWindow) }}

// largeZstd admits one reader of the process at a time. The next one reuses the buffer unless it has been collected, so that these
// buffers neither pile up as garbage nor stay when they are idle.
var largeZstd struct {
	sync.Mutex
	buf weak.Pointer[[]byte]
}

func newZstdDecoder(maxWindow uint64) *zstd.Decoder {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow),
		zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		panic("BUG: zstd options: " + err.Error())
	}
	return d
}

// open starts reading src with step 1 or 2. Read moves on to step 3 if a frame needs it.
func (z *zstdReader) open(src []byte, maxOutput int64) error {
	z.src, z.maxOutput = src, maxOutput
	if z.decoder == nil {
		z.decoder = newZstdDecoder(maxZstdWindow)
	}

	// Stream sets no limit. Its caller may need only the first records, so it skips step 1 if it can.
	streamFirst := maxOutput == math.MaxInt64 && startsWithUsualWindow(src)
	if !streamFirst {
		if done, err := z.decodeAll(&z.buf, OrdinaryOutput/16, OrdinaryOutput/4, OrdinaryOutput); done {
			return err
		}
	}

	z.stream = zstdStreams.Get().(*zstd.Decoder)
	z.out = z.stream
	return z.stream.Reset(bytes.NewReader(src))
}

// startsWithUsualWindow reports whether src starts with a valid frame header that declares no window above usualZstdWindow.
func startsWithUsualWindow(src []byte) bool {
	var first zstd.Header
	return first.Decode(src) == nil && first.WindowSize <= usualZstdWindow
}

// openLarge starts again from the beginning of the data, with step 3. It waits for largeZstd, which close releases even if this fails.
func (z *zstdReader) openLarge() error {
	largeZstd.Lock()
	z.large = largeZstd.buf.Value()
	if z.large == nil {
		z.large = new([]byte)
		largeZstd.buf = weak.Make(z.large)
	}

	if done, err := z.decodeAll(z.large, 4*OrdinaryOutput, minOutputCap); done {
		return err
	}
	if z.fromClient {
		return errLargeZstd
	}

	*z.large = nil // the window takes its place
	maxWindow := int64(maxZstdWindow)
	if z.stored {
		maxWindow = min(maxWindow, max(storedBudget(), usualZstdWindow))
	}
	d := newZstdDecoder(uint64(maxWindow))
	z.out = d
	return d.Reset(bytes.NewReader(z.src))
}

// decodeAll decodes into buf, which it grows to each of the ascending sizes until the output fits. It is not done if none suffices,
// unless a larger buffer would be pointless.
func (z *zstdReader) decodeAll(buf *[]byte, sizes ...int64) (done bool, err error) {
	tried := int64(-1) // capacity of the last attempt, which a reused buffer can make larger than the next size
	for _, size := range sizes {
		if size <= tried {
			continue
		}
		if int64(cap(*buf)) < size {
			*buf = make([]byte, 0, size)
		}
		tried = int64(cap(*buf))

		out, err := z.decoder.DecodeAll(z.src, *buf)
		needsMore := errors.Is(err, zstd.ErrDecoderSizeExceeded)
		// The ratio exposes a frame that only claims to be large.
		cannotBeLarger := tried > maxZstdRatio*int64(len(z.src))
		if !needsMore || cannotBeLarger {
			z.out = bytes.NewReader(out)
			return true, err
		}
		if tried >= z.maxOutput {
			return true, errOutputCap
		}
	}
	return false, nil
}

// Read implements io.Reader.
func (z *zstdReader) Read(p []byte) (int, error) {
	n, err := z.out.Read(p)
	z.read += int64(n)

	windowTooLarge := errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded)
	if windowTooLarge && z.large == nil {
		if err = z.openLarge(); err == nil {
			_, err = io.CopyN(io.Discard, z.out, z.read) // the output of earlier frames
		}
	}
	return n, err
}

func (z *zstdReader) close() {
	if z.stream != nil {
		_ = z.stream.Reset(nil) // it fails only after Close
		zstdStreams.Put(z.stream)
	}
	if z.large != nil {
		largeZstd.Unlock()
	}
	*z = zstdReader{decoder: z.decoder, buf: z.buf}
}
