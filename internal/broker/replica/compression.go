package replica

import (
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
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
