package replica

import (
	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/config"
)

// compression is a topic's compression.type and level, which override the producer's.
type compression struct {
	codec batch.Codec
	level int
}

// compressionOf returns the topic's compression, or nil if it retains the producer's.
func compressionOf(t *config.TopicSettings) *compression {
	codec, ok := batch.ParseCodec(t.CompressionType)
	if !ok {
		return nil // compression.type=producer
	}
	c := &compression{codec: codec, level: batch.DefaultLevel}
	// Kafka's default levels are -1 for gzip, 9 for lz4 and 3 for zstd.
	switch {
	case codec == batch.Gzip && t.GzipLevel > 0:
		c.level = t.GzipLevel
	case codec == batch.LZ4 && t.LZ4Level != 9:
		c.level = t.LZ4Level
	case codec == batch.Zstd && t.ZstdLevel != 0:
		c.level = t.ZstdLevel
	}
	return c
}

// needsRecompression reports whether the unvalidated batch b uses a different codec and must therefore be recompressed.
func (c *compression) needsRecompression(b []byte) bool {
	h, err := batch.ParseHeader(b)
	return err == nil && h.Codec() != c.codec
}

// isCompressed reports whether the unvalidated batch b is compressed.
func isCompressed(b []byte) bool {
	h, err := batch.ParseHeader(b)
	return err == nil && h.Codec() != batch.None
}

// apply recompresses the validated batch b with the topic's codec. As in Kafka, a batch that already uses that codec is
// left unchanged, regardless of its level. The caller must check the size of the result.
func (c *compression) apply(b []byte, info *batch.Info) ([]byte, error) {
	if info.Codec() == c.codec {
		return b, nil
	}
	b, err := batch.Recompress(nil, b, c.codec, c.level)
	if err != nil {
		return nil, err
	}
	info.Header, err = batch.ParseHeader(b)
	return b, err
}
