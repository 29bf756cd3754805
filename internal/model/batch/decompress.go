package batch

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/pierrec/lz4/v4"
)

// A batch may decompress to at most minOutputCap bytes or maxRatio times its size, whichever is larger.
const (
	minOutputCap = 64 << 20
	maxRatio     = 100
)

// OutputCap returns the maximum decompressed size of a batch of size bytes, so that a small
// batch cannot become gigabytes.
func OutputCap(size int) int64 { return max(minOutputCap, maxRatio*int64(size)) }

// OrdinaryOutput is the decompressed size in bytes up to which decoding a batch takes milliseconds, needs at most about twice that much
// memory, and waits for no other decoder. It is four times the largest batch that clients build by default.
const OrdinaryOutput = 4 << 20

var errOutputCap = errors.New("decompressed records exceed the limit")

// decompressError classifies the failure of a decoder. Too much output is TooLarge, on which Java's producer splits the batch and retries.
func decompressError(codec Codec, cause error, maxOutput int64) error {
	e := errorf(InvalidRecord, "Failed to decompress records (%s): %v", codec, cause)
	overCap := errors.Is(cause, errOutputCap)
	if overCap {
		e.Message += fmt.Sprintf(" of %d bytes", maxOutput)
	}
	if overCap || errors.Is(cause, errLargeZstd) {
		e.Kind, e.OverLimit = TooLarge, true
	}
	return e
}

// decompressor is a reusable stream decoder.
type decompressor struct {
	codec  Codec
	src    bytes.Reader
	gzip   *gzip.Reader
	lz4    *lz4.Reader
	zstd   zstdReader
	snappy snappyReader
}

// decompressors pools decoders by codec, because each uses at least tens of KiB.
var decompressors [Zstd + 1]sync.Pool

// openDecompressor returns a decoder for src; return it with closeDecompressor. maxOutput limits the decoder's own buffers, and the caller
// must still limit what it reads.
func openDecompressor(codec Codec, src []byte, maxOutput int64) (*decompressor, error) {
	decoder, _ := decompressors[codec].Get().(*decompressor)
	if decoder == nil {
		decoder = &decompressor{codec: codec}
	}
	decoder.src.Reset(src)

	var err error
	switch codec {
	case Gzip:
		if decoder.gzip == nil {
			decoder.gzip = new(gzip.Reader)
		}
		err = decoder.gzip.Reset(&decoder.src)
	case Snappy:
		decoder.snappy.reset(src, maxOutput)
	case LZ4:
		if decoder.lz4 == nil {
			decoder.lz4 = lz4.NewReader(nil)
		}
		decoder.lz4.Reset(&decoder.src)
	case Zstd:
		err = decoder.zstd.open(src, maxOutput)
	default:
		panic("BUG: no decompressor for codec " + codec.String())
	}

	if err != nil {
		closeDecompressor(decoder)
		return nil, decompressError(codec, err, maxOutput)
	}
	return decoder, nil
}

// closeDecompressor returns d to its pool, without references to the compressed data.
func closeDecompressor(d *decompressor) {
	d.src.Reset(nil)
	d.snappy.reset(nil, 0)
	d.zstd.close()
	decompressors[d.codec].Put(d)
}

// Read implements io.Reader. It never returns zero bytes without an error.
func (d *decompressor) Read(p []byte) (int, error) {
	// A decoder may return neither data nor an error, as that of Snappy does for an empty block.
	for range 100 {
		n, err := d.readCodec(p)
		if n > 0 || err != nil || len(p) == 0 {
			return n, err
		}
	}
	return 0, io.ErrNoProgress
}

func (d *decompressor) readCodec(p []byte) (int, error) {
	switch d.codec {
	case Gzip:
		return d.gzip.Read(p)
	case Snappy:
		return d.snappy.Read(p)
	case LZ4:
		return d.lz4.Read(p)
	default:
		return d.zstd.Read(p)
	}
}

// Decompress returns src decompressed, or an error if the output exceeds maxOutput bytes. The
// buffer grows with the output.
func Decompress(codec Codec, src []byte, maxOutput int64) ([]byte, error) {
	if !codec.Valid() {
		return nil, errorf(UnsupportedCompression, "Unknown compression type id: %d", codec)
	}
	if codec == None {
		return src, nil
	}

	decoder, err := openDecompressor(codec, src, maxOutput)
	if err != nil {
		return nil, err
	}
	defer closeDecompressor(decoder)

	guessedSize := min(int64(len(src))*4, maxOutput, 1<<20)
	out := make([]byte, 0, guessedSize+512)
	for {
		if len(out) == cap(out) {
			// Doubling allocates twice the output in total; append would allocate five times as much. One byte beyond the limit is
			// enough to detect that the limit is exceeded.
			size := int64(len(out))
			out = slices.Grow(out, int(min(size, maxOutput+1-size)))
		}

		n, err := decoder.Read(out[len(out):cap(out)])
		out = out[:len(out)+n]
		if int64(len(out)) > maxOutput {
			err = errOutputCap // it takes precedence over io.EOF
		}

		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, decompressError(codec, err, maxOutput)
		}
	}
}

// Stream calls read with a reader for the decompressed form of src, so that the caller need not hold all of it in
// memory. The reader is valid until read returns, and read must limit how much it consumes.
func Stream(codec Codec, src []byte, read func(io.Reader) error) error {
	if !codec.Valid() {
		return errorf(UnsupportedCompression, "Unknown compression type id: %d", codec)
	}
	if codec == None {
		return read(bytes.NewReader(src))
	}

	d, err := openDecompressor(codec, src, math.MaxInt64)
	if err != nil {
		return err
	}
	defer closeDecompressor(d)
	return read(d)
}
