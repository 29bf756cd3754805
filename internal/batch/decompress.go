package batch

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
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

// maxZstdWindow is the window size of zstd's highest level, which the Java client also accepts by default. A decoder
// allocates the whole window that a frame declares, however short the frame is. Levels up to 19 use at most
// usualZstdWindow.
const (
	maxZstdWindow   = 128 << 20
	usualZstdWindow = 8 << 20
)

var errOutputCap = errors.New("decompressed records exceed the limit")

// decompressor is a reusable stream decoder.
type decompressor struct {
	codec  Codec
	src    bytes.Reader
	gzip   *gzip.Reader
	lz4    *lz4.Reader
	zstd   *zstd.Decoder
	snappy snappyReader
	large  bool // the zstd frame has a large window, so this decompressor holds largeWindow
}

// decompressors pools decoders by codec, because each uses tens of KiB.
var decompressors [Zstd + 1]sync.Pool

// largeWindow allows only one decoder at a time to exceed usualZstdWindow. Otherwise many small batches could each make
// a decoder allocate 128 MiB.
var largeWindow sync.Mutex

// openDecompressor returns a decoder for src; return it with closeDecompressor.
func openDecompressor(codec Codec, src []byte) (*decompressor, error) {
	d, _ := decompressors[codec].Get().(*decompressor)
	if d == nil {
		d = &decompressor{codec: codec}
	}
	d.src.Reset(src)
	var err error
	switch codec {
	case Gzip:
		if d.gzip == nil {
			d.gzip = new(gzip.Reader)
		}
		err = d.gzip.Reset(&d.src)
	case Snappy:
		d.snappy.reset(src)
	case LZ4:
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(&d.src)
	case Zstd:
		err = d.resetZstd(src)
	default:
		panic("BUG: no decompressor for codec " + codec.String())
	}
	if err != nil {
		closeDecompressor(d)
		return nil, err
	}
	return d, nil
}

func (d *decompressor) resetZstd(src []byte) error {
	var first zstd.Header
	if err := first.Decode(src); err == nil && first.WindowSize > usualZstdWindow {
		largeWindow.Lock()
		d.large = true
		return d.openZstd(maxZstdWindow)
	}
	if d.zstd == nil {
		return d.openZstd(usualZstdWindow)
	}
	return d.zstd.Reset(&d.src)
}

func (d *decompressor) openZstd(maxWindow uint64) error {
	z, err := zstd.NewReader(&d.src, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return err
	}
	d.zstd = z
	return nil
}

func closeDecompressor(d *decompressor) {
	d.src.Reset(nil)
	d.snappy.reset(nil)
	if d.large {
		if d.zstd != nil {
			d.zstd.Close()
		}
		largeWindow.Unlock()
		return // too large to pool
	}
	decompressors[d.codec].Put(d)
}

// Read implements io.Reader. It never returns zero bytes without an error.
func (d *decompressor) Read(p []byte) (int, error) {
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
	d, err := openDecompressor(codec, src)
	if err != nil {
		return nil, errorf(InvalidRecord, "Failed to decompress records (%s): %v", codec, err)
	}
	defer closeDecompressor(d)
	out := make([]byte, 0, min(int64(len(src))*4, maxOutput, 1<<20)+512)
	for {
		if len(out) == cap(out) {
			// Doubling allocates twice the output in total; append would allocate five times as
			// much.
			out = slices.Grow(out, int(min(int64(len(out)), maxOutput+1-int64(len(out)))))
		}
		n, err := d.Read(out[len(out):cap(out)])
		out = out[:len(out)+n]
		if int64(len(out)) > maxOutput {
			tooLarge := errorf(InvalidRecord, "Failed to decompress records (%s): %v of %d bytes", codec, errOutputCap, maxOutput)
			tooLarge.OverLimit = true
			return nil, tooLarge
		}
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, errorf(InvalidRecord, "Failed to decompress records (%s): %v", codec, err)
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
	d, err := openDecompressor(codec, src)
	if err != nil {
		return errorf(InvalidRecord, "Failed to decompress records (%s): %v", codec, err)
	}
	defer closeDecompressor(d)
	return read(d)
}
