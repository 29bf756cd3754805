package batch

import (
	"io"
	"iter"
	"slices"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// DefaultLevel selects the codec's default compression level.
const DefaultLevel = 0

// compressorKey identifies a pool of encoders. An encoder's level is fixed when it is created.
type compressorKey struct {
	codec Codec
	level int
}

// compressor is an encoder that can be reused.
type compressor interface {
	io.WriteCloser
	Reset(w io.Writer)
}

// compressors pools encoders by codec and level. An encoder holds up to a few hundred KiB.
var compressors sync.Map // compressorKey → *sync.Pool

// appendCompressed appends src compressed with codec. level uses the codec's own scale and is
// limited to its range.
func appendCompressed(dst, src []byte, codec Codec, level int) []byte {
	if codec == None {
		return append(dst, src...)
	}
	out := sliceWriter{dst}
	out.compress(slices.Values([][]byte{src}), codec, level)
	return out.b
}

// compress appends the chunks as one compressed stream.
func (w *sliceWriter) compress(chunks iter.Seq[[]byte], codec Codec, level int) {
	switch codec {
	case None:
		for chunk := range chunks {
			w.b = append(w.b, chunk...)
		}
		return
	case Snappy:
		w.b = append(w.b, xerialHeader...)
		for chunk := range chunks {
			w.b = appendXerialBlocks(w.b, chunk)
		}
		return
	}

	key := compressorKey{codec: codec, level: level}
	entry, _ := compressors.LoadOrStore(key, new(sync.Pool))
	pool := entry.(*sync.Pool)
	encoder, _ := pool.Get().(compressor)
	if encoder == nil {
		encoder = newCompressor(key)
	}
	encoder.Reset(w)

	// Writing to memory cannot fail, so an error is a bug.
	for chunk := range chunks {
		if _, err := encoder.Write(chunk); err != nil {
			panic("BUG: failed to compress with " + codec.String() + ": " + err.Error())
		}
	}
	if err := encoder.Close(); err != nil {
		panic("BUG: failed to compress with " + codec.String() + ": " + err.Error())
	}

	pool.Put(encoder)
}

func newCompressor(key compressorKey) compressor {
	switch key.codec {
	case Gzip:
		level := gzip.DefaultCompression
		if key.level != DefaultLevel {
			level = min(max(key.level, gzip.BestSpeed), gzip.BestCompression)
		}
		w, err := gzip.NewWriterLevel(nil, level)
		if err != nil {
			panic("BUG: gzip level: " + err.Error())
		}
		return w
	case LZ4:
		return newLZ4(key.level)
	case Zstd:
		level := zstd.SpeedDefault
		if key.level != DefaultLevel {
			level = zstd.EncoderLevelFromZstd(key.level)
		}
		w, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(level),
			zstd.WithLowerEncoderMem(true), zstd.WithZeroFrames(true))
		if err != nil {
			panic("BUG: zstd level: " + err.Error())
		}
		return w
	}
	panic("BUG: no compressor for codec " + key.codec.String())
}

// newLZ4 writes frames like the Java client: 64 KiB blocks without checksums. Levels up to 2
// are the library's fast mode.
func newLZ4(level int) compressor {
	w := lz4.NewWriter(nil)
	lz4Level := lz4.Fast
	if level > 2 {
		lz4Level = lz4.Level1 << min(level-3, 8) // Level1 to Level9 are consecutive bits
	}

	err := w.Apply(
		lz4.BlockSizeOption(lz4.Block64Kb),
		lz4.ChecksumOption(false),
		lz4.CompressionLevelOption(lz4Level),
		lz4.ConcurrencyOption(1),
	)
	if err != nil {
		panic("BUG: lz4 options: " + err.Error())
	}
	return w
}

type sliceWriter struct{ b []byte }

func (w *sliceWriter) Write(p []byte) (int, error) {
	w.b = append(w.b, p...)
	return len(p), nil
}
