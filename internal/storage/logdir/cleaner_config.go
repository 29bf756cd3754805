package logdir

import (
	"math"
	"time"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// CleanerConfig holds the log.cleaner.* settings. The zero value disables the cleaner.
type CleanerConfig struct {
	Enable  bool          // log.cleaner.enable
	Threads int           // log.cleaner.threads
	Backoff time.Duration // log.cleaner.backoff.ms: pause when there is nothing to do

	DedupeBufferBytes int64   // log.cleaner.dedupe.buffer.size, shared by all threads
	LoadFactor        float64 // log.cleaner.io.buffer.load.factor
	// BufferBytes is log.cleaner.io.buffer.size. It is shared by all threads and split evenly between reads and writes;
	// 0 means 2 MiB per thread.
	BufferBytes int
	// MaxBytesPerSecond is log.cleaner.io.max.bytes.per.second, which limits the combined reads and writes of all
	// threads.
	MaxBytesPerSecond float64
}

// DefaultCleanerConfig returns Kafka's defaults.
func DefaultCleanerConfig() CleanerConfig {
	return CleanerConfig{
		Enable:            true,
		Threads:           1,
		Backoff:           15 * time.Second,
		DedupeBufferBytes: 128 << 20,
		LoadFactor:        0.9,
		MaxBytesPerSecond: math.MaxFloat64,
	}
}

// CleanerState holds the cleaners' statistics.
type CleanerState struct {
	LastRunMs     int64   // when a cleaner last checked for work, or 0
	MaxDirtyRatio float64 // dirty ratio of the dirtiest log at that time
	Compactions   int64
	ReadBytes     int64
	WrittenBytes  int64
	// Uncleanable maps each log that is excluded from compaction to the error that caused it.
	Uncleanable map[commitlog.TopicPartition]error
}
